package timeouts

import (
	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/text/duration"
)

// ClearUnstable returns commands that give work again to the unstable nodes that have not crashed for long enough.
func ClearUnstable(v *plan.View) (out []fsm.Command) {
	for _, n := range v.State.Nodes.All() {
		if isUnstable(n) && n.Care.StableAt() <= v.Uptime {
			out = append(out, &fsm.SetNode{Node: n.Info.ID, Action: fsm.NodeClear, Reason: "no crash for " + duration.Long(n.Care.CrashWait().Seconds())})
		}
	}
	return out
}

// NextClear returns the earliest cluster uptime at which ClearUnstable has a command.
func NextClear(s *fsm.State) (at task.Millis, ok bool) {
	for _, n := range s.Nodes.All() {
		if isUnstable(n) && (!ok || n.Care.StableAt() < at) {
			at, ok = n.Care.StableAt(), true
		}
	}
	return at, ok
}

func isUnstable(n *fsm.Node) bool { return n.Care.Unstable && n.Gone == "" }
