//go:build unix

package systemtest

import (
	"syscall"
	"testing"
	"time"
)

// CPUTime returns the CPU time that this process has used. Unlike the time on a clock, it leaves out the waits for other processes.
func CPUTime(t testing.TB) time.Duration {
	t.Helper()
	var usage syscall.Rusage
	err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	if err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
