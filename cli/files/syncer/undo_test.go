package syncer

import (
	"errors"
	"testing"
)

func TestUndoRunsNothingAndCancelsTheJobOfTheTypo(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.wantRun(Summary{Done: 1, Made: 1, Jobs: 1})
	w.work = "typo"
	w.between = func() error {
		if len(w.jobs["j2"].read) > 0 {
			return errors.New("Ctrl-C")
		}
		return nil
	}
	_, _ = w.sync()
	w.work = "w"
	w.wantRun(Summary{Done: 1})
	if w.jobs["j2"] != nil || !w.plan.NeedsCluster() {
		t.Error("the job of the typo still runs")
	}
}

func TestUndoRunsAgainIfTheResultIsNotTheEarlierOne(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.wantRun(Summary{Done: 1, Made: 1, Jobs: 1})
	w.work = "other"
	w.between = func() error {
		if w.read("a.out") == "other(1)" {
			return errors.New("Ctrl-C")
		}
		return nil
	}
	_, _ = w.sync()
	w.work, w.between = "w", func() error { return nil }
	w.wantRun(Summary{Done: 1, Made: 1, Jobs: 1})
	w.wantFile("a.out", "w(1)")
}

// A task that runs in the folder itself writes over the result. With the earlier entry back, half a file would pass for an edit by the user.
func TestUndoDoesNotTrustAResultThatTheTypoHasWrittenOver(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.wantRun(Summary{Done: 1, Made: 1, Jobs: 1})
	w.work = "typo"
	w.between = func() error {
		if len(w.jobs["j2"].read) == 0 {
			return nil
		}
		w.write("a.out", "half")
		return errors.New("Ctrl-C")
	}
	_, _ = w.sync()
	w.work, w.between = "w", func() error { return nil }
	w.wantRun(Summary{Failed: 1, NewlyFailed: 1})
	w.wantFile("a.out", "half")
}
