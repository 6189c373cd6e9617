//go:build unix

package guard

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
)

// timeoutClock ends all waits when its channel is closed, and none before.
type timeoutClock struct {
	task.Clock
	expired chan time.Time
}

func (c timeoutClock) After(time.Duration) <-chan time.Time { return c.expired }

// logAfterTerm tells a task to stop for a drain, and returns its log. If timesOut is true, the wait for the stop file ends at once.
func logAfterTerm(t *testing.T, stopFile string, timesOut bool) string {
	const nobody = 1 << 22 // higher than any real pid
	clock := timeoutClock{sysclock.New(), make(chan time.Time)}
	if timesOut {
		close(clock.expired)
	}
	logs := t.TempDir()
	g := &guard{clock: clock, log: testLog(t)}
	a := &attempt{x: "x1", pid: nobody, child: child{pid: nobody}, launch: Launch{StopFile: stopFile}}
	a.stop = stopping{reason: task.StopDrain, noticed: true}
	a.output = output.NewWriter(logs, a.x, clock, 0)
	g.term(a)
	a.closeLog()
	return content(filepath.Join(logs, "x1.0"))
}

func TestLogHasTheReasonThatTheStopFileLacked(t *testing.T) {
	t.Run("written in time", func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "stop")
		log := logAfterTerm(t, path, false)
		if strings.Contains(log, "drain") || content(path) != "drain\n" {
			t.Errorf("log %q, stop file %q", log, content(path))
		}
	})
	t.Run("the write fails", func(t *testing.T) {
		log := logAfterTerm(t, filepath.Join(t.TempDir(), "missing", "stop"), false)
		if !strings.Contains(log, "drain") {
			t.Errorf("log %q", log)
		}
	})
	t.Run("the disk hangs", func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "stop")
		if err := syscall.Mkfifo(path+files.Unfinished, 0o600); err != nil { // opening a named pipe blocks until it is read
			t.Fatal(err)
		}
		log := logAfterTerm(t, path, true)
		late := content(path + files.Unfinished)
		if !strings.Contains(log, "drain") || late != "drain\n" {
			t.Errorf("log %q, written later: %q", log, late)
		}
		until(t, "the stop file appears", func() bool {
			_, err := os.Stat(path)
			return err == nil
		})
	})
}

// On a slow disk the file that says why a command is stopped may come after the command has ended and its files were removed.
func TestALateStopFileIsNotLeftBehind(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x1.stop")
	g := &guard{clock: timeoutClock{Clock: sysclock.New()}, log: testLog(t)}
	g.term(&attempt{x: "x1", stop: stopping{reason: task.StopDrain}, done: partMain, launch: Launch{StopFile: path}})
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s is still there: %v", path, err)
	}
}

func TestDueAtDeadlines(t *testing.T) {
	d := task.Deadlines{Term: 100, Kill: 130, End: 140}
	for _, c := range []struct {
		name   string
		a      *attempt
		now    task.Boot
		act    act
		reason task.StopReason
	}{
		{"early", &attempt{deadlines: d}, 99, actNone, ""},
		{"term", &attempt{deadlines: d}, 100, actTerm, task.StopLeaseLost},
		{"woke past the kill", &attempt{deadlines: d}, 130, actKill, task.StopLeaseLost},
		{"time-out first", &attempt{deadlines: d, timeoutAt: 50}, 50, actTerm, task.StopTimeout},
		{"stopping", &attempt{deadlines: d, stop: stopping{reason: task.StopCancel, killAt: 120}}, 119, actNone, ""},
		{"grace over", &attempt{deadlines: d, stop: stopping{reason: task.StopCancel, killAt: 120}}, 120, actKill, task.StopCancel},
		{"grace longer than the lease", &attempt{deadlines: d, stop: stopping{reason: task.StopCancel, killAt: 900}}, 130, actKill, task.StopLeaseLost},
		{"time-out while stopping", &attempt{deadlines: d, stop: stopping{reason: task.StopCancel, killAt: 120}, timeoutAt: 50}, 60, actNone, ""},
		{"killing", &attempt{deadlines: d, stop: stopping{killing: true}}, 999, actNone, ""},
	} {
		if act, reason := c.a.due(c.now); act != c.act || reason != c.reason {
			t.Errorf("%s: %v %q, want %v %q", c.name, act, reason, c.act, c.reason)
		}
		// No signal may be due before the time that nextDue returns.
		if act, _ := c.a.due(c.a.nextDue() - 1); act != actNone && c.a.nextDue() > c.now {
			t.Errorf("%s: due before nextDue %d", c.name, c.a.nextDue())
		}
	}
}

func TestFirstReasonAndShortestGraceCount(t *testing.T) {
	tier.Medium(t)
	g := &guard{clock: sysclock.New(), wake: make(chan struct{}, 1)}
	a := &attempt{} // the attempt has no process, so no signal is sent
	now := g.clock.Boot()
	g.stop(a, task.StopDrain, time.Hour)
	g.stop(a, task.StopCancel, time.Minute)
	g.stop(a, task.StopTimeout, 2*time.Hour)
	if left := a.stop.killAt.Sub(now); a.stop.reason != task.StopDrain || left < time.Minute || left > 2*time.Minute {
		t.Errorf("reason %s, killed in %s", a.stop.reason, left)
	}
	a = &attempt{done: partMain}
	if g.stop(a, task.StopCancel, 0); a.stop.reason != "" {
		t.Error("what ended by itself was said to be stopped")
	}
}
