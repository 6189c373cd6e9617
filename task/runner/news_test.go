//go:build unix

package runner

import (
	"os"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/systemtest/tier"
)

func TestWatchOfALogEndsWithOutputOrWithTheTask(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	first, second := b.cfg.Dir+"/first", b.cfg.Dir+"/second"
	mkfifo(t, first)
	mkfifo(t, second)
	x := b.start(script(`echo before; read x < "`+first+`"; echo after; read x < "`+second+`"`), far())
	if _, err := b.r.ReadLog(t.Context(), output.Query{Execution: x, Hold: 10 * task.Second}); err != nil {
		t.Fatal(err)
	}
	// isHeld watches the log from the end of a text on, and reports whether the whole time has passed.
	isHeld := func(printed string, hold time.Duration) bool {
		began := time.Now()
		b.r.WatchLogs(t.Context(), []output.Query{{Execution: x, From: int64(len(printed))}}, hold)
		return time.Since(began) >= hold
	}
	open := func(gate string) {
		if err := os.WriteFile(gate, []byte("go\n"), 0); err != nil {
			t.Error(err)
		}
	}
	b.until("the task can be watched", func() bool { return b.r.CanWatchLog(x) })
	if isHeld("", 20*time.Second) { // the news of a line comes a moment after the line
		t.Error("the watch has missed the first line")
	}
	if !isHeld("before\n", 50*time.Millisecond) {
		t.Error("a silent task is not watched")
	}
	go open(first)
	if isHeld("before\n", 20*time.Second) {
		t.Error("the watch has missed a line")
	}
	go open(second)
	if isHeld("before\nafter\n", 20*time.Second) {
		t.Error("the watch has missed the end")
	}
	b.exit(x)
	if b.r.CanWatchLog(x) {
		t.Error("a task that has ended can be watched")
	}
}
