package alerts

import (
	"slices"
	"sync"
	"time"

	"lanjobs/task"
)

// Tally counts recent attempts, elections and lease renewals for the alert rules. Every member counts the same events, so a new leader also
// has the numbers from before its election. The zero value is ready to use.
type Tally struct {
	mu      sync.Mutex
	minutes [attemptMinutes]minute // ring buffer with the counts of each minute
	newest  int64                  // wall time of the last event
	leader  task.NodeID
	left    int64  // wall time at which the leader announced a sleep, drain or removal
	losses  []loss // the most recent unplanned changes of leader
}

const (
	attemptMinutes = 15
	renewalMinutes = 5
	maxNames       = 100 // job names counted separately per minute; further names share one count
	maxLosses      = 10
	// An election counts as planned if the old leader slept, restarted or was drained within plannedWithin of it.
	plannedWithin = 2 * task.Minute
)

// Recent holds the counts of recent attempts, lease renewals and lost leaders.
type Recent struct {
	attempts    map[string]attempts // attempt counts by job name
	renewals    map[task.NodeID]renewals
	leadersLost []task.NodeID // the old leaders of the unplanned changes in the last hour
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

// renewals counts a machine's lease renewals in total, those slower than 250 ms, and those slower than 500 ms.
type renewals struct{ all, sluggish, slow int }

// loss records an unplanned change of leader.
type loss struct {
	leader task.NodeID
	at     int64
}

// now returns the counters for the minute of the latest event.
func (t *Tally) now() *minute {
	number := max(t.newest, 0) / int64(task.Minute)
	m := &t.minutes[number%attemptMinutes]
	if m.number != number || m.attempts == nil {
		*m = minute{number, newRecent()}
	}
	return m
}

// Add counts the events of one ledger entry.
func (t *Tally) Add(events []task.Event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range events {
		e := &events[i]
		t.newest = e.Wall
		near := func(at int64) bool { return e.Wall-at < int64(plannedWithin) }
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
	if e.End == task.EndUnstarted {
		return
	}
	name, n := e.JobName, int(max(e.LastFence, e.Fence)-e.Fence)+1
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

// Renewed counts a lease renewal and its duration. It is called only on the leader.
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

// Until returns the counts of attempts, lease renewals and lost leaders for the period that ends at the given time.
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
			out.leadersLost = append(out.leadersLost, l.leader)
		}
	}
	return out
}
