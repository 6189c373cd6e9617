package rollout

import (
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/version"
)

// Upgrade judges an upgrade of a cluster's machines. It may be the one in the ledger, or one that a person only asks about.
type Upgrade struct {
	fsm.Upgrade
	Members []*fsm.Node // those that have started at least once, and are not too old to be told
}

// Of returns the upgrade in a ledger.
func Of(s *fsm.State) Upgrade {
	takesNoPart := func(n *fsm.Node) bool { return n.Incarnation == 0 || s.Nodes.TooOld(n.Info.Level) }
	return Upgrade{s.Cluster.Upgrade, slices.DeleteFunc(s.Nodes.Members(), takesNoPart)}
}

// Step returns how far a machine is.
func (u *Upgrade) Step(n *fsm.Node) task.UpgradeStep {
	switch {
	case n.Info.ID == u.Turn && !n.Asleep():
		return task.StepTrial
	case n.Info.ID == u.Turn:
		return task.StepAway
	case !version.Replaces(u.Version, n.Info.Version):
		return task.StepDone
	case n.Info.ID == u.Failed:
		return task.StepFailed
	case !n.Info.TakesUpgrades():
		return task.StepRefuses
	case u.Program(n.Info.System()).Sum == "":
		return task.StepNoProgram
	case !n.Online:
		return task.StepAway
	}
	return task.StepDue
}

// At returns the machines that are at one of the steps.
func (u *Upgrade) At(steps ...task.UpgradeStep) []*fsm.Node {
	return slices.DeleteFunc(slices.Clone(u.Members), func(n *fsm.Node) bool { return !slices.Contains(steps, u.Step(n)) })
}

// State returns how far the whole upgrade is.
func (u *Upgrade) State() task.UpgradeState {
	switch {
	case u.Version == "":
		return task.UpgradeNone
	case len(u.At(task.StepDone)) == len(u.Members):
		return task.UpgradeDone
	case u.Failed != "":
		return task.UpgradeStopped
	case len(u.At(task.StepDue, task.StepTrial)) > 0:
		return task.UpgradeRunning
	}
	return task.UpgradeWaiting
}

// registered returns the sender of a report if it is online with its current start, and otherwise nil. Only then does the ledger have its
// current version.
func registered(s *fsm.State, from task.NodeID, r *task.UpgradeReport) *fsm.Node {
	if n := s.Nodes.Get(from); n != nil && n.Gone == "" && n.Online && n.Incarnation == r.Incarnation {
		return n
	}
	return nil
}

// NextStep returns the command that follows from a machine's report, or nil. The leader gets its turn after all others that are
// online, so that leadership moves only once.
func NextStep(s *fsm.State, leader, from task.NodeID, r *task.UpgradeReport) *fsm.StepUpgrade {
	n, u := registered(s, from, r), Of(s)
	if n == nil || r.OnTrial {
		return nil
	}
	step := func(action fsm.UpgradeAction, problem string) *fsm.StepUpgrade {
		return &fsm.StepUpgrade{Node: from, Action: action, Version: u.Version, Level: r.Level, Problem: problem}
	}
	wanted := u.Program(n.Info.System()).Sum
	ready := wanted != "" && r.Ready == wanted && u.Failed == ""
	switch o := r.Outcome; {
	case o != nil && o.Problem == "", r.Level > n.Info.Level: // a late registration from the trial may have lowered the level again
		return step(fsm.UpgradeKeep, "")
	case o != nil && o.Sum == wanted:
		return step(fsm.UpgradeFail, o.Problem)
	case u.Turn == from && !ready:
		return step(fsm.UpgradeRelease, "")
	case !ready || u.Step(n) != task.StepDue || s.Upgrading() != nil:
		return nil
	case from == leader && len(u.At(task.StepDue)) > 1:
		return nil
	}
	for _, done := range u.At(task.StepDone) {
		if done.Info.Version == u.Version && done.Care.Unstable && done.Care.Crashes >= task.UnstableAfter {
			c := step(fsm.UpgradeFail, fmt.Sprintf("the new program has crashed %d times in a row since its trial", done.Care.Crashes))
			c.Node = done.Info.ID
			return c
		}
	}
	return step(fsm.UpgradeBegin, "")
}

// Order returns the answer to a machine's report. Call it after the result of NextStep was committed.
func Order(s *fsm.State, from task.NodeID, r *task.UpgradeReport) task.UpgradeOrder {
	n, u := registered(s, from, r), Of(s)
	if n == nil {
		return task.UpgradeOrder{}
	}
	o := task.UpgradeOrder{Registered: true, Index: s.Index, Version: u.Version, Program: u.Program(n.Info.System()), HealthyFor: u.HealthyFor}
	o.Fetch = o.Program.Sum != "" && u.Failed == "" && n.Info.TakesUpgrades() && version.Replaces(u.Version, n.Info.Version)
	o.Restart = o.Fetch && u.Turn == from && r.Ready == o.Program.Sum
	return o
}
