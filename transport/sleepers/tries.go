package sleepers

import (
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// This file decides when the Messenger dials a member that is absent.

const (
	// seekEvery is the pause between two tries to reach a member that is not known to be able to call.
	seekEvery = 30 * time.Second
	// seekAfter is the time before the first of them, in which other members can say that they expect its call.
	seekAfter = 3 * time.Second

	// lastResort is the pause between two tries to reach any sleeper. With the longest wait for a turn, it stays below 15 minutes.
	lastResort = 14*time.Minute + 20*time.Second
	// The members that are awake take turns at the last resort, until one gets an answer and tells the others. A try that gets none
	// postpones nothing, because a firewall may stop only that member.
	turnTime = 5 * time.Second
	lastTurn = 5
)

// tries says when an absent member was dialled. Its times are by Clock.Boot, because other members are told how long ago they were.
type tries struct {
	last    task.Boot // when this node has last dialled the member
	heard   task.Boot // when any member has last heard from it that it sleeps
	isUrged bool      // it is dialled at once

	isSought bool // it may be unable to call, so it is dialled every seekEvery
	soughtAt task.Boot
}

// isDue reports whether a sleeper, or a member that is sought, should be dialled now. turn is this node's place among the awake members.
func (m *member) isDue(now task.Boot, turn int) bool {
	r := m.tries
	if r.isSought && now.Sub(r.soughtAt) >= seekAfter && now.Sub(r.last) >= seekEvery {
		return true
	}
	isLastResort := now.Sub(r.last) >= lastResort && now.Sub(r.heard) >= lastResort+time.Duration(min(turn, lastTurn))*turnTime
	return m.asleep() && (r.isUrged || isLastResort)
}

// mustSeek reports whether this node may not wait for the call of an absent member. If a network is cut in two, each side takes the other
// for vanished, and the side without a leader calls. The caller holds mu.
func (t *Table) mustSeek(m *member) bool {
	if m.asleep() {
		return m.isBack || !t.isExpected(m) // if it is back, the call should have come
	}
	willCall := t.place.hasLeader && t.isExpected(m) && !m.isConnected // if it is awake, the call should have come
	return m.contact.vanished && !willCall
}

// noteConnected records which members keep a connection to this node alive. The caller holds mu.
func (t *Table) noteConnected(connected []task.NodeID) {
	isConnected := setOf(connected)
	for id, m := range t.members {
		m.isConnected = isConnected[id]
	}
}

// reviewSought updates whom this node seeks. informed are the members that may expect their calls. The caller holds mu.
func (t *Table) reviewSought(informed []task.NodeID) {
	informed = where(informed, func(id task.NodeID) bool { return id != t.cfg.Self && t.member(id).isPresent() })
	for _, m := range t.members {
		wasSought := m.tries.isSought
		m.tries.isSought = t.mustSeek(m)
		if wasSought || !m.tries.isSought {
			continue
		}
		m.tries.soughtAt = t.cfg.Clock.Boot()
		asked := informed
		if !m.asleep() && len(informed) > 1 { // a whole classroom may ask at once, and a needless dial wakes nobody
			asked = []task.NodeID{informed[async.Dice(t.cfg.Clock).IntN(len(informed))]}
		}
		for _, id := range asked {
			t.member(id).contact.askNow(t.cfg.Clock.Awake())
		}
	}
}

// Seeks reports whether this node dials an absent member twice a minute, because it does not know that the member can call.
func (t *Table) Seeks(id task.NodeID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	m := t.members[id]
	return m != nil && m.tries.isSought
}

// turn returns how many of the members that are present try a sleeper before this node does. The caller holds mu.
func (t *Table) turn() (before int) {
	for id, m := range t.members {
		if id < t.cfg.Self && m.isPresent() {
			before++
		}
	}
	return before
}

// askPresent makes the Messenger exchange counts with all members that are present. The caller holds mu.
func (t *Table) askPresent() {
	for _, m := range t.members {
		if m.isPresent() {
			m.contact.askNow(t.cfg.Clock.Awake())
		}
	}
	async.Wake(t.work)
}

// silences returns how long ago each sleeper was last heard. The caller holds mu.
func (t *Table) silences() map[task.NodeID]task.Millis {
	ago := map[task.NodeID]task.Millis{}
	for id, m := range t.members {
		if m.asleep() {
			ago[id] = task.MillisOf(t.cfg.Clock.Boot().Sub(m.tries.heard))
		}
	}
	return ago
}

// standing is how a member counts for this node at one moment.
type standing struct{ asleep, vanished bool }

func (m *member) standing() standing {
	return standing{asleep: m.asleep(), vanished: m.contact.vanished}
}

func (t *Table) standingOf(id task.NodeID) standing {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.member(id).standing()
}

// noteAnswer records that a member has answered a try. The answer of a sleeper is news for all members, unless it comes twice a minute.
func (t *Table) noteAnswer(id task.NodeID, before standing) (now standing) {
	t.mu.Lock()
	defer t.mu.Unlock()
	m := t.member(id)
	m.contact.answered(t.cfg.Clock.Awake())
	t.changed.Notify()
	staysSought := m.tries.isSought && t.mustSeek(m)
	if before.asleep && !staysSought {
		t.askPresent()
	}
	return m.standing()
}
