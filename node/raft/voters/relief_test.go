package voters

import (
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// unequal returns three dependable voters. The leader a is the fastest, and c the slowest.
func unequal() []seat {
	return seats(3, func(i int, s *seat) {
		s.Voter, s.Presence = true, 0.9
		s.DialsAll = true
		s.fitness = fitness{Speed: []float64{6, 4, 1}[i], Core: 100, MilliCPU: 4000, MemoryMB: 8000}
	})
}

func TestReliefIsTheSlowestDependableVoter(t *testing.T) {
	for want, stories := range map[task.NodeID]map[string]func(a, c *seat){
		"c": {
			"all is well":         func(_, _ *seat) {},
			"both disks are slow": func(a, c *seat) { a.Write, c.Write = time.Second/50, time.Second/40 },
			"both are promoted":   func(a, c *seat) { a.Seat, c.Seat = fsm.NodePromote, fsm.NodePromote },
		},
		"b": {
			"unsteady":      func(_, c *seat) { c.Unsteady = true },
			"drained":       func(_, c *seat) { c.Draining = true },
			"just back":     func(_, c *seat) { c.JustReturned = true },
			"often away":    func(_, c *seat) { c.Presence = 0.8 },
			"far away":      func(_, c *seat) { c.Ping = time.Second / 100 },
			"cut off":       func(_, c *seat) { c.DialsAll = false },
			"slow disk":     func(_, c *seat) { c.Write = time.Second / 50 },
			"slow core":     func(_, c *seat) { c.Core = 20 },
			"half a core":   func(_, c *seat) { c.MilliCPU = 500 },
			"little memory": func(_, c *seat) { c.MemoryMB = 1000 },
		},
		"": {
			"not clearly faster": func(a, _ *seat) { a.Speed = 5.9 },
			"unknown speed":      func(_, c *seat) { c.Speed = 0 },
			"a silent voter":     func(_, c *seat) { c.Reached = false },
			"a promoted leader":  func(a, _ *seat) { a.Seat = fsm.NodePromote },
			"after the transfer": func(a, c *seat) { a.Self, c.Self = false, true },
		},
	} {
		for story, change := range stories {
			ss := unequal()
			change(&ss[0], &ss[2])
			if got := relief(ss); got != want {
				t.Errorf("%s: got %q, want %q", story, got, want)
			}
		}
	}
}

func TestReliefCostsNoVote(t *testing.T) {
	ss := append(unequal(), seat{ID: "d", Member: true, Eligible: true, Reached: true, CaughtUp: true, Presence: 0.9})
	ss[0].Presence = 0.3
	if got := relief(ss); got != "" {
		t.Errorf("%s would lead, and give the vote of a to d", got)
	}
}
