package syncer

import (
	"errors"
	"testing"
)

// inPlaceWith returns a world that changes the file a.src in place.
func inPlaceWith(t *testing.T, content string) *world {
	w := newWorld(t, "%.src")
	w.cfg.Force, w.cfg.RetryFailed = true, true
	w.write("a.src", content)
	return w
}

var oneFailed = Summary{Failed: 1, NewlyFailed: 1, Jobs: 1}

func TestFileThatRetryHasDeliveredInPlaceIsDone(t *testing.T) {
	for name, prepare := range map[string]func(w *world){
		"after a failure": func(w *world) {},
		"without the job": func(w *world) { w.ledger.isDown = true },
		"by an older job": func(w *world) { w.wantRun(oneFailed) },
	} {
		t.Run(name, func(t *testing.T) {
			w := inPlaceWith(t, "bad")
			w.wantRun(oneFailed)
			prepare(w)
			w.retry("j1", "a.src", "lucky")
			w.deliverOutside("j1", "a.src", "w(lucky)")
			w.wantRun(Summary{Done: 1})
			w.ledger.isDown = false
			w.wantRun(Summary{Done: 1})
			w.wantFile("a.src", "w(lucky)")
			w.wantWarning()
		})
	}
}

func TestFileThatGetHasDeliveredInPlaceAfterAnInterruptionIsDone(t *testing.T) {
	w := inPlaceWith(t, "1")
	w.between = func() error {
		if w.jobs["j1"].read["a.src"] != "" {
			return errors.New("Ctrl-C")
		}
		return nil
	}
	if _, err := w.sync(); err == nil {
		t.Fatal("the run has ended without an error, want Ctrl-C")
	}
	w.between = func() error { return nil }
	w.deliverOutside("j1", "a.src", "w(1)")
	w.wantRun(Summary{Done: 1})
	w.wantFile("a.src", "w(1)")
}

func TestSecondPassOfARetryIsNotFetched(t *testing.T) {
	w := inPlaceWith(t, "1")
	w.wantRun(oneMade)
	w.retry("j1", "a.src", "w(1)")
	w.wantRun(Summary{Done: 1})
	w.wantWarning("a.src", "a second pass in place", "get j1 --force --second-pass")
	w.wantRun(Summary{Done: 1})
	w.wantWarning()
	w.wantFile("a.src", "w(1)")
}

func TestRetryInPlaceDuringARunGivesNoSecondPass(t *testing.T) {
	w := inPlaceWith(t, "1")
	w.write("b.src", "2")
	w.onceWhen(func() bool { return w.read("b.src") == "w(2)" }, func() { w.retry("j2", "a.src", "w(1)") })
	w.wantRun(Summary{Done: 2, Made: 2, Jobs: 1})
	w.wantFile("a.src", "w(1)")
}

func TestSecondPassThatRetryHasDeliveredGetsNoThird(t *testing.T) {
	w := inPlaceWith(t, "1")
	w.wantRun(oneMade)
	w.retry("j1", "a.src", "w(1)")
	w.deliverOutside("j1", "a.src", "w(w(1))")
	w.wantRun(Summary{Done: 1})
	w.wantWarning()
	w.wantFile("a.src", "w(w(1))")
}

func TestEditAfterADeliveryInPlaceIsProcessed(t *testing.T) {
	w := inPlaceWith(t, "bad")
	w.wantRun(oneFailed)
	w.deliverOutside("j1", "a.src", "w(lucky)")
	w.write("a.src", "mine")
	w.wantRun(oneMade)
	w.wantFile("a.src", "w(mine)")
}

func TestResultOfAnotherCommandIsProcessedInPlace(t *testing.T) {
	w := inPlaceWith(t, "1")
	w.wantRun(oneMade)
	w.deliverOutside("other", "a.src", "resized")
	w.wantRun(oneMade)
	w.wantFile("a.src", "w(resized)")
	w.wantWarning()
}

// The manifest of an earlier release does not name the job of a failed file.
func TestFailedFileThatAnUnknownJobHasReplacedNeedsASecondPass(t *testing.T) {
	w := inPlaceWith(t, "bad")
	w.wantRun(oneFailed)
	w.deliverOutside("", "a.src", "w(lucky)")
	w.wantRun(oneRefused)
	w.wantFile("a.src", "w(lucky)")
}
