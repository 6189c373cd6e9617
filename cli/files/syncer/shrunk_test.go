package syncer

import (
	"strings"
	"testing"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

func TestShrunkResultIsInDoubtUntilItIsWholeAgain(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write("a.out", "w(")
	for range 3 {
		w.wantRun(oneDoubtful)
	}
	if got := w.plan.Doubts()[0]; got.Kind != Shrunk || !strings.Contains(got.Why, "4 to 2") {
		t.Errorf("got %+v, want a shrunk result with both sizes", got)
	}
	w.write("a.out", "w(1)") // the copy is finished
	w.wantRun(Summary{Done: 1})
}

func TestShrunkResultIsInDoubtIfItsSourceHasAnotherDate(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write("a.src", "1") // as cp -r does
	w.write("a.out", "w(")
	w.wantRun(oneDoubtful)
	w.wantRun(oneDoubtful)
}

func TestShrunkResultIsMadeAgainOnlyOnceItIsDeleted(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write("a.out", "my")
	w.cfg.Force, w.cfg.RetryFailed = true, true
	for _, keepFor := range []*time.Duration{nil, new(time.Duration(0))} {
		w.cfg.KeepFor = keepFor
		w.wantRun(oneDoubtful)
		w.wantFile("a.out", "my")
	}
	w.remove("a.out")
	w.wantRun(oneMade)
}

// A script shrinks the results each night, and accepts their folder.
func TestAcceptOfAFolderSettlesAllShrunkResultsOrNone(t *testing.T) {
	w := syncedWorld(t, "%.out", "%.log")
	w.write("a.out", "my")
	w.write("a.log", "my")
	w.wantAccepted(Summary{Done: 1}, ".")
	w.wantAccepted(Summary{Done: 1}, ".")
	w.write("a.log", "m")
	w.wantRun(oneDoubtful)
}

func TestAcceptedEditIsKeptWhenItsSourceChanges(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write("a.out", "my")
	w.wantAccepted(Summary{Done: 1}, "a.out")
	w.write("a.src", "2")
	w.wantRun(Summary{Failed: 1, NewlyFailed: 1})
	w.wantFile("a.out", "my")
	w.cfg.Force = true
	w.wantRun(oneMade)
	w.wantKept("my")
}

func TestAcceptedEditOfAResultWithoutAChecksumIsStillAnEdit(t *testing.T) {
	accepted := snapshot{path: "a.out", Size: 4}.asAcceptedEdit(Stamp{Size: 2})
	there := &file{Stamp: Stamp{Size: 2}, sum: filestore.SumOfText("my"), read: true}
	if accepted.Size != 2 || there.mayMatch(t.Context(), accepted) {
		t.Errorf("got %+v, want the new size, and no match with the edited file", accepted)
	}
}

func TestResultThatAnotherCommandHasShrunkInPlaceIsNotInDoubt(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write("a.out", "opt")
	w.ledger.receipts[w.path("a.out")] = Receipt{Size: 3, Sum: filestore.SumOfText("opt"), IsInPlace: true}
	w.wantRun(Summary{Done: 1})
	w.write("a.out", "op")
	w.wantRun(oneDoubtful)
}

func TestOneAcceptSettlesAShrunkResultOfAStoppedTask(t *testing.T) {
	w := newWorld(t, "%.out")
	w.stop = task.StopPipe
	w.write("a.src", "1")
	w.wantRun(Summary{Doubtful: 1, Made: 1, MadeInDoubt: 1, Jobs: 1})
	w.write("a.out", "my")
	w.wantRun(oneDoubtful)
	w.wantAccepted(Summary{Done: 1}, "a.out")
}

func TestFileThatShrinksAfterWorkInPlaceIsAChangedSource(t *testing.T) {
	w := newWorld(t, "%.src")
	w.cfg.Force = true
	w.write("a.src", "1")
	w.wantRun(oneMade)
	w.write("a.src", "2")
	w.wantRun(oneMade)
}
