package voters

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestLeadGoesOnlyToADependableHub(t *testing.T) {
	for want, stories := range map[task.NodeID]map[string]func(leader, cutOff, hub *seat){
		"c": {
			"all are alike":       func(_, _, _ *seat) {},
			"both are laptops":    func(a, _, c *seat) { a.Laptop, a.Unsteady, c.Laptop, c.Unsteady = true, true, true, true },
			"both are promoted":   func(a, _, c *seat) { a.Seat, c.Seat = fsm.NodePromote, fsm.NodePromote },
			"the hub is younger":  func(_, _, c *seat) { c.Presence = 0.7 },
			"the hub has started": func(_, _, c *seat) { c.JustReturned = true },
		},
		"": {
			"the cut is new":           func(_, b, _ *seat) { b.BlockedMs = 20 * task.Second },
			"the voter is off":         func(_, b, _ *seat) { b.Reached = false },
			"the hub's links flap":     func(_, _, c *seat) { c.DialsAllMs = 20 * task.Second },
			"the hub is a laptop":      func(a, _, c *seat) { a.Unsteady, c.Laptop, c.Unsteady = true, true, true },
			"the hub yields or sleeps": func(_, _, c *seat) { c.Unsteady = true },
			"the hub is often off":     func(_, _, c *seat) { c.Presence = 0.5 },
			"the hub is drained":       func(_, _, c *seat) { c.Draining = true },
			"the hub was frozen":       func(_, _, c *seat) { c.WasFrozen = true },
			"the hub is demoted":       func(_, _, c *seat) { c.Seat = fsm.NodeDemote },
			"the hub travels":          func(_, _, c *seat) { c.Travels = true },
			"the hub has a firewall":   func(_, _, c *seat) { c.Blocked = true },
			"the hub lags":             func(_, _, c *seat) { c.CaughtUp = false },
			"the leader is promoted":   func(a, _, _ *seat) { a.Seat = fsm.NodePromote },
			"the leader holds --only":  func(a, _, _ *seat) { a.Only = true },
		},
	} {
		for story, change := range stories {
			all := seats(3, func(_ int, s *seat) { s.Voter, s.Presence = true, 0.9 })
			all[1].Blocked, all[1].BlockedMs = true, lastingLink
			all[2].DialsAll, all[2].DialsAllMs = true, lastingLink
			change(&all[0], &all[1], &all[2])
			if got := leadToHub(all).ID; got != want {
				t.Errorf("%s: the lead goes to %q, want %q", story, got, want)
			}
		}
	}
}

func TestTravellerPassesTheLeadHome(t *testing.T) {
	for want, stories := range map[task.NodeID]map[string]func(leader, b, c *seat){
		"b": {
			"all is well":                    func(_, _, _ *seat) {},
			"the traveller is promoted":      func(a, _, _ *seat) { a.Seat = fsm.NodePromote },
			"b has no VPN, and c is drained": func(_, b, c *seat) { b.Blocked, c.Draining = true, true },
		},
		"c": {
			"b travels too":   func(_, b, _ *seat) { b.Travels = true },
			"b is a laptop":   func(_, b, _ *seat) { b.Laptop = true },
			"b has no VPN":    func(_, b, _ *seat) { b.Blocked = true },
			"only c is a hub": func(_, _, c *seat) { c.DialsAll = true },
		},
		"": {
			"the leader is at home":   func(a, _, _ *seat) { a.Travels = false },
			"the leader holds --only": func(a, _, _ *seat) { a.Only = true },
			"all travel":              func(_, b, c *seat) { b.Travels, c.Travels = true, true },
		},
	} {
		for story, change := range stories {
			all := seats(3, func(i int, s *seat) { s.Voter, s.Travels = true, i == 0 })
			change(&all[0], &all[1], &all[2])
			if got := leadHome(all).ID; got != want {
				t.Errorf("%s: the lead goes to %q, want %q", story, got, want)
			}
		}
	}
}
