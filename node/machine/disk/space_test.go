package disk

import (
	"testing"
	"time"

	"lanjobs/task"
)

// slowClock lets two seconds pass between any two readings.
type slowClock struct {
	task.Clock
	now time.Duration
}

func (c *slowClock) Awake() time.Duration {
	c.now += 2 * time.Second
	return c.now
}

func TestMeasuringAVerySlowDiskEndsEarly(t *testing.T) {
	if took, err := MeasureSync(t.TempDir(), &slowClock{}, 20); err != nil || len(took) != 3 {
		t.Errorf("got %v and %v, want three writes", took, err)
	}
}
