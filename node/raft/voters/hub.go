package voters

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file moves the lead away from a machine with bad links. A hub is a voter that can dial all other voters.

const (
	// lastingLink is how long a link must have been cut, or have worked, before the lead moves because of it. It is shorter than
	// voteGrace, so the lead moves before a voter loses its vote.
	lastingLink = 30 * task.Second
	// hubPresenceSlack is how much less than the leader a hub may be online. As for a vote, only a clear difference counts.
	hubPresenceSlack = scoreVoter
)

// leadToHub returns the change that passes the lead to a hub, if this leader cannot dial a voter. The leader would otherwise take that
// voter's vote, and with three machines be left with the only one.
func leadToHub(seats []seat) seatChange {
	isCutOff := func(s seat) bool { return s.Voter && s.Reached && s.BlockedMs >= lastingLink }
	leader, mayMove := movableLeader(seats)
	if !mayMove || !slices.ContainsFunc(seats, isCutOff) {
		return seatChange{}
	}
	isHub := func(s seat) bool { return !s.Blocked && s.DialsAllMs >= lastingLink }
	hubs := where(seats, func(s seat) bool { return isHub(s) && s.mayTakeLead() && s.mayBeHubFor(leader) })
	return giveLead(bestFirst(hubs))
}

// leadHome returns the change that passes the lead from a machine that travels to one at home, and to a hub if there is one. Each commit
// and each lease would otherwise wait for the traveller's link. A machine without the VPN comes last. It would lose its vote if the
// traveller went on leading.
func leadHome(seats []seat) seatChange {
	leader, mayMove := movableLeader(seats)
	if !mayMove || !leader.Travels {
		return seatChange{}
	}
	atHome := bestFirst(where(seats, seat.mayTakeLead))
	dialled := where(atHome, func(s seat) bool { return !s.Blocked })
	hubs := where(dialled, func(s seat) bool { return s.DialsAll })
	return cmp.Or(giveLead(hubs), giveLead(dialled), giveLead(atHome))
}

// movableLeader returns this machine. mayMove is false if a user has chosen a holder of the only vote, who would get the lead back.
func movableLeader(seats []seat) (leader seat, mayMove bool) {
	self := slices.IndexFunc(seats, func(s seat) bool { return s.Self })
	if self < 0 || slices.ContainsFunc(seats, func(s seat) bool { return s.Only }) {
		return seat{}, false
	}
	return seats[self], true
}

// mayTakeLead reports whether a voter would keep the lead if it got it.
func (s seat) mayTakeLead() bool {
	isLeaving := s.Draining || s.Asleep || s.WasFrozen || s.Travels
	isUnwanted := !s.Eligible || s.Seat == fsm.NodeDemote
	return !isLeaving && !isUnwanted
}

// mayBeHubFor reports whether a machine is about as likely to stay as the leader. The cluster will depend on it instead of the leader.
func (s seat) mayBeHubFor(leader seat) bool {
	isLessSteady := s.Laptop && !leader.Laptop || s.Unsteady && !leader.Unsteady
	isLessTrusted := leader.Seat == fsm.NodePromote && s.Seat != fsm.NodePromote
	isLessPresent := s.Presence < leader.Presence-hubPresenceSlack
	return !isLessSteady && !isLessTrusted && !isLessPresent
}

// bestFirst sorts machines by their score as voters.
func bestFirst(seats []seat) []seat {
	slices.SortStableFunc(seats, func(a, b seat) int { return cmp.Compare(b.score(false), a.score(false)) })
	return seats
}
