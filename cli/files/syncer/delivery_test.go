package syncer

import (
	"io/fs"
	"strings"
	"testing"
	"time"
)

// duringTheJob lets something happen once, after the task has read its source.
func (w *world) duringTheJob(happen func()) {
	steps := 0
	w.between = func() error {
		steps++
		if steps == 2 {
			happen()
		}
		return nil
	}
}

func TestSourceThatIsTouchedDuringItsJobGetsItsResult(t *testing.T) {
	for _, result := range []string{"%.out", "%.src"} {
		for _, large := range []bool{false, true} {
			w := newWorld(t, result)
			w.large, w.cfg.Force = large, true
			w.writeAt("a.src", "1", time.Unix(5e8, 0))
			w.duringTheJob(func() { w.writeAt("a.src", "1", time.Unix(5e8, 0)) })
			w.wantRun(oneMade)
			w.wantRun(Summary{Done: 1})
			if result == "%.src" {
				w.wantKept("1")
			} else {
				w.wantKept()
			}
		}
	}
}

func TestEditThatKeepsSizeAndDateIsNoticedDuringTheJob(t *testing.T) {
	for result, large := range map[string]bool{"%.out": false, "%.src": true} {
		w := newWorld(t, result)
		w.large, w.cfg.Force = large, true
		w.writeAt("a.src", "1", time.Unix(5e8, 0))
		w.duringTheJob(func() { w.writeAt("a.src", "2", time.Unix(5e8, 0)) })
		w.wantRun(Summary{Waiting: 1, Jobs: 1})
		w.wantRun(oneMade)
		w.wantFile(w.resultsOf("a.src")[0], "w(2)")
	}
}

func TestEditIsNoticedIfAWildcardHidesThatTheWorkIsInPlace(t *testing.T) {
	w := newWorld(t, "%.src")
	w.large, w.unpredictable, w.cfg.Force = true, true, true
	w.writeAt("a.src", "1", time.Unix(5e8, 0))
	w.duringTheJob(func() { w.writeAt("a.src", "2", time.Unix(5e8, 0)) })
	w.wantRun(Summary{Waiting: 1, Jobs: 1})
	w.wantFile("a.src", "2")
}

func TestResultThatCannotBeWrittenFailsAloneAndIsNotMadeAgain(t *testing.T) {
	w := newWorld(t, "%.out")
	for _, name := range []string{"a", "b", "c"} {
		w.write(name+".src", name)
	}
	w.refuses = func(name string) error {
		if name == "a.out" {
			return fs.ErrPermission
		}
		return nil
	}
	w.wantRun(Summary{Done: 2, Made: 2, Failed: 1, NewlyFailed: 1, Jobs: 2})
	w.wantRun(Summary{Done: 2, Failed: 1, Jobs: 1})
	w.refuses = func(string) error { return nil }
	if w.wantRun(Summary{Done: 3, Made: 1, Jobs: 1}); w.started != 3 {
		t.Errorf("%d items were started", w.started)
	}
}

func TestFullDiskKeepsTheJobAndStartsNoOther(t *testing.T) {
	w := newWorld(t, "%.out")
	for _, name := range []string{"a", "b", "c"} {
		w.write(name+".src", name)
	}
	w.refuses = func(string) error { return errFull }
	for range 2 {
		if _, err := w.sync(); err == nil || !strings.Contains(err.Error(), "is full") || w.started != 2 {
			t.Fatalf("%d items were started: %v", w.started, err)
		}
	}
	w.refuses = func(string) error { return nil }
	if w.wantRun(Summary{Done: 3, Made: 3, Jobs: 2}); w.started != 3 {
		t.Errorf("%d items were started", w.started)
	}
}

func TestSourcesThatMustBeUploadedGetSeveralJobs(t *testing.T) {
	w := newWorld(t, "%.out")
	w.maxBytes = 3
	w.write("a.src", "12345")
	w.write("b.src", "1")
	w.wantRun(Summary{Done: 2, Made: 2, Jobs: 2})
}

func TestFailedTaskWhoseSourceHasChanged(t *testing.T) {
	failed := Summary{Failed: 1, NewlyFailed: 1, Jobs: 1}
	for _, c := range []struct {
		isTyped, isAbsolute, isRemoved bool
		want                           Summary
	}{
		{isTyped: true, want: failed},
		{isAbsolute: true, want: failed},
		{isAbsolute: true, isRemoved: true, want: failed},
		{want: Summary{Waiting: 1, Jobs: 1}},
		{isTyped: true, isRemoved: true, want: Summary{Jobs: 1}},
	} {
		w := newWorld(t, "%.out")
		w.cfg.RetryFailed, w.hasAbsoluteItems = c.isTyped, c.isAbsolute
		w.write("a.src", "bad")
		w.duringTheJob(func() {
			w.write("a.src", "good")
			if c.isRemoved {
				w.remove("a.src")
			}
		})
		w.wantRun(c.want)
		if !c.isRemoved {
			w.cfg.RetryFailed, w.hasAbsoluteItems = false, false
			w.wantRun(oneMade)
		}
	}
}

func TestChangeDuringTheJobIsAWarning(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.duringTheJob(func() { w.write("a.src", "2") })
	w.wantRun(Summary{Waiting: 1, Jobs: 1})
	w.wantWarning("a.src", "changed during its job")
}
