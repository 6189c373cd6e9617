package guard

import (
	"testing"
	"time"

	"lanjobs/task"
)

// setClock is a clock that shows what a test has set.
type setClock struct {
	task.Clock
	now time.Duration
}

func (c *setClock) Boot() task.Boot      { return task.Boot(c.now) }
func (c *setClock) Awake() time.Duration { return c.now }

func TestFrozenTimeCountsOnlyForTheLease(t *testing.T) {
	clock := &setClock{now: time.Hour}
	g := &guard{clock: clock}
	a := &attempt{pid: 1, began: clock.Boot(), heard: clock.now, launch: Launch{Timeout: 10 * task.Minute, StallTimeout: 5 * task.Minute},
		deadlines: task.Deadlines{Term: task.Boot(9 * time.Hour), Kill: task.Boot(10 * time.Hour)}}
	a.frozen.signalling.Lock() // no process is signalled
	g.restartTimeout(a)
	check := func(after time.Duration, want task.StopReason, stalled bool) {
		t.Helper()
		now := clock.now + after
		if _, reason := a.due(task.Boot(now)); reason != want || a.stalled(now) != stalled {
			t.Errorf("at %s: reason %q, stalled %v; want %q, %v", now, reason, a.stalled(now), want, stalled)
		}
	}
	clock.now += 4 * time.Minute
	g.freeze(a)
	check(time.Hour, "", false)
	check(8*time.Hour, task.StopLeaseLost, false)
	if next := a.nextDue(); next != a.deadlines.Term {
		t.Errorf("the guard looks again at %d", next)
	}
	clock.now += 3 * time.Hour
	g.thaw(a)
	check(time.Minute, "", false)
	check(6*time.Minute-time.Second, "", true)
	check(6*time.Minute, task.StopTimeout, true)
	if ran := a.ran(clock.Boot()); ran != 4*time.Minute {
		t.Errorf("it ran for %s", ran)
	}
}
