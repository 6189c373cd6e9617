package alerts

import (
	"cmp"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/policy/roster"
)

// This file implements machines_lost, and "a classroom is one message" (docs/internals/laws.md).

const lostRule = "machines_lost"

const (
	lostWithin = 5 * task.Minute  // several machines must go within this time
	waveGap    = 10 * task.Minute // a machine that goes within this time of another one belongs to the same wave
	settleTime = 15 * task.Minute // how long the effects of a wave last, and how long a classroom may take to start
)

// isClassroom reports whether a cluster has so many machines that people switch them off and on together.
func isClassroom(s *fsm.State) bool { return len(s.Nodes.Members()) > roster.Few }

// isStarting reports whether several machines have just been switched on, so that others may follow.
func isStarting(s *fsm.State, uptime task.Millis) bool {
	return count(s.Nodes.Members(), func(n *fsm.Node) bool { return n.Online && uptime-n.Care.Registered < settleTime }) >= 2
}

func count(machines []*fsm.Node, test func(*fsm.Node) bool) (n int) {
	for _, m := range machines {
		if test(m) {
			n++
		}
	}
	return n
}

// wave is some machines that went offline one after another, the earliest first.
type wave []*fsm.Node

func (w wave) end() task.Millis { return w[len(w)-1].Care.Changed }

// hasAtOnce reports whether a number of its machines went within lostWithin.
func (w wave) hasAtOnce(machines int) bool {
	for i := machines - 1; i < len(w); i++ {
		if w[i].Care.Changed-w[i+1-machines].Care.Changed <= lostWithin {
			return true
		}
	}
	return false
}

func (w wave) text() string {
	names := task.Map(slices.DeleteFunc(slices.Clone(w), func(n *fsm.Node) bool { return !missing(n) }), (*fsm.Node).Name)
	slices.Sort(names)
	switch {
	case len(names) < len(w):
		return roster.Names(names) + " stopped answering, together with machines that are often off"
	case w.end()-w[0].Care.Changed > lostWithin:
		return roster.Names(names) + " stopped answering, one after another"
	}
	return roster.Names(names) + " stopped answering within 5 minutes"
}

// waves returns the waves in which several machines went at once. In a classroom, machines that are often off count too: the few others
// that go with them would each get a message. Elsewhere, a machine that has announced its stop is not lost.
func (l *scan) waves(leftOut func(*fsm.Node) bool) (waves []wave) {
	inClassroom := isClassroom(l.State)
	off := slices.DeleteFunc(slices.Clone(l.members), func(n *fsm.Node) bool {
		isOffWithClassroom := inClassroom && !n.Online && !n.Asleep()
		isLost := missing(n) && !n.Stopped()
		return leftOut(n) || !isLost && !isOffWithClassroom
	})
	slices.SortStableFunc(off, func(a, b *fsm.Node) int { return cmp.Compare(a.Care.Changed, b.Care.Changed) })
	for _, n := range off {
		last := len(waves) - 1
		if last >= 0 && n.Care.Changed-waves[last].end() <= waveGap {
			waves[last] = append(waves[last], n)
		} else {
			waves = append(waves, wave{n})
		}
	}
	several := min(3, max(2, (count(l.members, expected)+1)/2))
	return slices.DeleteFunc(waves, func(w wave) bool { return !w.hasAtOnce(several) })
}

// machinesLost reports the wave with the most machines that should be online. While a classroom starts, it waits for those that are still off.
func machinesLost(l *scan) {
	open := l.State.Alerts.Find(lostRule, "")
	starting := isStarting(l.State, l.Uptime)
	for _, n := range l.members {
		wasOffBefore := open != nil || !l.Nodes[n.Info.ID].Heard
		if starting && wasOffBefore && missing(n) {
			l.lost[n.Info.ID] = true
		}
	}
	var largest wave
	for _, w := range l.waves(func(n *fsm.Node) bool { return open == nil && l.lost[n.Info.ID] }) {
		if count(w, missing) > count(largest, missing) {
			largest = w
		}
	}
	for _, n := range largest {
		l.lost[n.Info.ID] = true
	}
	switch {
	case largest != nil:
		l.report("", largest.text(), "Check their power and the network between them, then: lanjobs status")
	case open != nil && len(l.lost) > 0:
		l.keep(open)
	}
}

// isClassroomSwitched reports whether a classroom has just been switched off or on, which ends many leases.
func (l *scan) isClassroomSwitched() bool {
	if !isClassroom(l.State) {
		return false
	}
	isRecent := func(w wave) bool { return l.Uptime-w.end() < settleTime }
	return isStarting(l.State, l.Uptime) || slices.ContainsFunc(l.waves(func(*fsm.Node) bool { return false }), isRecent)
}

// wasSwitchedOff reports whether a machine is off, or belongs to a classroom and has started within the last hour.
func (l *scan) wasSwitchedOff(id task.NodeID) bool {
	n := l.State.Nodes.Get(id)
	if n == nil || !n.Online {
		return true
	}
	return isClassroom(l.State) && l.Uptime-n.Care.Registered < task.Hour
}

// knowsOfClassroom reports whether an alert says that machines of a classroom are lost, and a channel has got that message.
func knowsOfClassroom(s *fsm.State, al *fsm.Alert, channel string) bool {
	if al == nil || al.Rule != lostRule || !al.Open() || !isClassroom(s) {
		return false
	}
	wasTold := slices.ContainsFunc(al.Told, func(t fsm.Told) bool { return t.Channel == channel })
	isQueued := slices.ContainsFunc(s.Alerts.Sending, func(m *fsm.Message) bool { return m.Channel == channel && slices.Contains(m.Alerts, al.ID) })
	return wasTold && !isQueued
}

// needsNoReminder reports whether an alert only says again that a classroom is off, as over a weekend.
func needsNoReminder(s *fsm.State, al *fsm.Alert, channel string, uptime task.Millis) bool {
	if !knowsOfClassroom(s, al, channel) {
		return false
	}
	off := count(s.Nodes.Members(), func(n *fsm.Node) bool { return !n.Online })
	return off >= roster.Few || isStarting(s, uptime)
}

// sameEvening is how long after the first machines of a classroom its voters may go, and still belong to the same message.
const sameEvening = 30 * time.Minute

// classroomExplainsOutage reports whether a channel needs no message that there is no leader: the voters went with their classroom, or they may be
// about to start with it. silence is the time without a leader.
func classroomExplainsOutage(s *fsm.State, channel string, silence time.Duration, wall time.Time) bool {
	lost := s.Alerts.Find(lostRule, "")
	if !knowsOfClassroom(s, lost, channel) {
		return false
	}
	wentWithClassroom := wall.Add(-silence).Sub(lost.Since.Time()) < sameEvening
	return wentWithClassroom || silence < settleTime.Duration()
}
