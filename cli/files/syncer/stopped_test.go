package syncer

import (
	"os"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
)

// stoppedWorld has one source, whose task has succeeded after it was told to stop.
func stoppedWorld(t *testing.T, checker Checker) *world {
	w := newWorld(t, "%.out")
	w.checker, w.cfg.RetryFailed, w.stop = checker, true, task.StopDrain
	w.write("a.src", "1")
	w.wantRun(Summary{Doubtful: 1, Made: 1, MadeInDoubt: 1, Jobs: 1})
	w.wantFile("a.out", "w(1)")
	w.stop = ""
	return w
}

func TestResultOfAStoppedTaskIsInDoubtUntilItIsMadeAgain(t *testing.T) {
	for _, checker := range []Checker{nil, textChecker{}} {
		w := stoppedWorld(t, checker)
		w.wantRun(oneDoubtful)
		w.write("a.src", "1") // only the dates change
		w.write("a.out", "w(1)")
		w.wantRun(oneDoubtful)
		w.must(os.Rename(w.path("a.src"), w.path("b.src")))
		w.must(os.Rename(w.path("a.out"), w.path("b.out")))
		w.wantRun(oneDoubtful)
		if why := w.plan.Doubts()[0].Why; !strings.Contains(why, string(task.StopDrain)) {
			t.Errorf("the reason is %q", why)
		}
		w.cfg.Force = true
		w.wantRun(oneMade)
		w.wantRun(Summary{Done: 1})
	}
}

func TestResultOfAStoppedTaskIsSettledByAChange(t *testing.T) {
	for _, checker := range []Checker{nil, textChecker{}} {
		w := stoppedWorld(t, checker)
		w.write("a.out", "w(2)")
		w.wantRun(Summary{Done: 1})
		w.wantRun(Summary{Done: 1})
	}
}

func TestResultOfAStoppedTaskStaysInDoubtWithoutItsSource(t *testing.T) {
	w := stoppedWorld(t, nil)
	w.remove("a.src")
	w.wantRun(oneDoubtful)
	w.remove("a.out")
	w.wantRun(Summary{})
}

func TestResultOfAStoppedTaskNeverReplacesItsSource(t *testing.T) {
	w := newWorld(t, "%.src", "%.out")
	w.cfg.Force, w.stop = true, task.StopDrain
	w.write("a.src", "1")
	w.wantRun(Summary{Failed: 1, NewlyFailed: 1, Jobs: 1})
	w.wantFile("a.src", "1")
	w.wantFile("a.out", "")
	w.stop = ""
	w.wantRun(oneMade) // also on a schedule, which retries no failure
	w.wantFile("a.src", "w(1)")
}

// outdatedWorld has a whole result that could be made again, and a new command whose task will be told to stop.
func outdatedWorld(t *testing.T) *world {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.wantRun(oneMade)
	w.work, w.stop = "v", task.StopDrain
	return w
}

func TestResultOfAStoppedTaskKeepsTheFileThatItReplaces(t *testing.T) {
	w := outdatedWorld(t)
	_, err := w.sync()
	w.must(err)
	w.wantFile("a.out", "v(1)")
	w.wantKept("w(1)")
}

func TestResultOfAStoppedTaskReplacesNothingIfNothingIsKept(t *testing.T) {
	w := outdatedWorld(t)
	w.cfg.KeepFor = new(time.Duration(0))
	w.write("b.src", "2")
	w.wantRun(Summary{Failed: 1, NewlyFailed: 1, Doubtful: 1, Made: 1, MadeInDoubt: 1, Jobs: 1})
	w.wantFile("a.out", "w(1)")
	w.wantFile("b.out", "v(2)")
	w.stop = ""
	_, err := w.sync()
	w.must(err)
	w.wantFile("a.out", "v(1)")
}

func TestEmptyResultOfAStoppedTaskShowsNoMarker(t *testing.T) {
	w := markedWorld(t, "%.ok")
	w.write("d.src", "4")
	w.stop = task.StopDrain
	w.wantRun(Summary{Doubtful: 4, Made: 1, MadeInDoubt: 1, Jobs: 1})
}

func TestOutputOfAStoppedRowIsInDoubt(t *testing.T) {
	s := newSweep(t, 0)
	s.cfg.RetryFailed, s.stop = true, task.StopDrain
	s.wantRuns(1, "a")
	s.stop = ""
	if sum := s.wantRuns(1, "a", "b"); sum.Doubtful != 1 || sum.Done != 1 {
		t.Errorf("%+v", sum)
	}
	s.wantPrinted("w(a:)#1", "w(b:)#2")
	s.cfg.Force = true
	if sum := s.wantRuns(1, "a", "b"); sum.Done != 2 {
		t.Errorf("%+v", sum)
	}
}
