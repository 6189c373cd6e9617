package transfer

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// save makes machine a save the test file as a result. It returns the machines that had the file when the leader recorded it.
func (l *lan) save() (copies []task.NodeID, err error) {
	l.recorded = func(q *transport.ResultsRequest) {
		if copies = l.copies(); len(q.Keepers) != min(len(copies), 2) || slices.ContainsFunc(q.Keepers, func(id task.NodeID) bool { return !slices.Contains(copies, id) }) {
			l.t.Errorf("recorded for %v, but it is on %v", q.Keepers, copies)
		}
	}
	w := &workspace.Workspace{Dir: l.t.TempDir(), Results: []string{"*"}}
	check(l.t, os.WriteFile(filepath.Join(w.Dir, "film"), []byte(film), 0o600))
	err = w.SaveAll(l.t.Context(), l.machines["a"].Attempts)
	return copies, err
}

// At each step of saving a result, the test switches off the machine that ran the task or the one that gets the second copy.
func TestAcceptedResultIsOnTwoMachines(t *testing.T) {
	tier.Slow(t)
	for _, lost := range []task.NodeID{"a", "b"} {
		for _, ms := range []time.Duration{0, 15, 35, 55, 2000, 3800, 3820, 3840, 3860, 9000} {
			onLAN(t, "abc", func(t *testing.T, l *lan) {
				l.net.Delay("a", "b", 10*time.Millisecond)
				time.AfterFunc(ms*time.Millisecond, func() { l.lose(lost) })
				if copies, err := l.save(); err == nil && len(copies) < 2 || err != nil && lost != "a" {
					t.Errorf("%s lost after %d ms: copies on %v, error %v", lost, ms, copies, err)
				}
			})
		}
	}
}

func TestMissingCopyIsMadeLater(t *testing.T) {
	tier.Medium(t)
	onLAN(t, "abc", func(t *testing.T, l *lan) {
		go l.machines["a"].Run(t.Context())
		time.Sleep(90 * time.Second) // wait until the first periodic check has run
		l.machines["b"].full.Store(true)
		l.machines["c"].full.Store(true)
		if copies, err := l.save(); err != nil || len(copies) != 1 {
			t.Fatalf("without room elsewhere: copies on %v, error %v", copies, err)
		}
		l.machines["b"].full.Store(false)
		l.machines["c"].full.Store(false)
		if time.Sleep(2 * time.Minute); len(l.copies()) != 2 || l.machines["a"].MayLeave(t.Context()) != nil {
			t.Fatalf("with room again: copies on %v", l.copies())
		}
		l.lose("b")
		if time.Sleep(62 * time.Minute); !slices.Contains(l.copies(), "c") {
			t.Errorf("after the loss of b: copies on %v", l.copies())
		}
	})
}

func TestCopyFollowsWhenAStoppedMachineIsBack(t *testing.T) {
	tier.Medium(t)
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		setAway := func(why string) {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.away["b"] = why
		}
		go l.machines["a"].Run(t.Context())
		time.Sleep(70 * time.Second) // stop and start between two periodic checks, so that these see no change of the machines
		setAway("silent")
		if copies, err := l.save(); err != nil || len(copies) != 1 {
			t.Fatalf("while b is stopped: copies on %v, error %v", copies, err)
		}
		setAway("")
		time.Sleep(time.Minute)
		if len(l.copies()) != 2 {
			t.Errorf("after its start: copies on %v", l.copies())
		}
	})
}

func TestMachineWithTheOnlyCopyMayNotLeave(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		l.store("note", "text", "a")
		if err := l.machines["a"].MayLeave(t.Context()); !errors.Is(err, task.ErrConflict) {
			t.Error(err)
		}
	})
}

// The store takes a result over as a hard link, and changes its mode and date. A node that restarts saves the results again.
func TestResultKeepsItsModeAndDateWhenSavedAgain(t *testing.T) {
	date := time.Date(2019, 7, 1, 12, 0, 0, 0, time.UTC)
	onLAN(t, "a", func(t *testing.T, l *lan) {
		dir := t.TempDir()
		path := filepath.Join(dir, "key")
		check(t, errors.Join(os.WriteFile(path, []byte("secret"), 0o600), os.Chtimes(path, date, date)))
		before, err := os.Stat(path)
		check(t, err)
		var got []task.File
		l.recorded = func(q *transport.ResultsRequest) { got = q.Files }
		for try := range 2 {
			w := &workspace.Workspace{Dir: dir, Results: []string{"*", ".*"}, Optional: []string{".*"}}
			if check(t, w.SaveAll(t.Context(), l.machines["a"].Attempts)); len(got) != 1 || os.FileMode(got[0].Mode) != before.Mode() || !got[0].Date().Equal(date) {
				t.Errorf("try %d: %+v", try, got)
			}
		}
	})
}

