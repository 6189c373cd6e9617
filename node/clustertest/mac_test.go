package clustertest

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"sync"
	"time"

	"lanjobs/node"
	"lanjobs/node/machine/sleepwatch"
	"lanjobs/node/machine/wake/hardware"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/system/power"
	"lanjobs/transport"
)

// mac is a model of macOS beneath a real node. It follows Apple's source, and has never been compared with a Mac.
//
//   - Programs are told when a full waking ends and when one begins, and of nothing else (xnu, IOPMrootDomain::systemMessageFilter).
//   - A sleep begins with a dark wake, and others follow by themselves. On mains they last 45 s (PowerManagement, PMConnection.m).
//   - A packet to an open port causes a dark wake (xnu, in_pcblist.c). The model ignores SO_NOWAKEFROMSLEEP, which a driver may do too.
//   - Wake-on-LAN causes only a dark wake. The model assumes the same of an alarm, which is the harder case.
//   - caffeinate -u makes a dark wake a full one, with or without a display (PowerManagement, sendActivityTickle).
//   - A closed lid ends such a waking, on Intel after 20 s, whatever keeps the Mac awake (xnu, IOPMrootDomain::fullWakeDelayedWork).
type mac struct {
	wakesForWork bool // it has --wake auto
	hasLid       bool // it is an Intel MacBook on its charger; without this, closeLid only puts it to sleep
	mute         bool // pmset fails
	rand         *rand.Rand

	m        *machine
	watch    *sleepwatch.Watch
	hardware *hardware.Machine // nil unless wakesForWork
	requests chan func()       // what the system should do next
	changed  chan struct{}
	resume   func()

	mu        sync.Mutex // guards the fields below
	state     powerState
	until     time.Time // when the dark wake, the sleep, or a full waking with a closed lid ends by itself
	alarm     time.Time
	keptAwake bool
	closed    bool // its lid is closed
	inUse     bool // a person has woken it
	deaf      bool // the next notice of a full waking is lost
	address   int
	knownAt   int       // the address that gossip has spread
	moved     bool      // it has had a new address since it last said that it sleeps
	announced bool      // it has said that it sleeps, and has not called since
	wanted    time.Time // when Wake-on-LAN has last arrived
	tried     time.Time // when it has last said that it sleeps, or was dialled as a last resort
	resorted  time.Time // when the last resort has last begun
	dialled   time.Time // when it has last dialled a member to ask who sleeps
	darkWakes int
	fullWakes int
	faults    []string
}

type powerState int

const (
	fullWake powerState = iota
	darkWake
	asleep
)

const (
	darkWakeTime   = 45 * time.Second
	closedWakeTime = 20 * time.Second
	macSleepBudget = 20 * time.Second
)

func newMac(seed int64) *mac {
	return &mac{rand: rand.New(rand.NewSource(seed)), requests: make(chan func(), 16), changed: make(chan struct{}, 1)}
}

func (m *machine) os() string {
	if m.c.macs[m.id] != nil {
		return "darwin"
	}
	return "linux"
}

// install gives a node the parts that it has on a Mac.
func (x *mac) install(m *machine, parts *node.Parts) {
	x.m = m
	log := m.logger
	x.watch = sleepwatch.New(sleepwatch.Config{Node: macNode{x}, Dark: x.askDark, Clock: m.clock, Log: log})
	parts.Sleeping.WakeFully = func() { x.requests <- x.wakeFully }
	if x.wakesForWork {
		system := power.Waking{Alarm: macAlarm{x}, Suspender: macSuspender{x}, Cards: func() []power.Card { return nil }}
		x.hardware = hardware.New(hardware.Config{System: system, KeepAwake: x.keepAwake, Dark: x.watch.InDarkWake, Clock: m.clock, Log: log})
		parts.Wake = x.hardware
	}
}

