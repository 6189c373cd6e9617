package alerts

import (
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

func TestAlertAboutAMemberLeftBehindStaysUntilItJoinsOrIsRemoved(t *testing.T) {
	for name, end := range map[string]func(*office){
		"it calls":      func(o *office) { o.nodes["nas"] = plan.Presence{Heard: true}; o.online("nas", true) },
		"it is removed": func(o *office) { o.do(&fsm.SetNode{Node: "nas", Action: fsm.NodeRemove}) },
		"it has joined under an earlier leader": func(o *office) {
			o.do(&fsm.RegisterNode{Info: task.NodeInfo{ID: "nas", Name: "nas", Slots: 1}, Incarnation: 2})
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOffice(t, "laptop", "nas")
			o.do(&fsm.NewGeneration{AtLeast: 2})
			delete(o.nodes, "nas")
			o.wantOpen("") // it may really be lost
			o.online("nas", false)
			o.pass(20 * time.Minute)
			o.expect("machine_silent node=nas", "opened machine_silent")

			o.facts.LeftBehind = map[task.NodeID]Split{"nas": MissedRecovery, "laptop": MissedRecovery} // the news about laptop is stale
			o.pass(10 * time.Minute)
			o.expect("machine_not_rejoined node=nas", "changed machine_not_rejoined")

			o.w = &Watch{} // the leader restarts, and does not meet nas again
			o.facts.LeftBehind = nil
			o.pass(time.Hour)
			o.wantOpen("machine_not_rejoined node=nas")
			end(o)
			o.wantOpen("")
		})
	}
}

func TestOnlyAMemberThatMissedTheRecoveryIsToldToRestart(t *testing.T) {
	for split, command := range map[Split]string{MissedRecovery: "lanjobs restart", RecoveredToo: "lanjobs node rm nas"} {
		o := newOffice(t, "laptop", "nas")
		delete(o.nodes, "nas")
		o.facts.LeftBehind = map[task.NodeID]Split{"nas": split}
		o.wantOpen("machine_not_rejoined node=nas")
		if fix := o.s.Alerts.Find(NotRejoined, "node=nas").Fix; !strings.Contains(fix, command) {
			t.Errorf("the advice lacks %q: %s", command, fix)
		}
	}
}
