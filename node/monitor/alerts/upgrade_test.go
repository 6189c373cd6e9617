package alerts

import (
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestAlertsNameTheMachineThatHoldsUpAnUpgrade(t *testing.T) {
	o := newOffice(t, "nas", "pc")
	for _, id := range []task.NodeID{"nas", "pc"} {
		o.do(&fsm.RegisterNode{Info: task.NodeInfo{ID: id, Name: string(id), Slots: 1, OS: "linux", Arch: "arm", Version: "1.0.0", Level: fsm.Level}, Incarnation: 2})
	}
	after := func(d time.Duration, stuck, stopped bool) {
		t.Helper()
		o.pass(d)
		for rule, want := range map[string]bool{UpgradeStuck: stuck, UpgradeStopped: stopped} {
			if open := o.s.Alerts.Find(rule, "node=pc") != nil; open != want {
				t.Fatalf("%s is open: %v", rule, open)
			}
		}
	}
	o.do(&fsm.SetUpgrade{Version: "1.1.0", Programs: []task.Program{{System: "linux/arm", Sum: task.Sum(strings.Repeat("a", 64))}}},
		&fsm.StepUpgrade{Node: "pc", Action: fsm.UpgradeBegin, Version: "1.1.0"})
	after(10*time.Minute, false, false)
	o.online("pc", false)
	after(6*time.Minute, true, false)
	o.online("pc", true)
	o.do(&fsm.StepUpgrade{Node: "pc", Action: fsm.UpgradeFail, Version: "1.1.0", Problem: "it crashed"})
	after(time.Minute, false, true)
	o.do(&fsm.SetUpgrade{})
	after(time.Minute, false, false)
}
