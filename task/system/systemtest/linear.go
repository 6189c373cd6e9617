package systemtest

import (
	"runtime"
	"testing"
)

// WantLinear fails if eight times the input costs more than twelve times the work. prepare returns the work for a size. It counts the bytes
// that are allocated, which do not depend on the load of the machine, so the test must not run in parallel with others.
func WantLinear(t testing.TB, size int, prepare func(size int) (work func())) {
	t.Helper()
	small, large := allocatedBy(prepare(size)), allocatedBy(prepare(8*size))
	if large > 12*small {
		t.Errorf("a size of %d allocates %d bytes, and eight times that size %d", size, small, large)
	}
}

func allocatedBy(work func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	work()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}
