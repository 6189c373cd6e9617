//go:build unix

package runner

import (
	"bytes"
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/systemtest/tier"
)

// logBytes returns how much disk space the log of an attempt takes.
func (b *testRunner) logBytes(x task.ExecutionID) (n int64) {
	paths, _ := filepath.Glob(filepath.Join(files.LogDir(b.cfg.Dir), string(x)+".*"))
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			n += info.Size()
		}
	}
	return n
}

func (b *testRunner) untilLogIsFull(x task.ExecutionID) {
	b.until("the log is full", func() bool { return b.logBytes(x) > task.MaxLogBytes*19/20 })
}

func TestTaskWaitsForItsReader(t *testing.T) {
	tier.Slow(t)
	b := newTestRunner(t)
	want := make([]byte, 3*task.MaxLogBytes)
	_, _ = rand.Read(want)
	x := b.start(command("cat", b.file("data", string(want))).WithReader(), far())
	b.untilLogIsFull(x)
	var got []byte
	for done := false; !done; {
		b.r.KeepLog(x, "stdout", int64(len(got)))
		p, err := b.r.ReadLog(t.Context(), output.Query{Execution: x, Stream: "stdout", From: int64(len(got)), Hold: 10 * task.Second})
		if err != nil {
			t.Fatal(err)
		}
		if n := b.logBytes(x); n > task.MaxLogBytes*11/10 {
			t.Fatalf("the log takes %d bytes", n)
		}
		got, done = append(got, p.Data...), p.Done
	}
	if e := b.exit(x); !bytes.Equal(got, want) || e.Outcome.End != task.EndExited {
		t.Errorf("%d of %d bytes arrived; %+v", len(got), len(want), e.Outcome)
	}
}

// A task that waits for its reader has not stalled. Its timeout still ends it, and the report does not wait for the reader.
func TestPausedTaskIsStoppedInTime(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	stall := task.MillisOf(b.pace(time.Second))
	began := time.Now()
	x, e := b.run(job(func(s *task.StageSpec) { s.Command, s.StallTimeout, s.Timeout = []string{"yes"}, stall, 4*stall }).WithReader())
	if took := time.Since(began); e.Outcome.End != task.EndTimeout || took > 4*stall.Duration()+task.ReaderTimeout/3 {
		t.Errorf("after %s: %s", took, e.Outcome)
	}
	p, err := b.r.ReadLog(t.Context(), output.Query{Execution: x, From: task.MaxLogBytes / 2})
	if err != nil || p.Next-p.From != int64(len(p.Data)) {
		t.Errorf("output was dropped: %d bytes for the offsets %d to %d, %v", len(p.Data), p.From, p.Next, err)
	}
}

// A daemon may still wait to print when the command ends. It is killed, so the log must not count as complete.
func TestLogIsNotCompleteIfAPausedProgramIsKilled(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "setsid")
	b := newTestRunner(t)
	gate := filepath.Join(t.TempDir(), "gate")
	mkfifo(t, gate)
	x := b.start(script(setsid+"yes & read line < "+gate).WithReader(), far())
	b.untilLogIsFull(x)
	b.until("the task sleeps on its full pipe", func() bool {
		before := b.logBytes(x)
		b.run(command("true")) // the guard has had time to read
		return b.logBytes(x) == before && !slices.ContainsFunc(marked(b.cfg.Dir, x), func(pid int) bool {
			return stateOf(itoa(pid)) != "S"
		})
	})
	if err := os.WriteFile(gate, []byte("\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	b.exit(x)
	if p, err := b.r.ReadLog(t.Context(), output.Query{Execution: x, Tail: 1}); err != nil || !p.Done || p.Ended {
		t.Errorf("done: %t, complete: %t, %v", p.Done, p.Ended, err)
	}
}
