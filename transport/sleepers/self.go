package sleepers

import (
	"maps"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// This file follows this machine's own sleeps.

// self is the state of this machine.
type self struct {
	count     transport.SleepCount
	fellAt    task.Boot     // when it has announced its sleep
	announces bool          // it is still telling the members
	witnesses []task.NodeID // the members that may know of that sleep
	asking    bool          // it has woken, and has not yet learnt who sleeps
	holds     bool          // while asking, it sends only to the members that have called
	askedAt   time.Duration // when it has begun to ask (Clock.Awake)
}

// briefWaking is a part of a dark wake in which the gate is open. The next sleep comes without warning, and closes the gate again.
type briefWaking struct {
	begun bool
	slept time.Duration // task.TotalSleep at its beginning
}

// askAll makes the Messenger exchange counts with all members that are not asleep. The caller holds mu.
func (t *Table) askAll() {
	now := t.cfg.Clock.Awake()
	for _, m := range t.members {
		m.contact.askNow(now)
	}
	async.Wake(t.work)
}

// endAsking opens the gate after this machine's sleep. The caller holds mu.
func (t *Table) endAsking() {
	t.self = self{count: t.self.count}
	for _, m := range t.members {
		m.called = m.called && m.count.Asleep()
	}
	t.askAll()
}

// fallAsleep closes the gate, and returns the members that should be told.
func (t *Table) fallAsleep() (awake []task.NodeID) {
	members := t.cfg.Members()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.self.count.Asleep() {
		return nil
	}
	for _, id := range members {
		if id != t.cfg.Self && t.obstacle(id, ordinary) == nil {
			awake = append(awake, id)
		}
	}
	t.brief = briefWaking{}
	t.keepWaysOfAbsent()
	// The witnesses of the previous sleep may not know yet that it has ended.
	t.self = self{count: t.self.count + 1, fellAt: t.cfg.Clock.Boot(), announces: true, witnesses: t.self.witnesses}
	async.Wake(t.unsaved)
	return awake
}

// endAnnouncing records that the members have been told of this machine's sleep.
func (t *Table) endAnnouncing() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.self.announces = false
}

// wake records that this machine is awake again, whether it has announced its sleep or not.
func (t *Table) wake() { t.open(briefWaking{}) }

// wakeBriefly records that this machine is awake for the rest of a dark wake.
func (t *Table) wakeBriefly() { t.open(briefWaking{begun: true, slept: task.TotalSleep(t.cfg.Clock)}) }

// wasCutShort reports whether the machine has slept since wakeBriefly.
func (t *Table) wasCutShort() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.isCutShort()
}

func (t *Table) isCutShort() bool {
	return t.brief.begun && task.TotalSleep(t.cfg.Clock)-t.brief.slept >= time.Second
}

func (t *Table) open(brief briefWaking) {
	t.mu.Lock()
	if t.isCutShort() { // it has missed announcements as in any other sleep
		t.self.count++
		t.self.witnesses = slices.Collect(maps.Keys(t.members))
	}
	t.brief = brief
	wasAsleep := t.self.count.Asleep()
	if wasAsleep {
		hasWitnesses := len(t.self.witnesses) > 0
		t.self = self{count: t.self.count + 1, witnesses: t.self.witnesses, asking: hasWitnesses, holds: hasWitnesses, askedAt: t.cfg.Clock.Awake()}
		async.Wake(t.unsaved)
	}
	for _, m := range t.members {
		m.called = m.called && m.count.Asleep()
		m.contact = contact{busy: m.contact.busy}
	}
	t.askAll()
	t.mu.Unlock()

	t.changed.Notify()
	if wasAsleep {
		t.cfg.Reopened()
	}
}

// stopWaiting ends the asking after a sleep although nobody has answered. A member that this node takes for asleep may be awake, and take
// this node for asleep. So it relies on no earlier promise, and dials the sleepers at once.
func (t *Table) stopWaiting() {
	t.mu.Lock()
	if !t.self.asking {
		t.mu.Unlock()
		return
	}
	for _, m := range t.members {
		if m.asleep() {
			m.expectedBy = nil
			m.tries.isUrged = true
		}
	}
	t.endAsking()
	t.mu.Unlock()

	t.cfg.Log.Debug("no member has said who sleeps; calling all of them")
	t.changed.Notify()
	t.cfg.Reopened()
}
