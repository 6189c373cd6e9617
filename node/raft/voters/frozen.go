package voters

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task"
)

// This file keeps votes from frozen machines. Such a machine answers about twice a minute, so it never counts as away.

const (
	// outlastsStandby is longer than a machine runs between two stalls of a standby.
	outlastsStandby = 5 * task.Second
	// outlastsDarkWake is longer than a dark wake of a Mac, after which it sleeps without notice.
	outlastsDarkWake = 50 * task.Second
)

// runsAgain reports whether a frozen machine has answered for so long that it can be the successor of a voter that has no other. A voter that
// only stops or sleeps may be back soon, and must not leave its vote on a closed Mac.
func (s seat) runsAgain(how removal) bool {
	if s.Mac && how.Sleep {
		return s.SteadyMs >= outlastsDarkWake
	}
	return s.SteadyMs >= outlastsStandby
}

// mayStallAtOnce reports whether this machine is frozen, and has only just resumed. One that runs again may have got the lead from a voter that
// is going away, and must not give it back.
func (t *term) mayStallAtOnce(seats []seat) bool {
	const ownSlack = 2 // the previous leader has seen the end of the stall at another moment
	return leaderIsFrozen(seats) && t.unstalled() < outlastsStandby.Duration()/ownSlack
}

// withoutFrozen returns the machines that are not frozen. If none of those can vote now, it returns all.
func withoutFrozen(seats []seat) []seat {
	if !slices.ContainsFunc(seats, seat.relievesFrozen) {
		return seats
	}
	return where(seats, func(s seat) bool { return !s.Frozen })
}

// relievesFrozen reports whether frozen machines can leave their votes to this one. It must not have been frozen itself a moment ago.
// Otherwise, after all machines were frozen together, the first to say that it runs freely would become the only voter.
func (s seat) relievesFrozen() bool {
	votes := s.Member && s.Voter && s.answers()
	canVote := votes || s.promotable()
	return canVote && !s.WasFrozen
}

// leaderIsFrozen reports whether this machine is frozen.
func leaderIsFrozen(seats []seat) bool {
	return slices.ContainsFunc(seats, func(s seat) bool { return s.Self && s.Frozen })
}

// wasFrozen records whether a machine is frozen, and reports whether it has been within voteGrace.
func (t *term) wasFrozen(s seat, now time.Duration) bool {
	if s.Frozen {
		t.frozen[s.ID] = now
	}
	last, known := t.frozen[s.ID]
	return known && now-last < voteGrace.Duration()
}

// hurries reports whether a hand-over must begin or end at once. A frozen leader has one second for it. Half-way there are two voters,
// which have no leader while one of them is stopped.
func (k *Manager) hurries() bool {
	voters := 0
	for _, s := range k.Raft.Servers() {
		if s.Suffrage == raft.Voter {
			voters++
		}
	}
	return voters == 2 || k.Frozen(k.Self)
}

// notWorthWaitingFor returns the machines that the next look does not ping. The ping of a machine that is off takes a second.
func (t *term) notWorthWaitingFor() skipFunc {
	hurries := t.hurries()
	return func(_ task.NodeID, online bool) bool { return hurries && !online }
}
