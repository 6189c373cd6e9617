package alerts

import (
	"slices"
	"sync"
	"time"

	"lanjobs/task"
)

// Tally counts what the ledger does not remember: recent attempts, elections and renewals. Every member feeds it the same events, so a new
// leader knows the minutes before its election. The zero value is ready to use.
type Tally struct {
	mu      sync.Mutex
	minutes [attemptMinutes]minute // a ring
	newest  int64                  // wall time of the last event
	leader  task.NodeID
	left    int64  // wall time at which the leader announced that it goes
	losses  []loss // the last maxLosses
}

const (
	attemptMinutes = 15
	renewalMinutes = 5
	maxNames       = 100 // of jobs in a minute; the others count together
	maxLosses      = 10
	// excusedWithin is how close to an election the old leader must sleep, restart or be drained for the election to count as planned.
	excusedWithin = 2 * task.Minute
)

// Recent is what has happened lately.
type Recent struct {
	attempts    map[string]attempts // by name of the job
	renewals    map[task.NodeID]renewals
	leadersLost int // within an hour
}

func newRecent() Recent {
	return Recent{attempts: map[string]attempts{}, renewals: map[task.NodeID]renewals{}}
}

type minute struct {
	number int64
	Recent
}

type attempts struct{ all, failed, repeated int }

func (a *attempts) add(b attempts) {
	*a = attempts{a.all + b.all, a.failed + b.failed, a.repeated + b.repeated}
}

// renewals counts all, those over 250 ms, and those over 500 ms.
type renewals struct{ all, sluggish, slow int }

// loss is an election that nobody had planned.
type loss struct {
	leader task.NodeID
	at     int64
}

// now returns the minute of the last event.
func (t *Tally) now() *minute {
	number := max(t.newest, 0) / int64(task.Minute)
	m := &t.minutes[number%attemptMinutes]
	if m.number != number || m.attempts == nil {
		*m = minute{number, newRecent()}
	}
	return m
}

// Add counts the events of an entry.
func (t *Tally) Add(events []task.Event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range events {
		e := &events[i]
		t.newest = e.Wall
		near := func(at int64) bool { return e.Wall-at < int64(excusedWithin) }
		switch e.Kind {
		case task.EventLeaseRelease, task.EventLeaseExpire:
			t.now().ended(e)
		case task.EventLeaderElected:
			if t.leader != "" && !near(t.left) {
				t.losses = append(t.losses[max(len(t.losses)+1-maxLosses, 0):], loss{t.leader, e.Wall})
			}
			t.leader, t.left = e.Node, 0
		case task.EventNodeSleep, task.EventNodeDrain, task.EventNodeRole, task.EventNodeLeave, task.EventNodeRemove:
			if e.Node == t.leader {
				t.left = e.Wall
			}
			fallthrough
		case task.EventNodeRegister:
			t.losses = slices.DeleteFunc(t.losses, func(l loss) bool { return l.leader == e.Node && near(l.at) })
		}
	}
}

func (m *minute) ended(e *task.Event) {
	name, n := e.JobName, int(max(e.LastToken, e.Token)-e.Token)+1
	if _, known := m.attempts[name]; !known && len(m.attempts) >= maxNames {
		name = ""
	}
	a := m.attempts[name]
	a.all += n
	switch e.End {
	case task.EndExited, task.EndSignal, task.EndStartFailed, task.EndTimeout, task.EndStalled, task.EndOutOfMemory:
		if e.To != task.ShardSucceeded.String() {
			a.failed += n
		}
		fallthrough
	case task.EndLeaseLost, task.EndLeaseExpired, task.EndNotConfirmed:
		if e.To == task.ShardPending.String() {
			a.repeated += n
		}
	}
	m.attempts[name] = a
}

// Renewed counts a renewal. Only the leader hears how long it took.
func (t *Tally) Renewed(id task.NodeID, took time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.now().renewals[id]
	r.all++
	if took > 250*time.Millisecond {
		r.sluggish++
	}
	if took > 500*time.Millisecond {
		r.slow++
	}
	t.now().renewals[id] = r
}

// Until returns what has happened in the minutes before a time of the cluster's wall clock.
func (t *Tally) Until(wall time.Time) Recent {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := newRecent()
	for _, m := range t.minutes {
		age := wall.Unix()/60 - m.number
		if age < 0 || age >= attemptMinutes {
			continue
		}
		for name, a := range m.attempts {
			a.add(out.attempts[name])
			out.attempts[name] = a
		}
		for id, r := range m.renewals {
			if sum := out.renewals[id]; age < renewalMinutes {
				out.renewals[id] = renewals{sum.all + r.all, sum.sluggish + r.sluggish, sum.slow + r.slow}
			}
		}
	}
	for _, l := range t.losses {
		if wall.Sub(time.UnixMilli(l.at)).Abs() < time.Hour {
			out.leadersLost++
		}
	}
	return out
}
