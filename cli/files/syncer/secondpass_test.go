package syncer

import (
	"errors"
	"testing"
	"time"
)

// processedWorld has a source that has been changed in place once, and a corrected command.
func processedWorld(t *testing.T) *world {
	w := newWorld(t, "%.src")
	w.cfg.Force = true
	w.write("a.src", "1")
	w.wantRun(oneMade)
	w.wantWarning()
	w.wantKept()
	w.work = "v"
	return w
}

func TestSecondPassInPlaceIsAnnouncedAndKeepsTheEarlierContent(t *testing.T) {
	for _, unpredictable := range []bool{false, true} {
		w := processedWorld(t)
		w.unpredictable = unpredictable
		w.write("b.src", "2")
		w.placed = func(_, _ string) { w.wantWarning("second pass", "a.src (4 B)") }
		w.wantRun(Summary{Done: 2, Made: 2, Jobs: 1})
		w.wantWarning("second pass")
		w.wantFile("a.src", "v(w(1))")
		w.wantKept("w(1)")
		w.wantRun(Summary{Done: 2})
		w.wantWarning()
	}
}

func TestSecondPassThatNoPlanForeseesIsNamedAfterwards(t *testing.T) {
	w := processedWorld(t)
	w.unpredictable = true
	w.remove("a.src")
	w.write("b.src", "w(1)")
	w.wantRun(oneMade)
	w.wantWarning("second pass", "b.src")
	w.wantKept("w(1)")
}

func TestSecondPassIsKnownAfterAnInterruptionAtAnyStep(t *testing.T) {
	for last := 1; last <= 3; last++ { // after the submit, the task, and the note that its result is expected
		for _, losesJob := range []bool{false, true} {
			w, steps := processedWorld(t), 0
			w.between = func() error {
				steps++
				if steps == last {
					return errors.New("Ctrl-C")
				}
				return nil
			}
			if _, err := w.sync(); err == nil {
				t.Fatal("the run was not interrupted")
			}
			if losesJob {
				clear(w.jobs)
			}
			_, err := w.sync()
			w.must(err)
			w.wantWarning("second pass")
			w.wantFile("a.src", "v(w(1))")
			w.wantKept("w(1)")
		}
	}
}

func TestSecondPassKeepsNothingOnRequest(t *testing.T) {
	w := processedWorld(t)
	w.cfg.KeepFor = new(time.Duration(0))
	w.wantRun(oneMade)
	w.wantWarning("second pass", "not kept")
	w.wantKept()
}

func TestNewContentInPlaceGetsAFirstPass(t *testing.T) {
	w := processedWorld(t)
	w.write("a.src", "2")
	w.wantRun(oneMade)
	w.wantWarning()
	w.wantKept()
}

func TestSecondPassOfAnotherLineClaimsNoChange(t *testing.T) {
	w := processedWorld(t)
	w.cfg.Key = "another line"
	w.wantRun(oneMade)
	w.wantWarning("the earlier pass had another command")
	w.wantKept("w(1)")
}
