package hardware

import (
	"sync"
	"time"

	"lanjobs/task"
)

const (
	// shortestSleep is the least difference of the clocks that counts as a sleep.
	shortestSleep = time.Second
	// alarmEarly is how long before its alarm a machine may wake, because the hardware clock counts whole seconds.
	alarmEarly = 2 * time.Second
	// resumeTime is how long a machine may need from its alarm or a packet until programs run again.
	resumeTime = time.Minute
	// callTime is how long a member goes on sending packets.
	callTime = time.Minute
	// announceTime is how long programs may run again before the system announces the waking.
	announceTime = 5 * time.Second
)

// waking is the end of a sleep.
type waking struct {
	number int // 0 if the machine has not slept since the node started
	at     task.Boot
	by     waker
}

// waker says what has woken a machine. It is shown in the log.
type waker string

const (
	byOthers waker = ""
	byAlarm  waker = "alarm"
	byPacket waker = "Wake-on-LAN"
)

// cause knows what has woken the machine. It implements "only a woken machine is put to sleep" (docs/internals/laws.md). Each method first looks for
// a sleep, so that a new alarm is never taken for the one that has rung.
type cause struct {
	clock task.Clock
	dark  func() bool // may be nil

	mu        sync.Mutex // protects the fields below
	slept     time.Duration
	awakeAt   task.Boot // when the machine was last seen awake
	announced bool      // the system has announced a sleep, whose end was not seen yet
	earlyCall task.Boot // when a member has called during the announced sleep, or 0
	hasAlarm  bool
	rings     task.Boot
	last      waking
}

func newCause(clock task.Clock, dark func() bool) *cause {
	return &cause{clock: clock, dark: dark, slept: task.TotalSleep(clock), awakeAt: clock.Boot()}
}

// look notes the end of a sleep if the clocks show one. The caller holds mu.
func (c *cause) look() {
	slept := task.TotalSleep(c.clock)
	ringsInDarkWake := c.inDarkWake() && c.hasAlarm && c.rings > c.awakeAt && c.rings <= c.clock.Boot()
	if slept-c.slept >= shortestSleep || ringsInDarkWake {
		c.ended()
	}
	c.slept = slept
	if !c.announced {
		c.awakeAt = c.clock.Boot()
	}
}

func (c *cause) inDarkWake() bool { return c.dark != nil && c.dark() }

func (c *cause) ended() {
	now := c.clock.Boot()
	c.announced, c.last = false, waking{number: c.last.number + 1, at: now}
	late := now.Sub(c.rings)
	if c.hasAlarm && c.rings > c.awakeAt && late >= -alarmEarly && late <= resumeTime {
		c.last.by = byAlarm
	}
	justCalled := c.earlyCall != 0 && now.Sub(c.earlyCall) <= announceTime
	if justCalled && c.last.by == byOthers {
		c.last.by = byPacket
	}
	c.earlyCall = 0
}

// latest returns the last waking.
func (c *cause) latest() waking {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.look()
	return c.last
}

func (c *cause) alarmRings(at task.Boot, isSet bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.look()
	c.rings, c.hasAlarm = at, isSet
}

func (c *cause) called(ago time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.look()
	if c.inDarkWake() && c.last.by == byOthers { // whatever has begun it, it would end in a sleep
		c.ended()
		c.last.by = byPacket
		return
	}
	if c.announced { // the sleep has not begun, or was too short for the clocks to show; its end will tell
		c.earlyCall = c.clock.Boot()
		return
	}
	afterCall := ago - c.clock.Boot().Sub(c.last.at)
	if c.last.number > 0 && c.last.by == byOthers && afterCall >= 0 && afterCall <= callTime+resumeTime {
		c.last.by = byPacket
	}
}

func (c *cause) sleeps() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.look()
	c.announced = true
}

// woke also ends a sleep that has failed, of which the clocks show nothing.
func (c *cause) woke() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.look()
	if c.announced {
		c.ended()
	}
}
