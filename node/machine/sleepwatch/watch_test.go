package sleepwatch

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/transport/memnet"
)

// machine implements Node, and has a Watch that runs in virtual time.
type machine struct {
	*Watch
	t      *testing.T
	clock  *memnet.Clock
	asleep atomic.Bool
	dark   atomic.Bool
}

type machineNode struct{ *machine }

func (n machineNode) Sleep(context.Context, time.Duration) { n.asleep.Store(true) }
func (n machineNode) Woke()                                { n.asleep.Store(false) }
func (n machineNode) Slept()                               {}

func isMac(m *machine) func() (bool, error) {
	return func() (bool, error) { return m.dark.Load(), nil }
}

func isLinux(*machine) func() (bool, error) { return nil }

func isMuteMac(*machine) func() (bool, error) {
	return func() (bool, error) { return false, errors.New("pmset has failed") }
}

func onMachine(t *testing.T, system func(*machine) func() (bool, error), play func(*machine)) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{t: t, clock: memnet.NewClock()}
		m.Watch = New(Config{Node: machineNode{m}, Dark: system(m), Clock: m.clock, Log: slog.New(slog.DiscardHandler)})
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		running.Go(func() { _ = m.Run(ctx) })
		time.Sleep(time.Hour)
		play(m)
	})
}

func (m *machine) suspend() {
	synctest.Wait()
	m.clock.Suspend()
	time.Sleep(10 * time.Minute)
	m.clock.Resume()
}

func (m *machine) wantAfter(d time.Duration, asleep bool) {
	m.t.Helper()
	time.Sleep(d)
	if m.asleep.Load() != asleep {
		m.t.Fatalf("asleep: %v, want %v", !asleep, asleep)
	}
}

func TestShortWakingsDoNotAddUp(t *testing.T) {
	for name, c := range map[string]struct {
		system func(*machine) func() (bool, error)
		enough time.Duration
	}{"Linux": {isLinux, time.Minute}, "a Mac that does not answer": {isMuteMac, 5 * time.Minute}} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, c.system, func(m *machine) {
				m.Sleeps(t.Context(), time.Second)
				for range 20 {
					m.wantAfter(45*time.Second, true)
					m.suspend()
				}
				m.wantAfter(c.enough+10*time.Second, false)
			})
		})
	}
}

func TestDarkWakeOfAnyLengthIsNoWaking(t *testing.T) {
	onMachine(t, isMac, func(m *machine) {
		m.Sleeps(t.Context(), time.Second)
		m.wantAfter(30*time.Second, true) // macOS waits for other programs
		m.dark.Store(true)
		m.wantAfter(8*time.Hour, true)
		if !m.InDarkWake() {
			t.Error("it does not know of its dark wake")
		}
		m.dark.Store(false)
		m.Woke()
		m.wantAfter(0, false)
	})
}

func TestMacThatHasMissedTheNoticeSleepsInItsFirstDarkWake(t *testing.T) {
	onMachine(t, isMac, func(m *machine) {
		m.suspend()
		m.wantAfter(time.Hour, false)
		m.dark.Store(true)
		m.suspend()
		m.wantAfter(10*time.Second, true)
	})
}

func TestQuestionThatHangsDelaysNoNotice(t *testing.T) {
	hangs := func(*machine) func() (bool, error) {
		return func() (bool, error) {
			time.Sleep(2 * time.Hour)
			return true, nil
		}
	}
	onMachine(t, hangs, func(m *machine) {
		m.Sleeps(t.Context(), time.Second)
		m.wantAfter(0, true)
		m.Woke()
		m.wantAfter(6*time.Hour, false) // the late answer is from before the notice
	})
}
