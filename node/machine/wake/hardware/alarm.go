package hardware

import (
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/power"
)

// alarm sets the system's alarm for a time that may be beyond its reach. The machine then wakes in between.
type alarm struct {
	system power.Alarm
	reach  time.Duration
	clock  task.Clock
	// rings is told when the alarm that was just set will ring.
	rings func(at task.Boot, isSet bool)

	mu     sync.Mutex // protects the fields below, and is held during calls of system.Set
	wanted time.Time
	set    time.Time
	closed bool
}

const (
	// reachMargin keeps an alarm clear of the end of the reach, because the hardware clock counts whole seconds.
	reachMargin = 5 * time.Second
	// shortestHop is the shortest sleep that is worth a waking on the way.
	shortestHop = 10 * time.Minute
)

// want sets the alarm for a time, or none for the zero time.
func (a *alarm) want(at time.Time) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		return nil
	}
	a.wanted = at.Round(0) // drop Go's monotonic reading, which stands still during a sleep
	return a.setNext()
}

// close cancels the alarm permanently. The parts of a stopping node end in any order, so want may still be called.
func (a *alarm) close() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.wanted, a.closed = time.Time{}, true
	return a.setNext()
}

// advance sets the next alarm if one on the way to the wanted time has rung.
func (a *alarm) advance() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.set.Equal(a.wanted) || a.clock.Wall().Before(a.set) {
		return nil
	}
	return a.setNext()
}

func (a *alarm) setNext() error {
	now := a.clock.Wall().Round(0)
	a.set = a.wanted
	if ahead, longest := a.wanted.Sub(now), a.reach-reachMargin; a.reach > 0 && ahead > longest {
		hop := ahead % a.reach // wake at the same time of day as for the run, which the owner has chosen
		if hop < shortestHop || hop > longest {
			hop = longest
		}
		a.set = now.Add(hop)
	}
	err := a.system.Set(a.set)
	a.rings(a.clock.Boot().Add(a.set.Sub(a.clock.Wall())), err == nil && !a.set.IsZero())
	return err
}