func (x *mac) runNode(ctx context.Context) {
	var parts sync.WaitGroup
	defer parts.Wait()
	if x.hardware != nil {
		parts.Go(func() { _ = x.hardware.Run(ctx) })
	}
	_ = x.watch.Run(ctx)
}

// macNode implements sleepwatch.Node, as node.sleepingMachine does.
type macNode struct{ *mac }

func (n macNode) Sleep(ctx context.Context, budget time.Duration) {
	if n.hardware != nil {
		n.hardware.Sleeps()
	}
	n.m.core.Sleep(ctx, budget)
}

func (n macNode) Woke() {
	if n.hardware != nil {
		n.hardware.Woke()
	}
	n.m.core.Woke()
}

func (n macNode) Slept() { n.m.core.Woke() }

func read[T any](x *mac, field *T) T {
	x.mu.Lock()
	defer x.mu.Unlock()
	return *field
}

// change changes the Mac, and lets its system react.
func (x *mac) change(f func()) {
	x.mu.Lock()
	defer x.mu.Unlock()
	f()
	async.Wake(x.changed)
}

func (x *mac) askDark() (bool, error) {
	if x.mute {
		return false, errors.New("pmset has failed")
	}
	return read(x, &x.state) != fullWake, nil
}

func (x *mac) keepAwake(on bool) {
	if read(x, &x.keptAwake) != on {
		x.change(func() { x.keptAwake = on })
	}
}

type macAlarm struct{ *mac }

func (macAlarm) Check() error { return nil }

func (a macAlarm) Set(at time.Time) error {
	a.change(func() { a.alarm = at })
	return nil
}

type macSuspender struct{ *mac }

func (macSuspender) Check() error { return nil }

func (s macSuspender) Use(time.Duration) (power.Use, error) {
	if read(s.mac, &s.inUse) {
		return power.Use{By: "somebody has used its keyboard", InPerson: true}, nil
	}
	return power.Use{}, nil
}

func (s macSuspender) Suspend() error {
	s.requests <- s.goToSleep
	return nil
}

