package syncer

import (
	"context"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

func TestResultOfAnotherJobIsMadeAgainAndKept(t *testing.T) {
	w := newWorld(t, "%.out")
	isOutdated := map[task.Sum]bool{filestore.SumOfText("old"): true, filestore.SumOfText("forced"): true, filestore.SumOfText("w(2)"): false}
	w.madeOutside = func(ctx context.Context, _ Item, path string, except task.Sum) *ExternalResult {
		sum := SumOf(ctx, path)
		outdated, isKnown := isOutdated[sum]
		if !isKnown || sum == except {
			return nil
		}
		return &ExternalResult{Sum: sum, IsStale: outdated}
	}
	for name, text := range map[string]string{"a.src": "1", "b.src": "2", "c.src": "3"} {
		w.write(name, text)
	}
	w.write("a.out", "old")
	w.write("b.out", "w(2)")
	w.write("c.out", "a stranger's")
	w.cfg.TrustsExisting = true
	w.wantRun(Summary{Done: 3, Made: 1, Jobs: 1})
	w.wantFile("a.out", "w(1)")
	w.wantFile("c.out", "a stranger's")
	w.write("a.out", "forced")
	w.write("b.out", "an edit")
	w.wantRun(Summary{Done: 3, Made: 1, Jobs: 1})
	w.wantFile("a.out", "w(1)")
	w.wantFile("b.out", "an edit")
	w.wantKept("forced", "old")
}

func TestDoubtfulResultOfAnotherJobIsMadeAgainAndKept(t *testing.T) {
	w := newWorld(t, "%.out")
	cut := filestore.SumOfText("w(")
	w.madeOutside = func(ctx context.Context, _ Item, path string, _ task.Sum) *ExternalResult {
		if SumOf(ctx, path) != cut {
			return nil
		}
		return &ExternalResult{Sum: cut, IsInDoubt: true}
	}
	w.write("a.src", "1")
	for range 2 { // before the first run, and in the place of a recorded result
		w.write("a.out", "w(")
		w.wantRun(oneMade)
		w.wantFile("a.out", "w(1)")
	}
	w.wantKept("w(", "w(")
}

func TestResultThatNothingVouchesForFailsOnlyItsItem(t *testing.T) {
	for _, force := range []bool{false, true} {
		w := newWorld(t, "%.out")
		w.write("a.src", "1")
		w.write("b.src", "2")
		w.write("a.out", "half")
		w.wantRun(Summary{Done: 1, Made: 1, Failed: 1, NewlyFailed: 1, Jobs: 1})
		w.wantMissingConsent(Consent{SkipExisting: true})
		w.wantRun(Summary{Done: 1, Failed: 1}) // a schedule reports it once
		w.wantFile("a.out", "half")
		w.cfg.Force, w.cfg.TrustsExisting = force, !force
		if force {
			w.wantRun(Summary{Done: 2, Made: 1, Jobs: 1})
			w.wantKept("half")
		} else {
			w.wantRun(Summary{Done: 2})
		}
		w.cfg.Force, w.cfg.TrustsExisting = false, false
		w.wantRun(Summary{Done: 2})
	}
}

func TestReceiptVouchesEvenForAnEmptyResult(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.write("a.out", "")
	w.madeOutside = func(ctx context.Context, _ Item, path string, _ task.Sum) *ExternalResult {
		return &ExternalResult{Sum: SumOf(ctx, path)}
	}
	w.wantRun(Summary{Done: 1})
	w.wantRun(Summary{Done: 1})
}
