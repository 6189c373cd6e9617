package voters

import (
	"cmp"
	"slices"

	"lanjobs/task"
)

// stayReason is why a machine cannot leave Raft's configuration now.
type stayReason string

const (
	stayNot      stayReason = ""
	stayOnlyVote stayReason = "it has the only vote, and no other machine is up to date to take it"
	stayQuorum   stayReason = "too few of the other voters answer"
)

// removal has the options for taking a machine out of Raft.
type removal struct {
	Force bool // demote silent voters if the majority would otherwise be lost
	Sleep bool // it loses its vote only, and keeps the log
}

// nextRemoval returns the next single step that takes a machine out of Raft's configuration, seatNone once it is out. A stand-by gets its vote
// first, a leader hands over first, and a majority of the voters answers after each step.
func nextRemoval(seats []seat, id task.NodeID, how removal) (seatChange, stayReason) {
	seats = sortedSeats(seats)
	at := slices.IndexFunc(seats, func(s seat) bool { return s.ID == id && s.Member })
	if at < 0 {
		return seatChange{}, stayNot
	}
	seats[at].May = false // so that it is not chosen
	for i := range seats {
		seats[i].Back = false // there is no time to wait for a minute
	}
	out, last := seats[at], seatRemove
	if how.Sleep {
		last = seatDemote
	}
	if !out.Voter && how.Sleep {
		return seatChange{}, stayNot
	}
	if !out.Voter {
		return seatChange{seatRemove, id}, stayNot
	}
	chosen := chooseVoters(seats)
	if len(chosen) == 0 { // all others were told not to vote; somebody must
		for i := range seats {
			seats[i].Seat = ""
		}
		chosen = chooseVoters(seats)
	}
	if c := promoteSeat(chosen); c.Act != seatNone {
		return c, stayNot
	}
	if out.Self {
		if c := giveLead(slices.Concat(chosen, seats)); c.Act != seatNone {
			return c, stayNot
		}
		return seatChange{}, stayOnlyVote
	}
	if keepsQuorum(seats, id) {
		return seatChange{last, id}, stayNot
	}
	if how.Force {
		silent := slices.DeleteFunc(seats, func(s seat) bool { return !s.Member || !s.Voter || s.answers() || s.ID == id })
		if len(silent) > 0 {
			return seatChange{seatDemote, slices.MinFunc(silent, func(a, b seat) int { return cmp.Compare(a.worth(false), b.worth(false)) }).ID}, stayNot
		}
	}
	return seatChange{}, stayQuorum
}
