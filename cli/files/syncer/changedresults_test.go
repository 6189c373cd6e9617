package syncer

import (
	"os"
	"testing"

	"lanjobs/node/files/filestore"
)

func TestResultThatDiffersFromItsRecordIsInDoubtUntilItIsRemoved(t *testing.T) {
	for name, change := range map[string]func(w *world){
		"cut short":                   func(w *world) { w.write("a.out", "w(") },
		"an old one of the same size": func(w *world) { w.write("a.out", "w(0)") },
		"a folder":                    func(w *world) { w.remove("a.out"); w.must(os.Mkdir(w.path("a.out"), 0o777)) },
	} {
		t.Run(name, func(t *testing.T) {
			w := syncedWorld(t, "%.out")
			change(w)
			w.wantRun(Summary{Doubtful: 1})
			w.cfg.Force, w.cfg.RetryFailed = true, true // it may be an edit
			w.wantRun(Summary{Doubtful: 1})
			w.must(os.Rename(w.path("a.src"), w.path("a.moved.src")))
			w.wantRun(Summary{Doubtful: 1})
			w.remove("a.out")
			w.wantRun(oneMade)
		})
	}
}

func TestResultWithOnlyAnotherDateIsUpToDate(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write("a.out", w.read("a.out"))
	w.wantRun(Summary{Done: 1})
}

func TestAcceptedEditStillNeedsForceToBeReplaced(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write("a.out", "my own text")
	w.wantAccepted(Summary{Done: 1}, "a.out")
	w.write("a.src", "2")
	w.wantRun(oneRefused)
	w.wantRun(Summary{Failed: 1})
	w.wantFile("a.out", "my own text")
	w.cfg.Force = true
	w.wantRun(oneMade)
	w.wantKept("my own text")
}

func TestResultThatAnotherCommandHasChangedInPlaceIsUpToDate(t *testing.T) {
	const optimized = "x"
	w := syncedWorld(t, "%.out")
	w.write("a.out", optimized)
	w.ledger.receipts[w.path("a.out")] = Receipt{Job: "other", Size: int64(len(optimized)), Sum: filestore.SumOfText(optimized), IsInPlace: true}
	w.wantRun(Summary{Done: 1})
}

func TestItemWhoseResultIsLostDuringARunWaits(t *testing.T) {
	for name, change := range map[string]func(w *world){
		"removed":   func(w *world) { w.remove("a.out") },
		"cut short": func(w *world) { w.write("a.out", "w") },
	} {
		t.Run(name, func(t *testing.T) {
			w := syncedWorld(t, "%.out")
			w.write("b.src", "2")
			w.placed = func(_, _ string) { change(w) }
			w.wantRun(Summary{Done: 1, Made: 1, Waiting: 1, Jobs: 1})
			w.wantWarning("a.src waits", "its result")
		})
	}
}

// retagAsEarlierReleases gives the result of a.src its current change tag, whatever its content, and leaves the note as it is.
func (w *world) retagAsEarlierReleases() {
	f, err := Open(w.t.Context(), w.cfg)
	w.must(err)
	defer f.Close()
	e := f.store.manifest.get("a.src")
	e.results = []snapshot{f.scanner.tagResult(e.results[0])}
	f.store.manifest.put(e)
	w.must(f.store.save())
}

func TestResultThatWasCutShortUnderAnEarlierReleaseIsInDoubt(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write("a.out", "w(")
	w.retagAsEarlierReleases()
	w.wantRun(oneDoubtful)
}
