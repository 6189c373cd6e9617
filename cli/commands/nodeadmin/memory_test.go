package nodeadmin

import (
	"context"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"lanjobs/transport/memnet"
)

func TestOnlyAnIdleNodeShrinksItsHeap(t *testing.T) {
	for name, c := range map[string]struct {
		perLook, live uint64
		want          int
	}{
		"busy":                   {perLook: 50 << 20, live: 4 << 20, want: 0},
		"idle":                   {perLook: 256 << 10, live: 4 << 20, want: 15},
		"idle with a large heap": {perLook: 256 << 10, live: 100 << 20, want: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute+time.Second)
			defer cancel()
			now, shrinks := heap{live: c.live}, 0
			watchHeap(ctx, memnet.NewClock(), func() heap { now.allocated += c.perLook; return now }, func(bool) { shrinks++ })
			if shrinks != c.want {
				t.Errorf("%s: %d collections in 10 minutes, want %d", name, shrinks, c.want)
			}
		})
	}
}

func TestHeapReadingCountsAllocations(t *testing.T) {
	before := readHeap()
	garbage = make([]byte, spareBytes)
	if grown := readHeap().allocated - before.allocated; grown < spareBytes {
		t.Errorf("the reading grew by %d bytes after an allocation of %d", grown, len(garbage))
	}
}

func TestGarbageIsBoundedBesideALargeHeap(t *testing.T) {
	for live, want := range map[uint64]int{0: 300, 8 << 20: 300, 50 << 20: 200, 100 << 20: 50, 600 << 20: 33} {
		if got := gcPercent(live); got != want {
			t.Errorf("with %d MiB in use the heap may grow by %d %%, want %d", live>>20, got, want)
		}
	}
}

func TestShrinkingEmptiesPools(t *testing.T) {
	var pool sync.Pool
	buffer := new([4096]byte)
	kept := weak.Make(buffer)
	pool.Put(buffer)
	if shrinkHeap(true); kept.Value() != nil {
		t.Error("the buffer is still in memory")
	}
	runtime.KeepAlive(&pool)
}

var garbage []byte
