package systemtest

import (
	"testing"
	"time"

	"golang.org/x/sys/windows"
)

// CPUTime returns the CPU time that this process has used. Unlike the time on a clock, it leaves out the waits for other processes.
func CPUTime(t testing.TB) time.Duration {
	t.Helper()
	var created, exited, kernel, user windows.Filetime
	err := windows.GetProcessTimes(windows.CurrentProcess(), &created, &exited, &kernel, &user)
	if err != nil {
		t.Fatal(err)
	}
	return duration(kernel) + duration(user)
}

// duration converts a Filetime that is a length of time. Its method Nanoseconds is for dates.
func duration(f windows.Filetime) time.Duration {
	const tick = 100 * time.Nanosecond
	return time.Duration(int64(f.HighDateTime)<<32|int64(f.LowDateTime)) * tick
}
