package memnet

import (
	"context"
	"math"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// Clock simulates a machine's clocks in the virtual time of testing/synctest. Tests can make it drift, set a wrong date, and suspend or
// freeze the machine. No timer fires while the machine is stopped.
type Clock struct {
	mu      sync.Mutex
	origin  time.Time
	rate    float64       // the speed of Boot and Awake; 1 means no drift
	boot    time.Duration // the offset that Sleep and Reboot have added to the time since boot
	wrong   time.Duration // the offset of the wall clock from true time
	state   state
	since   time.Time     // when the machine last started, stopped or resumed
	slept   time.Duration // the total length of all completed suspensions
	resumed async.Signal
	timers  map[*timer]bool

	source lockedSource
}

type state int

const (
	running state = iota
	suspended
	frozen
)

var _ task.Clock = (*Clock)(nil)

// NewClock returns a simulated clock that keeps exact time.
func NewClock() *Clock { return NewDriftingClock(1) }

// NewDriftingClock returns a clock that runs at a rate relative to true time: 1.1 is 10 % fast.
func NewDriftingClock(rate float64) *Clock {
	now := time.Now()
	return &Clock{origin: now, rate: rate, since: now, timers: map[*timer]bool{}}
}

// Sleep adds d to the time since boot immediately, as if the machine had slept that long.
func (c *Clock) Sleep(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.boot += d
}

// Reboot simulates a restart of the machine by setting the time since boot to d. Earlier deadlines become meaningless.
func (c *Clock) Reboot(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.boot = d - c.scale(time.Since(c.origin))
}

// Shift moves the wall clock by d without affecting the other clocks.
func (c *Clock) Shift(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.wrong += d
}

// Suspend simulates system sleep. Awake stops advancing, while Boot keeps advancing.
func (c *Clock) Suspend() { c.stop(suspended) }

// Freeze simulates SIGSTOP. Timers do not fire, but all clocks keep running.
func (c *Clock) Freeze() { c.stop(frozen) }

func (c *Clock) stop(s state) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state == running {
		c.state, c.since = s, time.Now()
	}
}

// Resume ends a suspension or freeze. Timers that are overdue fire immediately.
func (c *Clock) Resume() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state == running {
		return
	}
	if c.state == suspended {
		c.slept += time.Since(c.since)
	}
	c.state, c.since = running, time.Now()
	c.resumed.Notify()
	for t := range c.timers {
		t.arm()
	}
}

// Runs reports whether the machine is neither suspended nor frozen.
func (c *Clock) Runs() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state == running
}

// RunsFor returns the time since the simulated machine last started or resumed, without drift. It returns 0 while the machine is
// stopped.
func (c *Clock) RunsFor() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state != running {
		return 0
	}
	return time.Since(c.since)
}

// Await blocks while the simulated machine is suspended or frozen. It returns false if ctx ends first.
func (c *Clock) Await(ctx context.Context) bool {
	for resumed := c.resumed.Changed(); !c.Runs(); resumed = c.resumed.Changed() {
		select {
		case <-resumed:
		case <-ctx.Done():
			return false
		}
	}
	return ctx.Err() == nil
}

func (c *Clock) scale(d time.Duration) time.Duration { return time.Duration(float64(d) * c.rate) }

// Boot returns the time since boot, including sleep.
func (c *Clock) Boot() task.Boot {
	c.mu.Lock()
	defer c.mu.Unlock()
	return task.Boot(c.boot + c.scale(time.Since(c.origin)))
}

// Awake returns the time since boot, without sleep.
func (c *Clock) Awake() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.awake()
}

func (c *Clock) awake() time.Duration {
	slept := c.slept
	if c.state == suspended {
		slept += time.Since(c.since)
	}
	return c.scale(time.Since(c.origin) - slept)
}

// Wall returns the machine's date and time.
func (c *Clock) Wall() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Add(c.wrong)
}

// After is like time.After, but does not count the time during which the machine sleeps.
func (c *Clock) After(d time.Duration) <-chan time.Time { return c.NewTimer(d).C() }

// NewTimer is like After, but the timer can be stopped.
func (c *Clock) NewTimer(d time.Duration) task.Timer {
	t := &timer{clock: c, c: make(chan time.Time, 1)}
	t.Reset(d)
	return t
}

// timer is a timer that does not count the time during which the machine sleeps. The clock's mutex guards its state.
type timer struct {
	clock *Clock
	c     chan time.Time

	due time.Duration // when the timer fires, by Clock.Awake
	t   *time.Timer
}

func (t *timer) C() <-chan time.Time { return t.c }

func (t *timer) Stop() bool {
	t.clock.mu.Lock()
	defer t.clock.mu.Unlock()
	return t.stop()
}

// stop stops the timer and discards a tick that was not received, as Go's timers do.
func (t *timer) stop() bool {
	was := t.clock.timers[t]
	delete(t.clock.timers, t)
	if t.t != nil {
		t.t.Stop()
	}
	select {
	case <-t.c:
	default:
	}
	return was
}

func (t *timer) Reset(d time.Duration) bool {
	t.clock.mu.Lock()
	defer t.clock.mu.Unlock()
	was := t.stop()
	t.due = t.clock.awake() + d
	t.clock.timers[t] = true
	t.arm()
	return was
}

// arm schedules the underlying Go timer. The caller holds the clock's mutex.
func (t *timer) arm() {
	if t.t != nil {
		t.t.Stop()
	}
	wait := time.Duration(math.Ceil(float64(t.due-t.clock.awake()) / t.clock.rate))
	t.t = time.AfterFunc(max(wait, 0), t.fire)
}

func (t *timer) fire() {
	t.clock.mu.Lock()
	defer t.clock.mu.Unlock()
	switch {
	case !t.clock.timers[t] || t.clock.state != running: // the timer was stopped, or will be scheduled again when the machine resumes
	case t.clock.awake() < t.due:
		t.arm()
	default:
		delete(t.clock.timers, t)
		t.c <- time.Now()
	}
}
