package nodeadmin

import (
	"context"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

const (
	heapEvery = 5 * time.Second
	// idleBytes is the most that an idle node allocates in heapEvery. Its heartbeats need about a third of that.
	idleBytes = 1 << 20
	// spareBytes is how much an idle node may allocate before it collects its garbage, unless its heap is large.
	spareBytes = 2 << 20
)

// manageHeap sets up the garbage collector of a node, unless the environment has GOGC or GOMEMLIMIT for that. stop ends it.
func manageHeap(ctx context.Context, clock task.Clock) (stop func()) {
	ctx, stop = context.WithCancel(ctx)
	if have := usableMemory(); have > 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(int64(have / 4 * 3)) // the rest is for the program's code, the guard and the system
	}
	if os.Getenv("GOGC") == "" {
		var stopped atomic.Bool
		context.AfterFunc(ctx, func() { stopped.Store(true) })
		paceCollector(&stopped, 0)
		go watchHeap(ctx, clock, readHeap, shrinkHeap)
	}
	return stop
}

// usableMemory returns the bytes that the machine has, or that the node's control group allows if that is less. It returns 0 if unknown.
func usableMemory() uint64 {
	have, _ := memlimit.FromSystem()
	if allowed, err := memlimit.FromCgroup(); err == nil && (have == 0 || allowed < have) {
		have = allowed
	}
	return min(have, math.MaxInt) // a 32-bit program cannot use more
}

// gcPercent returns by how much the heap may grow until the next collection. With Go's default a busy node spends a tenth of its CPU
// time on garbage collection, so a small heap may grow to four times what is in use, up to roomyHeap. A larger one grows by a third.
func gcPercent(live uint64) int {
	const roomyHeap = 150 << 20
	return int(min(max(100*roomyHeap/max(live, 1), 133), 400)) - 100
}

// paceCollector applies gcPercent now and after each collection, until stopped is set. was is the percentage that is in force.
// It takes no context, because the runtime calls it, and must not touch the channel of one that a test has made in virtual time.
func paceCollector(stopped *atomic.Bool, was int) {
	if stopped.Load() {
		return
	}
	percent := gcPercent(readHeap().live)
	if percent != was {
		debug.SetGCPercent(percent)
	}
	runtime.AddCleanup(new(*byte), func(was int) { paceCollector(stopped, was) }, percent) // the next collection finds this object unused
}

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

// shrinkHeap collects the garbage. After a burst of requests it does so twice, because most of the heap is then in a sync.Pool, and
// survives one collection.
func shrinkHeap(afterBurst bool) {
	if afterBurst {
		runtime.GC()
	}
	debug.FreeOSMemory()
}

// watchHeap gives unused memory back to the system while the node is idle, until ctx ends. Otherwise the garbage of heartbeats would
// fill all the room that gcPercent leaves for busy times.
func watchHeap(ctx context.Context, clock task.Clock, read func() heap, shrink func(afterBurst bool)) {
	var before, shrunk heap
	afterBurst := false
	for async.Sleep(ctx, clock, heapEvery) {
		now := read()
		isIdle := now.allocated-before.allocated <= idleBytes
		afterBurst = afterBurst || !isIdle
		if isIdle && now.allocated-shrunk.allocated >= max(spareBytes, now.live/4) {
			shrink(afterBurst)
			shrunk, afterBurst = now, false
		}
		before = now
	}
}