func TestLeaderHearsOfDatesOmissionsAndFailures(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		var dates, leftOut, failed bool
		l.recorded = func(q *transport.ResultsRequest) {
			dates, leftOut, failed = dates || task.AnyDate(q.Files), leftOut || len(q.LeftOut) > 0, failed || q.Failed
		}
		w, a := &workspace.Workspace{Dir: t.TempDir(), Results: []string{"*"}}, l.machines["a"].Attempts
		check(t, errors.Join(a.Fetch(t.Context(), w), os.WriteFile(w.Dir+"/out", nil, 0o600), os.WriteFile(w.Dir+"/.hidden", nil, 0o600)))
		check(t, errors.Join(w.SaveNow(t.Context(), a, []string{"out"}), w.SaveAll(t.Context(), a), w.SaveFailed(t.Context(), a)))
		if !dates || !leftOut || !failed {
			t.Errorf("dates %v, left out %v, failed %v; want all", dates, leftOut, failed)
		}
	})
}

// The leader must hear of it, because the files of an earlier failure are outdated.
func TestFailedTaskMayLeaveNoFile(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		var got *transport.ResultsRequest
		l.recorded = func(q *transport.ResultsRequest) { got = q }
		w := &workspace.Workspace{Dir: t.TempDir(), Results: []string{"*"}}
		if check(t, w.SaveFailed(t.Context(), l.machines["a"].Attempts)); got == nil || !got.Failed || len(got.Files) > 0 {
			t.Errorf("%+v", got)
		}
	})
}

func TestOnlyLargeResultsOnTheAnchorDoNotWaitForASlowCopy(t *testing.T) {
	tier.Slow(t)
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		a := l.machines["a"]
		go a.Run(t.Context())
		time.Sleep(61 * time.Second) // wait until the first periodic check has run
		for i, c := range []struct {
			anchor  task.NodeID
			content string
			resumes bool
			keepers int
			most    time.Duration
		}{
			{"a", film + "0", false, 1, quickCopy},
			{"a", film, false, 1, 0},
			{"a", "small", false, 2, time.Minute},
			{"a", film + "3", true, 2, time.Minute},
			{"b", film + "4", false, 2, time.Minute},
		} {
			keepers, began := 0, time.Now()
			l.recorded = func(q *transport.ResultsRequest) { keepers = len(q.Keepers) }
			w := &workspace.Workspace{Dir: t.TempDir(), Results: []string{"*"}, Anchor: c.anchor}
			check(t, os.WriteFile(filepath.Join(w.Dir, "out"), []byte(c.content), 0o600))
			if c.resumes {
				check(t, w.SaveNow(t.Context(), a.Attempts, []string{"out"}))
			} else {
				check(t, w.SaveAll(t.Context(), a.Attempts))
			}
			if took := time.Since(began); keepers != c.keepers || took > c.most {
				t.Errorf("case %d: %d copies after %v", i, keepers, took)
			}
			if c.anchor == "b" && (w.Sent.Bytes != int64(len(c.content)) || !near(w.Sent.Rate, rate)) {
				t.Errorf("sent %+v", w.Sent)
			}
		}
		if time.Sleep(70 * time.Second); len(l.copies()) != 2 {
			t.Errorf("later: copies on %v", l.copies())
		}
	})
}

func TestNoTaskWaitsForACopyThroughAVPN(t *testing.T) {
	for machines, want := range map[string]struct{ atOnce, later []task.NodeID }{
		"abc": {atOnce: []task.NodeID{"a", "c"}, later: []task.NodeID{"a", "c"}},
		"ab":  {atOnce: []task.NodeID{"a"}, later: []task.NodeID{"a", "b"}},
	} {
		onLAN(t, machines, func(t *testing.T, l *lan) {
			l.traveller = "b"
			go l.machines["a"].Run(t.Context())
			if copies, err := l.save(); err != nil || !slices.Equal(copies, want.atOnce) {
				t.Errorf("%s: the result was recorded with copies on %v (%v), want %v", machines, copies, err, want.atOnce)
			}
			time.Sleep(2 * time.Minute)
			if copies := l.copies(); !slices.Equal(copies, want.later) {
				t.Errorf("%s: later the copies are on %v, want %v", machines, copies, want.later)
			}
		})
	}
}
