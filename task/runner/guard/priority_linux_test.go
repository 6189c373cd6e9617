package guard

import (
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
)

func TestStoppedAttemptIsRestoredBeforeOthersAreLowered(t *testing.T) {
	g := &guard{cfg: Config{LowPriority: true}, clock: sysclock.New(), children: newChildren()}
	stopped := &attempt{} // without a pid, so that the stop signals nothing
	g.children.mains[1] = stopped
	g.lowerPriority(stopped, lowerAfter-1)
	if g.nextToAdjust() != nil {
		t.Fatal("a short attempt is in the queue")
	}
	g.lowerPriority(stopped, lowerAfter)
	if g.nextToAdjust() != stopped || g.nextToAdjust() != nil {
		t.Fatal("an older attempt is not in the queue exactly once")
	}
	for pid := 2; pid < 100; pid++ {
		g.children.mains[pid] = &attempt{}
		g.lowerPriority(g.children.mains[pid], lowerAfter)
	}
	g.stop(stopped, task.StopDrain, time.Minute)
	if g.nextToAdjust() != stopped {
		t.Error("the stopped attempt is not the first in the queue")
	}
}

func TestAnAttemptNeedsItsShareAfterATenthOfATimeLimit(t *testing.T) {
	for name, c := range map[string]struct {
		launch      Launch
		ran, silent time.Duration
		needsShare  bool
	}{
		"no limit":              {ran: 99 * time.Hour, silent: 99 * time.Hour},
		"early in its timeout":  {launch: Launch{Timeout: 10 * task.Hour}, ran: 59 * time.Minute},
		"later in its timeout":  {launch: Launch{Timeout: 10 * task.Hour}, ran: time.Hour, needsShare: true},
		"long, but with output": {launch: Launch{StallTimeout: 10 * task.Hour}, ran: 99 * time.Hour, silent: time.Minute},
		"silent":                {launch: Launch{StallTimeout: 10 * task.Hour}, ran: time.Hour, silent: time.Hour, needsShare: true},
	} {
		g := &guard{clock: sysclock.New()}
		now := g.clock.Boot()
		a := &attempt{launch: c.launch, heard: g.clock.Awake() - c.silent, priority: priorityState{mayBeLowered: true}}
		if c.launch.Timeout > 0 {
			a.timeoutAt = now.Add(c.launch.Timeout.Duration() - c.ran)
		}
		g.watchTimeLimits(a, now)
		if a.priority.needsShare != c.needsShare || a.priority.isDue != c.needsShare {
			t.Errorf("%s: %+v", name, a.priority)
		}
	}
}
