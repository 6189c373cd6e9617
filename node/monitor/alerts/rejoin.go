package alerts

import (
	"lanjobs/fsm"
	"lanjobs/task/text/paste"
)

// NotRejoined is the name of the alert rule for a member that stays in the cluster from before a recovery or restore.
const NotRejoined = "machine_not_rejoined"

// Split says why a member has another history than the leader.
type Split int

// The values of Split.
const (
	MissedRecovery Split = iota + 1 // it joins at its next start
	RecoveredToo                    // it was recovered independently, and can only join as a new member
)

// machineNotRejoined keeps its alert until the member has joined or is removed. Meanwhile it may be off or far away, and a new leader may
// never have met it.
func machineNotRejoined(l *scan, n *fsm.Node) {
	open := l.State.Alerts.Find(NotRejoined, l.machine(n))
	hasStartedSince := open != nil && n.Care.Registered > open.Opened
	if l.Nodes[n.Info.ID].Heard || hasStartedSince { // n.Online may be from before the recovery
		return
	}
	otherwise := "   To keep the other one: lanjobs help lost-quorum   If " + n.Name() + " is gone: lanjobs doctor"
	switch l.LeftBehind[n.Info.ID] {
	case MissedRecovery:
		l.report(l.machine(n), n.Name()+" still has the cluster from before the recovery or restore, and takes no part in this one",
			"To keep this cluster, and set aside what "+n.Name()+" has recorded since, type there: lanjobs restart"+otherwise)
	case RecoveredToo:
		l.report(l.machine(n), n.Name()+" was recovered too, so the cluster exists twice",
			"To keep this cluster: "+paste.Command("lanjobs node rm %s", n.Name())+"   Then on "+n.Name()+": lanjobs join MACHINE --replace"+otherwise)
	default:
		l.keepFor(n)
	}
}
