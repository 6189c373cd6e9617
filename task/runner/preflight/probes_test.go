package preflight

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"lanjobs/task/system/reading"
)

// The number of file system operations that have timed out is limited, because each blocks a thread. Other operations are not limited.
func TestHangingFileOperationsAreLimited(t *testing.T) {
	var ps Probes
	never := make(chan struct{})
	wait := func() ([]byte, error) { <-never; return nil, nil }
	for i := range maxHung {
		if ps.begin(strconv.Itoa(i), 0, wait) == nil || ps.begin("more "+strconv.Itoa(i), 0, wait) == nil {
			t.Fatalf("question %d is refused", i)
		}
	}
	for i := range maxHung {
		for range 2 { // two callers time out on the same operation, which counts once
			ps.hang(strconv.Itoa(i), ps.open[strconv.Itoa(i)])
		}
	}
	if ps.begin("one more", 0, wait) != nil {
		t.Error("one more than allowed is asked")
	}
	if ps.begin("0", 0, wait) == nil {
		t.Error("who asks the same may wait with the others")
	}
	isReported := func() bool {
		return slices.ContainsFunc(reading.Process.Failures(), func(f reading.Failure) bool { return f.Name == placeOf("0") })
	}
	if !isReported() {
		t.Error("the doctor does not learn of the hang")
	}
	last := ps.begin("0", 0, wait)
	close(never)
	<-last.done
	until(t, "all have an answer", func() bool { ps.mu.Lock(); defer ps.mu.Unlock(); return len(ps.open) == 0 })
	if ps.hung != 0 || isReported() || ps.begin("after it", 0, wait) == nil {
		t.Errorf("after all answers %d hang", ps.hung)
	}
}

func until(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !ok(); time.Sleep(3 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("not within a minute: " + what)
		}
	}
}
