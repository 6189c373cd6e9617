package host

import (
	"slices"
	"testing"
	"time"
)

func TestInterruptedSlicesDoNotLowerTheProbe(t *testing.T) {
	var now time.Duration
	readings := 0
	got := measureOne(func() time.Duration {
		readings++
		now += time.Millisecond
		if readings%5 != 0 {
			now += time.Second
		}
		return now
	}, repeatLength)
	if got != (oneThread{1000, 1000, 1000}) || readings > 7*leastRounds {
		t.Errorf("speed %+v after %d readings of the clock", got, readings)
	}
}

func TestEachThreadCountsForWhatItGives(t *testing.T) {
	const length, fast = 30 * time.Millisecond, 100 * time.Microsecond
	thread := func(slice time.Duration) []time.Duration {
		return slices.Repeat([]time.Duration{slice}, int(length/slice))
	}
	throttled := append(thread(fast)[:50], 25*time.Millisecond)
	preempted := slices.Repeat(append(thread(fast)[:3], 3*fast, 3*time.Millisecond), 8)
	for name, c := range map[string]struct {
		first, second []time.Duration
		total         int
	}{
		"two cores":                     {thread(fast), thread(fast), 20_000},
		"two threads of one core":       {thread(fast * 3 / 2), thread(fast * 3 / 2), 13_332},
		"a core and an efficiency core": {thread(fast), thread(4 * fast), 12_500},
		"a quota":                       {throttled, throttled, 20_000},
		"other programs":                {thread(fast), preempted, 20_000},
		"a clock that stands still":     {nil, nil, 0},
	} {
		if got := 2 * sumUp([][]time.Duration{c.first, c.second}, length).each; got != c.total {
			t.Errorf("%s: the total is %d, want %d", name, got, c.total)
		}
	}
}
