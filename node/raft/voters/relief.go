package voters

import (
	"cmp"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file decides whether another voter should relieve the leader, so that the fastest machine is free for tasks.

const (
	clearlyFaster = 1.5 // how many times as fast as every other voter the leader must be
	// A successor has a whole core, at least a quarter as fast as the leader's, because one goroutine applies the log.
	leastMilliCPU = 1000
	slowestCore   = 4
	leastMemoryMB = 3 * fsm.Bound >> 20 // for a full ledger and its backup
	presenceSlack = 0.02
	leastRate     = 30 << 20 // bytes a second; more than Fast Ethernet and most Wi-Fi
	// A ping or a write of the log that is quicker than this delays no commit noticeably.
	quickPing  = 3 * time.Millisecond
	quickWrite = 5 * time.Millisecond
)

// fitness has what the ledger knows about a machine as a leader and as a worker.
type fitness struct {
	Speed    float64 // of all its slots; 0 if it is not known
	Core     float64 // the speed of one core
	MilliCPU int
	MemoryMB int
	Rate     int64 // bytes a second to the leader; 0 if it is not known
	Unsteady bool  // it is a laptop, is unstable, has rules for yielding, or is meant to sleep
}

func fitnessOf(s *fsm.State, n *fsm.Node, leader task.NodeID) fitness {
	id := n.Info.ID
	givesWay := n.Yields() || !n.Yield.Order.Rules.Empty() || n.Wake.Allowed
	troubled := !n.Online || n.Care.Unstable
	return fitness{Speed: s.Speeds.Speed(id, n.Info.Slots, s.Uptime), Core: s.Speeds.Core(id), MilliCPU: s.Speeds.Probe(id).MilliCPU,
		MemoryMB: n.Info.MemoryMB, Rate: s.Speeds.Rate(leader, id, s.Uptime), Unsteady: n.Laptop() || givesWay || troubled}
}

// relief returns the voter that should lead instead of this machine, or "". Of several it takes the slowest, whose slots are missed least.
// So the new leader is never the fastest voter, and keeps the lead.
func relief(seats []seat) task.NodeID {
	self := slices.IndexFunc(seats, func(s seat) bool { return s.Self })
	if self < 0 {
		return ""
	}
	leader := seats[self]
	others, silent := otherVoters(sortedSeats(seats), leader.ID)
	isRival := func(s seat) bool { return s.Speed == 0 || leader.Speed < clearlyFaster*s.Speed }
	fit := where(others, func(s seat) bool { return s.asDependableAs(leader) && s.keepsUpWith(leader) })
	if len(fit) == 0 || len(silent) > 0 || slices.ContainsFunc(others, isRival) {
		return ""
	}
	next := slices.MinFunc(fit, func(a, b seat) int { return cmp.Compare(a.Speed, b.Speed) }).ID
	after := task.Map(seats, func(s seat) seat { s.Self = s.ID == next; return s })
	if nextSeat(after).Act != seatNone { // the leader may owe its vote to leading
		return ""
	}
	return next
}

// asDependableAs reports whether a machine is as likely to stay as the leader. A user who has promoted only the leader trusts it more.
func (s seat) asDependableAs(leader seat) bool {
	mayLeave := s.Unsteady || s.Draining || s.Asleep || s.WasFrozen || s.Travels
	trusted := leader.Seat != fsm.NodePromote || s.Seat == fsm.NodePromote
	present := !s.JustReturned && s.Presence >= leader.Presence-presenceSlack
	return !mayLeave && trusted && present
}

// keepsUpWith reports whether a machine's link, disk, CPU and memory would let it lead about as well as the leader.
func (s seat) keepsUpWith(leader seat) bool {
	link := s.DialsAll && !s.WasSlow && s.Ping <= quickPing
	disk := s.Write <= max(quickWrite, 2*leader.Write)
	cpu := s.MilliCPU >= leastMilliCPU && s.Core*slowestCore >= leader.Core
	computes := cpu && s.MemoryMB >= min(leastMemoryMB, leader.MemoryMB)
	return link && disk && computes
}

// showsSlowness reports whether a machine that answers lags, or has a slow link.
func (s seat) showsSlowness() bool {
	lags := s.Reached && s.Lags && !s.JustReturned
	hasSlowLink := s.Rate > 0 && s.Rate < leastRate
	return lags || hasSlowLink
}
