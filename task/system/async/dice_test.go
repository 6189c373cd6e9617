package async_test

import (
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport/memnet"
)

func pausesOf(clock task.Clock) (pauses [8]time.Duration) {
	b := async.Backoff{First: time.Second, Limit: time.Minute}
	for i := range pauses {
		pauses[i] = b.NextJittered(clock)
	}
	return pauses
}

func TestSimulatedPausesFollowTheSeedAndTheMachine(t *testing.T) {
	first := pausesOf(memnet.NewClock().Seed(1, "nas"))
	if pausesOf(memnet.NewClock().Seed(1, "nas")) != first {
		t.Error("the same seed gives a machine other pauses")
	}
	if pausesOf(memnet.NewClock().Seed(2, "nas")) == first {
		t.Error("two seeds give the same pauses")
	}
	if pausesOf(memnet.NewClock().Seed(1, "laptop")) == first {
		t.Error("two machines have the same pauses")
	}
}

func TestRealPausesAreRandom(t *testing.T) {
	first := pausesOf(sysclock.New())
	if pausesOf(sysclock.New()) == first {
		t.Error("two real clocks give the same pauses")
	}
}
