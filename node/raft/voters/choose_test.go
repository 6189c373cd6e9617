package voters

import (
	"math/rand"
	"slices"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func seats(n int, f func(i int, s *seat)) []seat {
	out := make([]seat, n)
	for i := range out {
		out[i] = seat{ID: task.NodeID(rune('a' + i)), Self: i == 0, Member: true, Voter: i == 0, Eligible: true, Reached: true, CaughtUp: true}
		if f != nil {
			f(i, &out[i])
		}
	}
	return out
}

// take applies a configuration change to the test's machines. Leadership goes to the first reachable voter.
func take(t *testing.T, ss []seat, c seatChange) {
	t.Helper()
	for i := range ss {
		s := &ss[i]
		if s.ID != c.ID {
			continue
		}
		switch c.Act {
		case seatAdd:
			s.Member = true
		case seatPromote:
			s.Voter = true
		case seatDemote:
			if s.Self {
				t.Fatalf("the leader lost its seat: %+v", ss)
			}
			s.Voter = false
		case seatRemove:
			s.Member, s.Voter = false, false
		case seatYield:
			if !s.Voter || !s.Reached {
				t.Fatalf("%s cannot take the lead: %+v", s.ID, ss)
			}
			for k := range ss {
				ss[k].Self = k == i
			}
		}
	}
}

// play applies Raft configuration changes until none is needed, and returns the number of voters.
func play(t *testing.T, ss []seat) int {
	t.Helper()
	for step := 0; ; step++ {
		if step > 40 {
			t.Fatalf("no end: %+v", ss)
		}
		c := nextSeat(ss)
		if c.Act == seatNone {
			break
		}
		take(t, ss, c)
	}
	n := 0
	for _, s := range ss {
		if s.Member && s.Voter {
			n++
		}
	}
	return n
}

func TestVotersByNumberOfMachines(t *testing.T) {
	for machines, want := range map[int]int{1: 1, 2: 1, 3: 3, 4: 3, 6: 3, 7: 5, 9: 5} {
		if got := play(t, seats(machines, func(i int, s *seat) { s.Member = i == 0 })); got != want {
			t.Errorf("%d machines: %d voters, want %d", machines, got, want)
		}
	}
}

func TestTheSecondMachineOfTwoIsNoVoter(t *testing.T) {
	if got := play(t, seats(2, nil)); got != 1 {
		t.Fatalf("%d voters", got)
	}
}

func TestPromotionWaitsForTwoReadyStandbys(t *testing.T) {
	ss := seats(3, func(i int, s *seat) { s.CaughtUp = i != 2 })
	if c := nextSeat(ss); c.Act != seatNone {
		t.Fatalf("one of two was promoted alone: %+v", c)
	}
}

// A voter loses its vote after a minute of silence. If two machines remain, the one that is online most becomes the only voter.
func TestSleepingVotersLoseTheirVotes(t *testing.T) {
	for _, c := range []struct {
		away   task.Millis
		asleep bool
		want   string
	}{{voteGrace - 1, false, "abc"}, {voteGrace, false, "b"}, {9 * task.Hour, false, "b"}, {0, true, "b"}} {
		ss := seats(3, func(i int, s *seat) {
			s.Voter, s.Presence = true, []float64{0.3, 0.9, 1}[i]
			if i == 2 {
				s.Reached, s.AwayMs, s.Asleep = false, c.away, c.asleep
			}
		})
		if play(t, ss); voting(ss) != c.want {
			t.Errorf("away for %d ms, asleep: %v: %s vote, not %s", c.away, c.asleep, voting(ss), c.want)
		}
	}
}

// Machines get their votes back after they have been online for a minute.
func TestVotesComeBack(t *testing.T) {
	for back, want := range map[bool]string{true: "a", false: "abc"} {
		ss := seats(3, func(i int, s *seat) { s.JustReturned = back && i > 0 })
		if play(t, ss); voting(ss) != want {
			t.Errorf("back only now: %v: %s vote, not %s", back, voting(ss), want)
		}
	}
}

func TestStandbyReplacesAbsentVoter(t *testing.T) {
	ss := seats(4, func(i int, s *seat) {
		s.Voter = i < 3
		if i == 2 {
			s.Reached, s.AwayMs = false, voteGrace
		}
	})
	if got := play(t, ss); got != 3 || ss[2].Voter || !ss[3].Voter {
		t.Fatalf("%d voters: %+v", got, ss)
	}
}

func TestAWorkerOnlyMachineGetsNoLogAndALeaverLosesIt(t *testing.T) {
	ss := seats(3, func(i int, s *seat) {
		s.Voter = true
		if i == 2 {
			s.Eligible = false
		}
	})
	if got := play(t, ss); got != 1 || ss[2].Member {
		t.Fatalf("%d voters: %+v", got, ss)
	}
}

func voting(ss []seat) (out string) {
	for _, s := range ss {
		if s.Member && s.Voter {
			out += string(s.ID)
		}
	}
	return out
}

// The machines are a, b, c and so on, and a leads. Each case's f changes their facts.
func TestChoiceOfVoters(t *testing.T) {
	for _, c := range []struct {
		name     string
		machines int
		f        func(i int, s *seat)
		want     string
	}{
		{"those that are there most", 5, func(i int, s *seat) { s.Presence = []float64{0.9, 0.2, 0.9, 0.3, 0.9}[i] }, "ace"},
		{"no laptop while others are there", 4, func(i int, s *seat) { s.Presence, s.Laptop = 0.9, i == 1 }, "acd"},
		{"laptops where there is nothing else", 3, func(i int, s *seat) { s.Presence, s.Laptop = 0.5, i > 0 }, "abc"},
		{"a little better is no reason to change", 4, func(i int, s *seat) { s.Voter, s.Presence = i < 3, []float64{0.9, 0.8, 0.8, 0.95}[i] }, "abc"},
		{"much better is one", 4, func(i int, s *seat) { s.Voter, s.Presence = i < 3, []float64{0.9, 0.8, 0.3, 0.95}[i] }, "abd"},
		{"a person's word for", 4, func(i int, s *seat) {
			s.Voter, s.Presence = i < 3, []float64{0.9, 0.8, 0.9, 0.1}[i]
			if i == 3 {
				s.Seat = fsm.NodePromote
			}
		}, "acd"},
		{"a person's word against", 4, func(i int, s *seat) {
			s.Voter = i < 3
			if i == 1 {
				s.Seat = fsm.NodeDemote
			}
		}, "acd"},
		{"against one of three: two that stay would be worse than one", 3, func(i int, s *seat) {
			s.Voter = true
			if i == 1 {
				s.Seat = fsm.NodeDemote
			}
		}, "a"},
		{"against the leader", 4, func(i int, s *seat) {
			s.Voter = i < 3
			if i == 0 {
				s.Seat = fsm.NodeDemote
			}
		}, "bcd"},
		{"against the only voter", 2, func(i int, s *seat) {
			if i == 0 {
				s.Seat = fsm.NodeDemote
			}
		}, "b"},
		{"against all: somebody must", 2, func(_ int, s *seat) { s.Seat = fsm.NodeDemote }, "a"},
		{"for one that does not answer", 4, func(i int, s *seat) {
			s.Voter = i < 3
			if i == 3 {
				s.Seat, s.Reached, s.CaughtUp = fsm.NodePromote, false, false
			}
		}, "abc"},
	} {
		ss := seats(c.machines, c.f)
		play(t, ss)
		if got := voting(ss); got != c.want {
			t.Errorf("%s: %s vote, not %s", c.name, got, c.want)
		}
	}
}

// A drained leader transfers leadership to an up-to-date voter that is not drained. Drained machines may all be switched off at
// once, so they must be a minority of the voters.
func TestDrainedMachinesMayBeSwitchedOff(t *testing.T) {
	for _, c := range []struct{ drained, behind, leads, vote string }{
		{"a", "c", "b", "abc"},
		{"ab", "", "c", "c"},
		{"abc", "", "a", "abc"}, // all are drained, but the cluster still needs voters
		{"c", "", "a", "abc"},
	} {
		ss := seats(3, func(_ int, s *seat) {
			s.Voter, s.Draining, s.CaughtUp = true, strings.Contains(c.drained, string(s.ID)), !strings.Contains(c.behind, string(s.ID))
		})
		play(t, ss)
		leads := ss[slices.IndexFunc(ss, func(s seat) bool { return s.Self })].ID
		if got := voting(ss); got != c.vote || string(leads) != c.leads {
			t.Errorf("%s drained: %s vote and %s leads, not %s and %s", c.drained, got, leads, c.vote, c.leads)
		}
	}
}

// A spare machine takes over the vote of a drained one.
func TestStandbyReplacesDrainedVoter(t *testing.T) {
	ss := seats(4, func(i int, s *seat) { s.Voter, s.Draining = i < 3, i == 1 })
	if play(t, ss); voting(ss) != "acd" {
		t.Errorf("%s vote", voting(ss))
	}
}

func TestPromotionComesBeforeDemotion(t *testing.T) {
	ss := seats(4, func(i int, s *seat) {
		s.Voter = i < 3
		if i == 2 {
			s.Reached, s.AwayMs = false, voteGrace
		}
	})
	if c := nextSeat(ss); c != (seatChange{seatPromote, "d"}) {
		t.Fatalf("%+v", c)
	}
}

// If a majority of the voters answers before a step, a majority also answers after it.
func TestNoStepLosesTheQuorum(t *testing.T) {
	tier.Slow(t)
	r := rand.New(rand.NewSource(1))
	quorum := func(ss []seat) bool {
		v, a := 0, 0
		for _, s := range ss {
			if s.Member && s.Voter {
				v++
				if s.Reached || s.Self {
					a++
				}
			}
		}
		return a*2 > v
	}
	for range 20000 {
		ss := seats(1+r.Intn(9), func(i int, s *seat) {
			s.Member = i == 0 || r.Intn(3) > 0
			s.Voter = i == 0 || s.Member && r.Intn(2) == 0
			s.Reached = i == 0 || r.Intn(3) > 0
			s.CaughtUp = s.Reached && r.Intn(4) > 0
			s.Eligible = i == 0 || r.Intn(6) > 0
			s.Seat = []fsm.NodeAction{"", "", "", fsm.NodePromote, fsm.NodeDemote}[r.Intn(5)]
			s.Presence, s.Laptop = r.Float64(), r.Intn(3) == 0
			s.JustReturned, s.Asleep = i > 0 && r.Intn(5) == 0, i > 0 && !s.Reached && r.Intn(3) == 0
			if !s.Reached {
				s.AwayMs = task.Millis(r.Intn(int(2 * voteGrace)))
			}
		})
		for step := range 30 {
			had := quorum(ss)
			c := nextSeat(ss)
			if c.Act == seatNone {
				break
			}
			take(t, ss, c)
			if step == 29 {
				t.Fatalf("no end: %+v", ss)
			}
			if had && !quorum(ss) {
				t.Fatalf("step %+v lost the quorum: %+v", c, ss)
			}
		}
	}
}

func TestBlockedMachinesDoNotVote(t *testing.T) {
	for name, c := range map[string]struct {
		machines        int
		voters, blocked string
		since           task.Millis
		want            string
	}{
		"it is not promoted":        {4, "a", "b", 0, "acd"},
		"two others are too few":    {3, "a", "b", 0, "a"},
		"a voter has a minute":      {4, "abc", "b", voteGrace - 1, "abc"},
		"a voter is replaced":       {4, "abc", "b", voteGrace, "acd"},
		"the only voter hands over": {2, "a", "a", voteGrace, "b"},
		"somebody must vote":        {2, "a", "ab", voteGrace, "a"},
	} {
		ss := seats(c.machines, func(_ int, s *seat) {
			s.Voter = strings.Contains(c.voters, string(s.ID))
			if strings.Contains(c.blocked, string(s.ID)) {
				s.Blocked, s.BlockedMs, s.Seat = true, c.since, fsm.NodePromote
			}
		})
		play(t, ss)
		got := ""
		for _, s := range where(ss, func(s seat) bool { return s.Voter }) {
			got += string(s.ID)
		}
		if got != c.want {
			t.Errorf("%s: %s vote, want %s", name, got, c.want)
		}
	}
}

func TestBlockedMachinesLeaveRoomForVoters(t *testing.T) {
	if got := play(t, seats(15, func(i int, s *seat) { s.Member, s.Blocked = i == 0, i > 0 && i < 9 })); got != 5 {
		t.Errorf("%d voters", got)
	}
}

func TestAPromotedMachineVotesAlthoughAllLogsAreTaken(t *testing.T) {
	const server = MaxLogs + 2
	ss := seats(server+1, func(i int, s *seat) { s.Member = i < MaxLogs })
	ss[server].Seat = fsm.NodePromote
	if voters := play(t, ss); voters != 5 || !ss[server].Voter || ss[MaxLogs].Member {
		t.Errorf("%d voters: %+v", voters, ss)
	}
}
