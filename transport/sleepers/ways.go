package sleepers

import (
	"net/netip"
	"slices"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// This file knows which members can call this node when they return.

// Way is the proof that a member can dial this node, because it has done so. The zero value is no proof.
type Way struct {
	At    netip.AddrPort       `json:"at"`              // the address of this node that the member has dialled
	Count transport.SleepCount `json:"count,omitempty"` // this node's own count, while the member does not take it for asleep
}

// noteDial records that a member has dialled this node directly. The caller holds mu.
func (t *Table) noteDial(from task.NodeID, at netip.AddrPort) {
	m := t.member(from)
	way := Way{At: at, Count: t.self.count}
	// A member that reaches two addresses of this node would otherwise cause a write at each dial.
	isAsGood := m.way.Count == way.Count && slices.Contains(t.place.addrs, m.way.At)
	if m.way != way && !isAsGood {
		m.way = way
		async.Wake(t.unsaved)
	}
}

// Unreached records that a member has tried to dial this node, and has failed. If it could do that before, this machine probably has a new
// firewall, which stops the other members too.
func (t *Table) Unreached(by task.NodeID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	m := t.members[by]
	if m != nil && slices.Contains(t.place.addrs, m.way.At) {
		t.forgetWays()
	}
}

// forgetWays drops all ways. The caller holds mu.
func (t *Table) forgetWays() {
	for _, m := range t.members {
		m.way = Way{}
	}
	async.Wake(t.unsaved)
	async.Wake(t.work)
}

// assumeWays gives a way to each sleeper that a version without ways has saved. That version saved sleepers only if the port was open,
// and its sleepers cannot call back, so they would be dialled all night. The caller holds mu.
func (t *Table) assumeWays(at netip.AddrPort) {
	for id, count := range t.cfg.Saved.Counts {
		m := t.members[id]
		if m != nil && count.Asleep() {
			t.noteDial(id, at)
		}
	}
}

// ways returns the members that have dialled this node. The caller holds mu.
func (t *Table) ways() map[task.NodeID]Way {
	ways := map[task.NodeID]Way{}
	for id, m := range t.members {
		if m.way.At.IsValid() {
			ways[id] = m.way
		}
	}
	return ways
}

// willCall reports whether an absent member will dial this node when it returns. One that has heard of this node's sleep, and not of its
// waking, would wait too. The caller holds mu.
func (t *Table) willCall(m *member) bool {
	hasWay := slices.Contains(t.place.addrs, m.way.At)
	return hasWay && m.way.Count == t.self.count
}

// noteKnownCount records a member's own word on what it knows of this node's sleeps. The caller holds mu.
func (t *Table) noteKnownCount(m *member, known transport.SleepCount) {
	hearsOfSleep := t.self.count.Asleep()
	isTold := known == t.self.count || hearsOfSleep
	if isTold && m.way.Count != t.self.count {
		m.way.Count = t.self.count
		async.Wake(t.unsaved)
	}
}

// keepWaysOfAbsent lets the ways of absent members outlast the sleep that this node is about to announce, because they will not hear of it.
// Each machine that sleeps, or is off for weeks, would otherwise be dialled twice a minute. A member that wakes first may hear of the sleep
// from a third one. It then seeks this node. The caller holds mu.
func (t *Table) keepWaysOfAbsent() {
	afterWaking := t.self.count + 2
	for _, m := range t.members {
		if !m.isPresent() && m.way.Count == t.self.count {
			m.way.Count = afterWaking
		}
	}
}

// isExpected reports whether an absent member will dial this node, or a member that can pass the news on. The caller holds mu.
func (t *Table) isExpected(m *member) bool {
	isPresent := func(id task.NodeID) bool {
		witness := t.members[id]
		return witness != nil && witness.isPresent()
	}
	return t.willCall(m) || slices.ContainsFunc(m.expectedBy, isPresent)
}

// promiseCalls returns the absent members that will dial this node. Whoever gets the list relies on it. The caller holds mu.
func (t *Table) promiseCalls() (expected []task.NodeID) {
	for id, m := range t.members {
		if !m.isPresent() && t.willCall(m) {
			m.isPromised = true
			expected = append(expected, id)
		}
	}
	return expected
}

// takePromises records which absent members will dial another member. The caller holds mu.
func (t *Table) takePromises(from task.NodeID, expected []task.NodeID) {
	isExpected := setOf(expected)
	for id, m := range t.members {
		m.expectedBy = slices.DeleteFunc(m.expectedBy, func(by task.NodeID) bool { return by == from })
		if isExpected[id] {
			m.expectedBy = append(m.expectedBy, from)
		}
	}
}

// withdrawPromises tells the members if this node no longer expects a call that it has promised them. The caller holds mu.
func (t *Table) withdrawPromises() {
	for _, m := range t.members {
		isBroken := m.isPromised && !m.isPresent() && !t.willCall(m)
		if isBroken {
			t.askPresent()
		}
		if isBroken || m.isPresent() {
			m.isPromised = false
		}
	}
}
