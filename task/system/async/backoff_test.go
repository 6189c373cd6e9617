package async_test

import (
	"slices"
	"testing"
	"time"

	"lanjobs/task/system/async"
	"lanjobs/transport/memnet"
)

func TestBackoffDoublesUpToItsLimit(t *testing.T) {
	b := async.Backoff{First: 3, Limit: 20}
	for range 2 {
		got := []time.Duration{b.Next(), b.Next(), b.Next(), b.Next(), b.Next()}
		if want := []time.Duration{3, 6, 12, 20, 20}; !slices.Equal(got, want) {
			t.Errorf("the pauses are %v, want %v", got, want)
		}
		b.Reset()
	}
}

func TestJitterVariesAPauseByAFifth(t *testing.T) {
	b := async.Backoff{First: 10, Limit: 10}
	clock := memnet.NewClock()
	var got []time.Duration
	for range 1000 {
		got = append(got, b.NextJittered(clock))
	}
	if slices.Min(got) != 8 || slices.Max(got) != 12 {
		t.Errorf("the pauses go from %d to %d, want from 8 to 12", slices.Min(got), slices.Max(got))
	}
}
