package fsm

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file holds the state of a rolling upgrade, in which the machines restart with a new program one at a time.

// Upgrade names the version that all machines should run. It is kept after they have upgraded, for machines that join later. Apply never compares
// versions: package rollout decides which machine is next.
type Upgrade struct {
	Version    string // empty if no version is wanted
	Programs   []task.Program
	HealthyFor task.Millis
	By         string
	Since      int64       // Unix milliseconds
	Turn       task.NodeID // the machine that may restart with the new program; it keeps its turn until it reports the outcome
	Failed     task.NodeID // the machine whose failure has stopped the upgrade
	Problem    string      // what went wrong there
}

// Program returns the new binary for the given system. Its checksum is empty if the upgrade has none for that system.
func (u *Upgrade) Program(system string) task.Program {
	if i := slices.IndexFunc(u.Programs, func(p task.Program) bool { return p.System == system }); i >= 0 {
		return u.Programs[i]
	}
	return task.Program{}
}

// Upgrading returns the machine whose turn it is to upgrade, for which the others must wait, or nil. It returns nil if that machine has left or
// announced a sleep. A machine that does not answer still blocks the others, because the new program may be the cause.
func (s *State) Upgrading() *Node {
	if n := s.Nodes.Get(s.Cluster.Upgrade.Turn); n != nil && n.Gone == "" && !n.Asleep() {
		return n
	}
	return nil
}

// SetUpgrade sets the target version, or cancels the upgrade if Version is empty. It also resumes an upgrade that a failure has stopped.
type SetUpgrade struct {
	Version    string
	Programs   []task.Program
	HealthyFor task.Millis
	By         string
	Replaces   string // the target version that the sender has seen, to detect a concurrent change
}

func (c *SetUpgrade) apply(s *State) Result {
	old := s.Cluster.Upgrade
	damaged := func(p task.Program) bool { return !validID(p.System) || !p.Sum.Valid() }
	switch {
	case len(c.Version) > maxIDLength || len(c.Programs) > task.MaxPrograms || slices.ContainsFunc(c.Programs, damaged):
		return refuse(task.ErrInvalid, "", "an upgrade needs a version and up to %d programs, each with its system and checksum", task.MaxPrograms)
	case c.Version == "" && old.Version == "":
		return Result{Existed: true}
	case c.Version != "" && c.Version != old.Version && c.Replaces != old.Version:
		return refuse(task.ErrConflict, "See: "+paste.Command("lanjobs upgrade"), "somebody else has just changed the upgrade")
	}
	next := Upgrade{}
	event := task.Event{Kind: task.EventUpgradeCancel, Reason: old.Version, By: clipText(c.By)}
	if c.Version != "" {
		next = Upgrade{Version: c.Version, Programs: slices.Clone(c.Programs), HealthyFor: clampDuration(c.HealthyFor), By: event.By, Since: s.Wall}
		event.Kind, event.Reason = task.EventUpgradeStart, c.Version
	}
	if n := s.Upgrading(); n != nil && n.Online { // a silent machine loses its turn, so that a person can make the others go on
		next.Turn = n.Info.ID
	}
	s.Cluster.Upgrade = next
	s.emit(event)
	return Result{}
}

// UpgradeAction selects the operation of a StepUpgrade command.
type UpgradeAction string

// The values of UpgradeAction.
const (
	UpgradeBegin   UpgradeAction = "begin"   // gives the machine its turn
	UpgradeKeep    UpgradeAction = "keep"    // the machine keeps its new program
	UpgradeFail    UpgradeAction = "fail"    // stops the upgrade
	UpgradeRelease UpgradeAction = "release" // ends a turn that has had no outcome
)

// StepUpgrade records the progress of one machine in an upgrade.
type StepUpgrade struct {
	Node    task.NodeID
	Action  UpgradeAction
	Version string // the wanted version that the leader has seen
	// Level is the machine's level after UpgradeKeep. A machine on trial registers with the level of its old program, so that the cluster
	// stores nothing that would prevent a rollback.
	Level   int
	Problem string
}

func (c *StepUpgrade) apply(s *State) Result {
	n, problem := s.Nodes.member(c.Node)
	if problem != nil {
		return Result{Err: problem}
	}
	u := &s.Cluster.Upgrade
	goesOn := u.Version != "" && u.Version == c.Version && u.Failed == ""
	event := task.Event{Node: c.Node, NodeName: n.Info.Name}
	switch c.Action {
	case UpgradeBegin:
		if !goesOn || s.Upgrading() != nil {
			return refuse(task.ErrConflict, "", "it is not the turn of %s to upgrade", n.Name())
		}
		u.Turn = c.Node
		event.Kind = task.EventUpgradeTry
		event.From = n.Info.Version
		event.To = u.Version
		s.emit(event)
		return Result{}
	case UpgradeKeep:
		s.Nodes.write(c.Node).Info.Level = max(n.Info.Level, c.Level)
		event.Kind, event.Reason = task.EventUpgradeKeep, n.Info.Version
		s.emit(event)
	case UpgradeFail:
		event.Kind, event.Reason = task.EventUpgradeFail, clipText(c.Problem)
		if goesOn {
			u.Failed, u.Problem = c.Node, event.Reason
		}
		s.emit(event)
	case UpgradeRelease:
	default:
		return refuse(task.ErrInvalid, "", "unknown step %q of an upgrade", clipID(c.Action))
	}
	if u.Turn == c.Node {
		u.Turn = ""
	}
	return Result{}
}
