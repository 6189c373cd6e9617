package voters

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// seat has the facts about one machine that are used to choose voters.
type seat struct {
	ID       task.NodeID
	Self     bool // the leader, who decides
	Member   bool // in Raft's configuration
	Voter    bool
	May      bool        // may have a Raft log at all: not joined with --worker, a member of the cluster, not leaving
	Reached  bool        // answered in the last seconds, on its own address
	CaughtUp bool        // its log ends where the leader's does, but for a few entries
	AwayMs   task.Millis // time since the machine last answered
	Asleep   bool        // it said that it goes to sleep
	Back     bool        // it answers again, and was silent within the last minute: it gets no vote yet

	Seat     fsm.NodeAction // fsm.NodePromote or fsm.NodeDemote if a person set it, else ""
	Presence float64        // share of the last weeks in which it was there, see fsm.Node.Presence
	Laptop   bool
	Draining bool // being drained: it leads or votes only if no other machine can
}

// seatChange is one step on Raft's configuration.
type seatChange struct {
	Act seatAct
	ID  task.NodeID
}

type seatAct string

// The values of seatAct.
const (
	seatNone    seatAct = ""
	seatAdd     seatAct = "add as stand-by" // AddNonvoter
	seatPromote seatAct = "promote"
	seatDemote  seatAct = "demote"
	seatRemove  seatAct = "remove"
	seatYield   seatAct = "give the lead to" // so that the leader itself can lose its seat, or is drained
)

const (
	maxLogs = 9 // voters and stand-bys; further machines are plain workers
	// silentVote is how long a silent voter keeps its vote, and how long a machine must answer until it gets one back. This keeps a bad
	// link from changing the voters often.
	silentVote = task.Minute
)

// wantVoters returns 1 for one or two machines that are awake, 3 from three, 5 from seven. Two voters would be worse than one: the cluster
// stops when either is away.
func wantVoters(machines int) int {
	switch {
	case machines >= 7:
		return 5
	case machines >= 3:
		return 3
	}
	return 1
}

// nextSeat returns the next single step towards the right voters, seatNone if there is none or if it would be unsafe now. A machine gets its
// vote before another loses one, and only if it answers.
func nextSeat(seats []seat) seatChange {
	seats = sortedSeats(seats)
	for _, s := range seats {
		if s.Member && !s.May && !s.Self && !s.Voter {
			return seatChange{seatRemove, s.ID}
		}
	}
	if c := addSeat(seats); c.Act != seatNone {
		return c
	}
	chosen := chooseVoters(seats)
	if c := promoteSeat(chosen); c.Act != seatNone {
		return c
	}
	for _, s := range seats {
		if s.Member && !s.May && !s.Self && keepsQuorum(seats, s.ID) {
			return seatChange{seatRemove, s.ID}
		}
	}
	if c := demoteSeat(seats, chosen); c.Act != seatNone {
		return c
	}
	if slices.ContainsFunc(seats, func(s seat) bool { return s.Self && s.Draining }) { // it may be switched off at any moment
		return giveLead(slices.DeleteFunc(seats, func(s seat) bool { return s.Draining }))
	}
	return seatChange{}
}

func sortedSeats(seats []seat) []seat {
	return slices.SortedFunc(slices.Values(seats), func(a, b seat) int { return cmp.Compare(a.ID, b.ID) })
}

// countVoters counts the voters except a given one, and how many of them answer.
func countVoters(seats []seat, without task.NodeID) (answering, voters int) {
	for _, s := range seats {
		if s.Member && s.Voter && s.ID != without {
			voters++
			if s.answers() {
				answering++
			}
		}
	}
	return answering, voters
}

// keepsQuorum reports whether a majority of the remaining voters answers if one loses its vote.
func keepsQuorum(seats []seat, without task.NodeID) bool {
	answering, voters := countVoters(seats, without)
	return answering*2 > voters
}

// promoteSeat gives a vote to the first chosen machine without one.
func promoteSeat(chosen []seat) seatChange {
	for _, s := range chosen {
		if !s.Voter {
			return seatChange{seatPromote, s.ID}
		}
	}
	return seatChange{}
}

// giveLead gives the lead to the first other voter that is up to date.
func giveLead(seats []seat) seatChange {
	for _, s := range seats {
		if s.Member && s.Voter && s.Reached && s.CaughtUp && !s.Self {
			return seatChange{seatYield, s.ID}
		}
	}
	return seatChange{}
}

