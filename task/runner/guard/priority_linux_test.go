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