// runSystem plays the power manager until ctx ends. It leaves the Mac fully awake.
func (x *mac) runSystem(ctx context.Context) {
	defer x.wakeFully()
	for {
		pause := x.step()
		select {
		case request := <-x.requests:
			request()
		case <-x.changed:
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// step changes the state if that is due, and returns when to look again.
func (x *mac) step() (pause time.Duration) {
	x.mu.Lock()
	state, until, alarm, keptAwake, closed := x.state, x.until, x.alarm, x.keptAwake, x.closed
	x.mu.Unlock()
	if state == asleep && !alarm.IsZero() && alarm.Before(until) {
		until = alarm
	}
	switch {
	case state == fullWake && !closed:
		return time.Hour
	case state == darkWake && keptAwake:
		x.wakeFully()
	case time.Now().Before(until):
		return time.Until(until)
	case state == fullWake:
		x.goToSleep()
	case state == darkWake:
		x.resume = x.m.suspend()
		x.enter(asleep, time.Minute+x.upTo(8*time.Minute))
	default:
		x.wakeDarkly()
	}
	return 0
}

func (x *mac) upTo(d time.Duration) time.Duration { return time.Duration(x.rand.Int63n(int64(d))) }

func (x *mac) enter(state powerState, length time.Duration) {
	x.change(func() {
		x.state, x.until = state, time.Now().Add(length)
		if !x.alarm.After(time.Now()) { // an alarm rings once
			x.alarm = time.Time{}
		}
	})
}

func (x *mac) wakeDarkly() {
	if read(x, &x.state) != asleep {
		return
	}
	length := darkWakeTime
	if x.rand.Intn(5) == 0 { // Power Nap, or a backup
		length += x.upTo(3 * time.Minute)
	}
	x.enter(darkWake, length)
	x.change(func() { x.darkWakes++ })
	x.resume()
}

func (x *mac) wakeFully() {
	x.wakeDarkly()
	if read(x, &x.state) == fullWake {
		return
	}
	x.enter(fullWake, closedWakeTime)
	x.change(func() { x.fullWakes++ })
	deaf := read(x, &x.deaf)
	x.change(func() { x.deaf = false })
	if !deaf {
		x.watch.Woke()
	}
}

func (x *mac) goToSleep() {
	if read(x, &x.state) != fullWake {
		return
	}
	x.watch.Sleeps(context.Background(), macSleepBudget)
	x.change(func() { x.announced, x.inUse, x.keptAwake = true, false, false })
	x.enter(darkWake, x.upTo(15*time.Second))
}

// do lets the system do something, and waits until it is done.
func (x *mac) do(f func()) {
	done := make(chan struct{})
	x.requests <- func() {
		f()
		close(done)
	}
	<-done
}

func (x *mac) closeLid() {
	x.do(func() {
		x.change(func() { x.closed = x.hasLid })
		x.goToSleep()
	})
}

func (x *mac) openLid() {
	x.do(func() {
		x.change(func() { x.inUse, x.closed = true, false })
		x.wakeFully()
	})
}

// getNewAddress gives the Mac another address, which the others learn when it next calls them.
func (x *mac) getNewAddress() { x.change(func() { x.address, x.moved = x.address+1, true }) }

func (x *mac) getMagicPacket() {
	x.change(func() {
		x.wanted = time.Now()
		if x.state == asleep {
			x.until = time.Now()
		}
	})
}

// says is told what the Mac says about its own sleep.
func (x *mac) says(count transport.SleepCount) {
	x.change(func() { x.announced, x.tried = count.Asleep(), time.Now() })
}

// anAnnouncement is the packet with which a Mac tells another one of its sleep.
const anAnnouncement = "an announcement"

// isAnnouncing reports whether the Mac is telling the members of a sleep that has not yet begun.
func (x *mac) isAnnouncing() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.announced && x.state == fullWake
}

// sends is told of each packet that the Mac sends.
func (x *mac) sends(to task.NodeID, what string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	isAnnouncement := what == string(transport.MethodSleepers)
	if isAnnouncement {
		x.dialled = time.Now()
	}
	switch {
	case what == aCallBack:
	case x.state != fullWake && !x.moved:
		x.fault("it has sent %s to %s in a dark wake", what, to)
	case isAnnouncement && x.announced:
	default:
		x.knownAt = x.address
	}
	if x.state == fullWake {
		x.moved = false
	}
}

// receives is told of each packet for the Mac. It reports whether the packet has the right address.
func (x *mac) receives(from task.NodeID, what string) (arrives bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	isWanted := time.Since(x.wanted) <= time.Minute+time.Second
	isTry := what == string(transport.MethodSleepers) || what == anAnnouncement
	// A Mac may make the last resort for the other one just as its own lid is closed. It then gets the call back, and cannot tell the NAS.
	isAnswer := what == aCallBack && time.Since(x.dialled) <= transport.DialTimeout
	isNextTurn := isTry && time.Since(x.resorted) < darkWakeTime
	// If two lids are closed at the same instant, each Mac has chosen whom to tell before it hears of the other's sleep.
	hasCrossed := what == anAnnouncement && time.Now().Equal(x.tried)
	arrives = x.knownAt == x.address
	switch {
	case !x.announced || x.state == fullWake || isWanted || isAnswer || isNextTurn || hasCrossed:
	case !isTry || time.Since(x.tried) < lastResortGap:
		x.fault("it has got %s from %s during its sleep", what, from)
	case arrives:
		x.tried, x.resorted = time.Now(), time.Now()
	}
	if arrives && x.state == asleep {
		x.until = time.Now()
		async.Wake(x.changed)
	}
	return arrives
}

// fault records a broken law. The caller holds mu.
func (x *mac) fault(format string, values ...any) {
	x.faults = append(x.faults, time.Now().Format(time.TimeOnly)+" "+fmt.Sprintf(format, values...))
}
