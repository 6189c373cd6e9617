package power

import (
	"context"
	"log/slog"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/transport/memnet"
)

// fakeInhibitor counts how often it is taken and released.
type fakeInhibitor struct {
	mu    sync.Mutex
	held  int
	takes int
	err   error
	lost  chan struct{}
}

// The inhibitor is held only while a task runs, and only if the owner allows it.
func TestAwakeWhileSomethingRuns(t *testing.T) {
	for _, c := range []struct {
		policy          InhibitPolicy
		battery, finish bool
		held            int
		state           string
	}{
		{InhibitMains, false, false, 1, "prevents: all"},
		{InhibitMains, true, false, 0, "may sleep: on battery (--inhibit mains)"},
		{InhibitMains, true, true, 1, "prevents: all"},
		{InhibitAlways, true, false, 1, "prevents: all"},
		{InhibitNever, false, true, 0, "may sleep (--inhibit never)"},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := &fakeInhibitor{}
			a := NewAwake(AwakeConfig{Policy: c.policy, Inhibitor: f, OnBattery: func() bool { return c.battery }, Clock: memnet.NewClock(), Log: slog.New(slog.DiscardHandler)})
			ctx, stop := context.WithCancel(t.Context())
			var run sync.WaitGroup
			run.Go(func() { _ = a.Run(ctx) })
			idle := a.State()
			time.Sleep(time.Hour)
			if held, takes := f.see(); held != 0 || takes != 0 {
				t.Errorf("%+v: held while nothing runs", c)
			}
			a.Want(true, c.finish)
			synctest.Wait()
			if held, _ := f.see(); held != c.held || a.State() != c.state {
				t.Errorf("%+v: held %d, %q", c, held, a.State())
			}
			a.Want(false, false)
			time.Sleep(500 * time.Millisecond)
			a.Want(true, c.finish) // a task that follows at once reuses the sleep inhibitor
			time.Sleep(time.Minute)
			if held, takes := f.see(); held != c.held || takes != c.held {
				t.Errorf("%+v: held %d, taken %d times", c, held, takes)
			}
			a.Want(false, false)
			synctest.Sleep(inhibitLinger + time.Millisecond)
			if held, _ := f.see(); held != 0 || a.State() != idle {
				t.Errorf("%+v: held %d after the end, %q", c, held, a.State())
			}
			a.Want(true, c.finish)
			synctest.Wait()
			stop()
			run.Wait()
			if held, _ := f.see(); held != 0 {
				t.Errorf("%+v: held %d after the agent's end", c, held)
			}
		})
	}
}

// A lost inhibitor is taken again, a refused one is retried later, and a change of power source takes effect while tasks run.
func TestAwakeFollowsTheSystem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeInhibitor{err: os.ErrPermission}
		var battery bool
		var mu sync.Mutex
		plug := func(out bool) { mu.Lock(); battery = out; mu.Unlock() }
		a := NewAwake(AwakeConfig{Policy: InhibitMains, Inhibitor: f, OnBattery: func() bool { mu.Lock(); defer mu.Unlock(); return battery },
			Clock: memnet.NewClock(), Log: slog.New(slog.DiscardHandler)})
		ctx, stop := context.WithCancel(t.Context())
		var run sync.WaitGroup
		run.Go(func() { _ = a.Run(ctx) })
		defer run.Wait()
		defer stop()
		a.Want(true, false)
		synctest.Wait()
		if a.State() != "cannot prevent sleep: permission denied" {
			t.Error(a.State())
		}
		f.mu.Lock()
		f.err = nil
		f.mu.Unlock()
		expect := func(after time.Duration, held, takes int) {
			t.Helper()
			synctest.Sleep(after)
			if h, n := f.see(); h != held || n != takes {
				t.Errorf("held %d, taken %d times, want %d and %d", h, n, held, takes)
			}
		}
		expect(30*time.Second, 0, 0)
		expect(40*time.Second, 1, 1)
		close(f.lost)
		expect(0, 1, 2)
		plug(true)
		expect(batteryTick, 0, 2)
		plug(false)
		expect(batteryTick, 1, 3)
	})
}

func (f *fakeInhibitor) Check() error { f.mu.Lock(); defer f.mu.Unlock(); return f.err }

func (f *fakeInhibitor) Take() (*Lock, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil {
		return nil, f.err
	}
	f.held++
	f.takes++
	f.lost = make(chan struct{})
	return &Lock{What: "all", Lost: f.lost, Release: func() { f.mu.Lock(); f.held--; f.mu.Unlock() }}, nil
}

func (f *fakeInhibitor) see() (held, takes int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.held, f.takes
}

// lateInhibitor cannot keep the machine awake before some time.
type lateInhibitor struct {
	Inhibitor
	from time.Time
}

func (l lateInhibitor) Check() error {
	if time.Now().Before(l.from) {
		return os.ErrNotExist
	}
	return nil
}

func TestIdleMachineNoticesThatItsInhibitorIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := NewAwake(AwakeConfig{Policy: InhibitMains, Inhibitor: lateInhibitor{from: time.Now().Add(time.Second)}, Clock: memnet.NewClock(), Log: slog.New(slog.DiscardHandler)})
		before := a.State()
		ctx, stop := context.WithTimeout(t.Context(), inhibitRetry+time.Second)
		defer stop()
		_ = a.Run(ctx)
		if before == "" || a.State() != "" {
			t.Errorf("the state was %q, and is %q", before, a.State())
		}
	})
}