// chooseVoters returns the machines that should vote, the best first: as many as wantVoters says, or the largest odd number that there is.
// Only machines that are awake count.
func chooseVoters(seats []seat) []seat {
	machines := 0
	var fit []seat
	for _, s := range seats {
		if !s.May || s.Seat == fsm.NodeDemote || !s.awake() {
			continue
		}
		if s.Member || s.Reached {
			machines++
		}
		if s.Member && (s.Voter || s.promotable()) {
			fit = append(fit, s)
		}
	}
	alone := wantVoters(machines) == 1
	slices.SortStableFunc(fit, func(a, b seat) int { return cmp.Compare(b.worth(alone), a.worth(alone)) })
	n := min(len(fit), wantVoters(machines))
	if n > 0 && n%2 == 0 {
		n-- // with two of them, either's absence would stop the cluster
	}
	chosen := fit[:n]
	// Drained machines may be switched off all at once.
	staying := slices.DeleteFunc(slices.Clone(chosen), func(s seat) bool { return s.Draining })
	if k := len(staying); k > 0 && k*2 <= n {
		return staying[:k-(k+1)%2] // odd again
	}
	return chosen
}

// Bonuses and penalties for choosing voters. They are added to the fraction of time that a machine is online. A voter keeps its vote unless
// another machine is clearly better.
const (
	worthWanted   = 10.0 // promoted by a person
	worthGone     = -5.0 // it sleeps or is silent: whoever answers is better
	worthDraining = -3.0 // it may be switched off any moment
	worthLaptop   = -0.3 // a laptop may run out of battery or be closed
	worthVoter    = 0.25
	worthLeading  = 1.0 // the leader stays unless a person decides otherwise
	// worthAlone cancels most of the leader's bonus if there is only one voter, which should be the machine that is online most.
	worthAlone = -0.9
)

// worth returns a machine's score as a voter. alone means that the cluster will have only one voter.
func (s seat) worth(alone bool) float64 {
	w := s.Presence
	for _, p := range []struct {
		holds bool
		worth float64
	}{{s.Seat == fsm.NodePromote, worthWanted}, {!s.awake(), worthGone}, {s.Draining, worthDraining}, {s.Laptop, worthLaptop},
		{s.Voter, worthVoter}, {s.Self, worthLeading}, {s.Self && alone, worthAlone}} {
		if p.holds {
			w += p.worth
		}
	}
	return w
}

// answers reports whether a machine would confirm an entry now.
func (s seat) answers() bool { return s.Self || s.Reached }

// awake reports whether a machine is there, or has been silent for so short a time that it may be back at any moment.
func (s seat) awake() bool { return s.Self || !s.Asleep && (s.Reached || s.AwayMs < silentVote) }

// promotable reports whether a stand-by could become a voter now.
func (s seat) promotable() bool {
	return s.Member && !s.Voter && s.May && s.Reached && s.CaughtUp && !s.Back
}

// addSeat returns the step that adds a reachable machine without a log as a stand-by.
func addSeat(seats []seat) seatChange {
	n := 0
	for _, s := range seats {
		if s.Member {
			n++
		}
	}
	for _, s := range seats {
		if s.May && !s.Member && s.Reached && n < maxLogs {
			return seatChange{seatAdd, s.ID}
		}
	}
	return seatChange{}
}

// demoteSeat takes the vote from a voter that was not chosen, from a silent one first, and only if a majority of the others answers. A
// leader that was not chosen first gives its lead to a chosen voter.
func demoteSeat(seats, chosen []seat) seatChange {
	if len(chosen) == 0 {
		return seatChange{}
	}
	over := slices.DeleteFunc(slices.Clone(seats), func(s seat) bool {
		return !s.Member || !s.Voter || slices.ContainsFunc(chosen, func(c seat) bool { return c.ID == s.ID })
	})
	slices.SortStableFunc(over, func(a, b seat) int { return cmp.Compare(a.worth(false), b.worth(false)) })
	for _, s := range over {
		if !s.Self && keepsQuorum(seats, s.ID) {
			return seatChange{seatDemote, s.ID}
		}
	}
	if slices.ContainsFunc(over, func(s seat) bool { return s.Self }) {
		return giveLead(chosen)
	}
	return seatChange{}
}
