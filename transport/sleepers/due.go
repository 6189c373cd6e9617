package sleepers

import (
	"cmp"
	"slices"
	"time"

	"lanjobs/task"
)

// This file chooses the members with which the Messenger exchanges counts.

func (t *Table) isAsking() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.self.asking
}

func (t *Table) hasAskedTooLong() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.self.asking && t.cfg.Clock.Awake()-t.self.askedAt >= askPatience
}

// moveTo records this node's place in the cluster. The caller holds mu.
func (t *Table) moveTo(now place) {
	isFirstAddress := len(t.place.addrs) == 0 && len(now.addrs) > 0
	if now.hasLeader != t.place.hasLeader {
		t.changed.Notify()
	}
	t.place = now
	if isFirstAddress && t.cfg.Saved.Ways == nil {
		t.assumeWays(now.addrs[0])
	}
}

// maxFirstAsked is how many members a machine asks at a time when it has just woken.
const maxFirstAsked = 3

// guessAfter is how long that machine waits for an answer to its broadcast before it calls several members that have never slept. One of them
// may be in its first sleep, and a busy member answers late.
const guessAfter = time.Second

// firstToAsk returns whom a machine asks that has just woken. Members that answer its broadcast are certainly awake. Without them it
// guesses, among those that have heard of its sleep. The caller holds mu.
func (t *Table) firstToAsk(members, sleepy []task.NodeID) []task.NodeID {
	callers := where(members, func(id task.NodeID) bool { return t.member(id).called })
	if len(callers) > 0 || t.cfg.Clock.Awake()-t.self.askedAt < askEvery {
		return callers[:min(len(callers), maxFirstAsked)]
	}
	witnesses := where(members, func(id task.NodeID) bool {
		mayKnow := !t.self.holds || slices.Contains(t.self.witnesses, id) // a restarted node has lost the list
		return mayKnow && !t.member(id).asleep()
	})
	alwaysOn := where(witnesses, func(id task.NodeID) bool { return t.member(id).count == 0 && !slices.Contains(sleepy, id) })
	if len(alwaysOn) > 1 && t.cfg.Clock.Awake()-t.self.askedAt < guessAfter {
		return nil
	}
	if len(alwaysOn) > 0 || len(witnesses) == 0 {
		return alwaysOn[:min(len(alwaysOn), maxFirstAsked)]
	}
	return []task.NodeID{slices.MinFunc(witnesses, t.fewestSleepsFirst)}
}

// fewestSleepsFirst orders members by how often they have slept. The caller holds mu.
func (t *Table) fewestSleepsFirst(a, b task.NodeID) int {
	return cmp.Compare(t.member(a).count, t.member(b).count)
}

// where returns a new slice with the matching members.
func where(ids []task.NodeID, match func(task.NodeID) bool) []task.NodeID {
	return slices.DeleteFunc(slices.Clone(ids), func(id task.NodeID) bool { return !match(id) })
}

func setOf(ids []task.NodeID) map[task.NodeID]bool {
	set := make(map[task.NodeID]bool, len(ids))
	for _, id := range ids {
		set[id] = true
	}
	return set
}

// followGossip records whom gossip has lost and found. A lost member may have gone to sleep, and a sleeper that is found may have
// woken, which a contact would know. A new or found member may have missed announcements, which its contacts tell it.
// The caller holds mu.
func (t *Table) followGossip(members, answering, contacts []task.NodeID) {
	now, answers := t.cfg.Clock.Awake(), setOf(answering)
	informants := where(contacts, func(id task.NodeID) bool { return answers[id] && !t.member(id).asleep() })
	for _, id := range members {
		m, isContact := t.member(id), slices.Contains(contacts, id)
		if !m.isMet && isContact && t.self.count > 0 {
			m.contact.askNow(now)
		}
		m.isMet = true
		isFound := answers[id] && m.contact.lost
		isLost := !answers[id] && !m.contact.lost
		switch {
		case isFound:
			m.contact.find()
			m.isBack = m.asleep()
			if !m.asleep() {
				m.expectedBy = nil
			}
			mayLackNews := isContact && len(t.counts()) > 0
			if m.called || mayLackNews {
				m.contact.askNow(now)
			}
		case isLost:
			m.contact.lose(now)
			m.isBack = false
		}
		isFoundAsleep := isFound && m.asleep()
		isLostAwake := isLost && !m.asleep()
		t.wonders = t.wonders || isFoundAsleep || isLostAwake
	}
	if t.wonders && len(informants) > 0 { // a node that has just started has none yet
		t.wonders = false
		t.member(slices.MinFunc(informants, t.fewestSleepsFirst)).contact.askNow(now)
	}
}

// due returns the members with which to exchange counts now. The caller holds mu.
func (t *Table) due(members []task.NodeID) []task.NodeID {
	turn, hasNetwork := t.turn(), len(t.place.addrs) > 0
	return where(members, func(id task.NodeID) bool {
		m := t.member(id)
		isAsked := !m.asleep() && m.contact.isDue(t.cfg.Clock.Awake())
		return isAsked || hasNetwork && m.isDue(t.cfg.Clock.Boot(), turn)
	})
}

// begin marks members as being asked, and returns those that were not already. The caller holds mu.
func (t *Table) begin(ids []task.NodeID) (begun []task.NodeID) {
	for _, id := range ids {
		m := t.member(id)
		if !m.contact.busy {
			m.contact.busy, m.contact.wanted = true, false
			m.tries.last, m.tries.isUrged = t.cfg.Clock.Boot(), false
			begun = append(begun, id)
		}
	}
	return begun
}
