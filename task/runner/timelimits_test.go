//go:build unix

package runner

import (
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestARunningAttemptEndsAtItsLongerTimeout(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	spec := script("sleep 600")
	spec.Stages[0].Timeout = task.MillisOf(b.pace(time.Second))
	longer := 2 * spec.Stages[0].Timeout
	x := b.start(spec, far())
	b.r.Lengthen(x, task.TimeLimits{Timeout: longer})
	if o := b.exit(x).Outcome; o.End != task.EndTimeout || o.RunMillis < longer {
		t.Errorf("with a timeout of %d ms: %+v", longer, o)
	}
}
