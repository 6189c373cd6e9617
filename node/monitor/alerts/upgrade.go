package alerts

import (
	"lanjobs/node/leader/rollout"
	"lanjobs/node/leader/why"
	"lanjobs/task"
)

// The names of the alert rules about an upgrade.
const (
	UpgradeStopped = "upgrade_stopped"
	UpgradeStuck   = "upgrade_stuck"
)

func upgradeStopped(l *scan) {
	u := rollout.Of(l.State)
	if n := l.State.Nodes.Get(u.Failed); n != nil && u.State() == task.UpgradeStopped {
		text, fix := why.Upgrade(l.State, &u)
		l.report(l.machine(n), text, fix)
	}
}

func upgradeStuck(l *scan) {
	u := rollout.Of(l.State)
	if n := l.State.Upgrading(); n != nil && !n.Online && u.State() == task.UpgradeRunning {
		text, fix := why.Upgrade(l.State, &u)
		l.report(l.machine(n), text, fix)
	}
}
