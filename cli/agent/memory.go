package agent

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"lanjobs/task"
	"lanjobs/task/bell"
)

const (
	heapEvery = 5 * time.Second
	// idleBytes is the most that an idle node allocates in heapEvery. Its heartbeats need about a third of that.
	idleBytes = 1 << 20
	// spareBytes is how much an idle node may allocate before it collects its garbage, unless its heap is large.
	spareBytes = 2 << 20
)

// heap is a reading of the Go heap, in bytes.
type heap struct {
	allocated uint64 // since the start of the process
	live      uint64 // after the last collection
}

func readHeap() heap {
	s := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}}
	metrics.Read(s)
	return heap{allocated: s[0].Value.Uint64(), live: s[1].Value.Uint64()}
}

// shrinkWhenIdle gives unused memory back to the system while the node is idle, until ctx ends. Otherwise the garbage of heartbeats would
// fill all the room that gcPercent leaves for busy times.
func shrinkWhenIdle(ctx context.Context, clock task.Clock) {
	watchHeap(ctx, clock, readHeap, shrinkHeap)
}

// shrinkHeap collects twice, because what a sync.Pool holds survives one collection. After a burst of requests that is most of the heap.
func shrinkHeap() {
	runtime.GC()
	debug.FreeOSMemory()
}

func watchHeap(ctx context.Context, clock task.Clock, read func() heap, shrink func()) {
	var before, shrunk heap
	for bell.Sleep(ctx, clock, heapEvery) {
		now := read()
		if now.allocated-before.allocated <= idleBytes && now.allocated-shrunk.allocated >= max(spareBytes, now.live/4) {
			shrink()
			shrunk = now
		}
		before = now
	}
}
