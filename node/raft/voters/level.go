package voters

import (
	"context"

	"lanjobs/fsm"
	"lanjobs/task"
)

// A member that is too old stops when the cluster's level rises, so raising the level is like removing those members. It therefore happens
// here, between two changes of the voters. Otherwise an upgraded machine could lose its vote just as the others stop.

// raiseLevel commits the level of this binary, if the members allow it and a majority of the voters runs it. It reports whether it did.
func (k *Manager) raiseLevel(ctx context.Context, seats []seat) bool {
	allowed := false
	k.Ledger.Read(func(s *fsm.State) { allowed = s.Nodes.MayRaiseLevel() })
	if !allowed || !majorityRuns(seats, fsm.Level) {
		return false
	}
	if err := k.Commit(ctx, &fsm.RaiseLevel{Level: fsm.Level}); err != nil {
		k.Log.Warn("cannot raise the cluster's level", "level", fsm.Level, "error", err)
		return false
	}
	k.Log.Info("the cluster's level has risen", "level", fsm.Level)
	return true
}

// majorityRuns reports whether more than half of the voters are known to run a program of a level. A silent voter counts as old.
func majorityRuns(seats []seat, level int) bool {
	voters := where(seats, func(s seat) bool { return s.Member && s.Voter })
	upgraded := where(voters, func(s seat) bool { return s.Self || s.Level >= level })
	return len(upgraded)*2 > len(voters)
}

// excludeTooOld keeps the vote from machines that answer with a program which is too old. As a leader, such a machine would keep all
// newer members from working. Once the level has risen it also counts as silent, because it stops when it reads that entry.
func excludeTooOld(seats map[task.NodeID]*seat, nodes *fsm.Nodes) {
	for id, s := range seats {
		n := nodes.Get(id)
		if s.Self || !s.Reached || n == nil || !nodes.TooOld(runningLevel(s, n)) {
			continue
		}
		s.Seat = fsm.NodeDemote
		hasRisen := nodes.HoldingBack() == nil
		if hasRisen {
			s.Reached = false
		}
	}
}

// runningLevel returns the level of the program that has answered a ping. One that names none has level 14 at most.
func runningLevel(s *seat, n *fsm.Node) int {
	const lastWithoutLevelInPing = 14
	if s.Level == 0 {
		return min(n.Info.Level, lastWithoutLevelInPing)
	}
	return s.Level
}
