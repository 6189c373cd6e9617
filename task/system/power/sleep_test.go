//go:build linux

package power

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"lanjobs/task/system/power/logindtest"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// login starts a fake D-Bus system bus for the test, which must not be parallel.
func login(t *testing.T) *logindtest.Bus {
	t.Helper()
	b, err := logindtest.New(systemtest.SocketDir(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	t.Setenv("DBUS_SYSTEM_BUS_ADDRESS", b.Address())
	return b
}

// untilLocks waits until exactly the given inhibitor locks are held.
func untilLocks(t *testing.T, b *logindtest.Bus, want ...string) {
	t.Helper()
	for {
		locks, changed := b.Locks()
		var have []string
		for _, l := range locks {
			have = append(have, l.Mode+" "+l.What)
		}
		if slices.Equal(have, want) {
			return
		}
		select {
		case <-changed:
		case <-t.Context().Done():
			t.Fatalf("locks %q, want %q", have, want)
		}
	}
}

func TestLogindFallsBackToAnIdleLock(t *testing.T) {
	b := login(t)
	b.Allow("inhibit-block-sleep") // as the rule does that lanjobs service install writes
	if err := SystemInhibitor().Check(); err != nil {
		t.Error(err)
	}
	h, err := SystemInhibitor().Take()
	if err != nil {
		t.Fatal(err)
	}
	if h.What != "sleep and idle" {
		t.Fatal(h.What)
	}
	untilLocks(t, b, "block idle", "block sleep")
	h.Release()
	h.Release() // a second call does nothing
	untilLocks(t, b)
	b.Deny("inhibit-block-sleep")
	if h, err = SystemInhibitor().Take(); err != nil || !h.Partial || !strings.HasPrefix(h.What, "idle sleep only") {
		t.Fatalf("%+v, %v", h, err)
	}
	untilLocks(t, b, "block idle")
	h.Release()
	untilLocks(t, b)
	b.Deny("inhibit-block-idle")
	if _, err = SystemInhibitor().Take(); err == nil || !strings.Contains(err.Error(), "Permission denied") {
		t.Errorf("%v", err)
	}
}

func TestMissingSystemBusIsReported(t *testing.T) {
	t.Setenv("DBUS_SYSTEM_BUS_ADDRESS", "unix:path="+filepath.Join(t.TempDir(), "none"))
	if _, err := SystemInhibitor().Take(); err == nil || !strings.HasPrefix(err.Error(), "no system bus") {
		t.Errorf("%v", err)
	}
	if err := SystemInhibitor().Check(); err == nil {
		t.Error("no fault")
	}
}

// listener records sleep notifications. It delays the sleep until ready is closed.
type listener struct {
	ready  chan struct{}
	heard  chan string
	budget time.Duration
}

func (l *listener) Sleeps(budget time.Duration) {
	l.budget = budget
	l.heard <- "sleeps"
	<-l.ready
}
func (l *listener) ShutsDown(begins bool) {
	if !begins {
		l.heard <- "stays on"
		return
	}
	l.heard <- "shuts down"
	<-l.ready
}
func (l *listener) Woke() { l.heard <- "woke" }
func (l *listener) Watching(err error) {
	if err != nil {
		l.heard <- "not watching: " + err.Error()
	} else {
		l.heard <- "watching"
	}
}

// The machine waits for lanjobs before it sleeps or shuts down, and no longer than lanjobs needs.
func TestSleepIsDelayedUntilReady(t *testing.T) {
	tier.Medium(t)
	b := login(t)
	l := &listener{ready: make(chan struct{}), heard: make(chan string, 8)}
	ctx, stop := context.WithCancel(t.Context())
	var watch sync.WaitGroup
	watch.Go(func() { _ = WatchSleep(ctx, sysclock.New(), l) })
	defer watch.Wait()
	defer stop()
	hear := func(want string) {
		t.Helper()
		if got := <-l.heard; !strings.HasPrefix(got, want) {
			t.Fatalf("heard %q, want %q", got, want)
		}
	}
	hear("watching")
	untilLocks(t, b, "delay shutdown", "delay sleep")
	for range 2 { // the delay lock must be taken again after each sleep
		if err := b.PrepareForSleep(true); err != nil {
			t.Fatal(err)
		}
		hear("sleeps")
		if locks, _ := b.Locks(); len(locks) != 2 {
			t.Errorf("locks %v before it is ready", locks)
		}
		if l.budget != 4500*time.Millisecond {
			t.Errorf("budget %s of the 5 s that logind gives", l.budget)
		}
		l.ready <- struct{}{}
		untilLocks(t, b, "delay shutdown")
		if err := b.PrepareForSleep(false); err != nil {
			t.Fatal(err)
		}
		hear("woke")
		untilLocks(t, b, "delay shutdown", "delay sleep")
	}
	if err := b.PrepareForShutdown(true); err != nil {
		t.Fatal(err)
	}
	hear("shuts down")
	if locks, _ := b.Locks(); len(locks) != 2 {
		t.Errorf("locks %v before it is ready for the shutdown", locks)
	}
	l.ready <- struct{}{}
	untilLocks(t, b, "delay sleep")
	if err := b.PrepareForShutdown(false); err != nil {
		t.Fatal(err)
	}
	hear("stays on")
	untilLocks(t, b, "delay shutdown", "delay sleep")
	b.Drop()
	hear("not watching: the system bus has closed")
	untilLocks(t, b)
}
