//go:build linux

package guard

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/task/sysclock"
	"lanjobs/transport/memnet"
)

func TestStalledIsCountedOnTheAwakeClock(t *testing.T) {
	g := &guard{clock: sysclock.New(), held: map[task.ExecutionID]*attempt{}}
	a := &attempt{x: "x1", launch: Launch{StallTimeout: 10 * task.Second}, heard: time.Minute}
	g.held[a.x] = a
	check := func(name string, awake time.Duration, want bool) {
		t.Helper()
		if got := a.stalled(awake); got != want {
			t.Errorf("%s: %v", name, got)
		}
	}
	check("in time", time.Minute+10*time.Second-1, false)
	check("silent", time.Minute+10*time.Second, true)
	g.excuseSilence(5 * time.Second)
	check("pardoned", time.Minute+15*time.Second-1, false)
	check("silent all the same", time.Minute+15*time.Second, true)
	g.handle(nil, &Message{Op: OpAlive, X: a.x})
	check("sign of life", g.clock.Awake()+time.Second, false)
	a.stop.reason = task.StopCancel
	check("stopping", 1<<60, false)
	a.stop.reason, a.launch.StallTimeout = "", 0
	check("no stall_timeout", 1<<60, false)
}

func TestGuardShrinksOnceInEachLongPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &guard{clock: memnet.NewClock(), wake: make(chan struct{}, 1)}
		var shrinks atomic.Int32
		go g.watchOrRest(t.Context(), func() { shrinks.Add(1) })
		work := func(run, pause time.Duration, want int32) {
			t.Helper()
			g.mu.Lock()
			g.running = 1
			g.mu.Unlock()
			bell.Wake(g.wake)
			time.Sleep(run)
			g.mu.Lock()
			g.running = 0
			g.mu.Unlock()
			if time.Sleep(pause); shrinks.Load() != want {
				t.Errorf("after a task of %s and a pause of %s: shrunk %d times, want %d", run, pause, shrinks.Load(), want)
			}
		}
		work(time.Second, restAfter/2, 0)
		work(2*restAfter, restAfter/2, 0)
		work(time.Second, time.Hour, 1)
		work(time.Second, time.Hour, 2)
	})
}
