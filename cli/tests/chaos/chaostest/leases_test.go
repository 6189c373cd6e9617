package chaostest

import (
	"testing"
	"time"
)

func TestLateActIsAllowedOnlyWhileMemoryIsExhausted(t *testing.T) {
	for _, c := range []struct {
		machine         string
		killedAt, actAt int64
		violations      int
	}{{SmallMachine, 5, 6, 0}, {SmallMachine, 5, 10, 1}, {SmallMachine, 1, 2, 1}, {BrokenMachine, 5, 6, 1}} {
		v := NewVerdict()
		v.checkHolders([]Line{
			{At: time.Unix(0, 0), Verb: Grows, Shard: 9, Fence: 1, Machine: SmallMachine},
			{At: time.Unix(c.killedAt, 0), Shard: 9, Fence: 1, Machine: SmallMachine},
			{At: time.Unix(c.actAt, 0), Fence: 3, Machine: "a"},
			{At: time.Unix(c.actAt, 0), Fence: 2, Machine: c.machine},
		})
		if len(v.Violations) != c.violations || v.Counts[StalledActs] != 1-c.violations {
			t.Errorf("%+v: %v, %v", c, v.Violations, v.Counts)
		}
	}
}
