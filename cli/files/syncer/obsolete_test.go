package syncer

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
)

// pagesWorld has a command that writes the pages of a source into a folder, which only that task fills.
func pagesWorld(t *testing.T) *world {
	w := newWorld(t, "%/1", "%/2", "%/3")
	w.ownFolder = w.path("a")
	w.must(os.Mkdir(w.ownFolder, 0o777))
	w.write("a.src", "1")
	return w
}

// shrinkingWorld has made three pages of a source, which has changed since, and now yields one.
func shrinkingWorld(t *testing.T) *world {
	w := pagesWorld(t)
	w.unpredictable = true
	w.wantRun(oneMade)
	w.write("a.src", "2")
	w.results = w.results[:1]
	return w
}

func TestResultsThatAFolderNoLongerHasMoveAway(t *testing.T) {
	for name, change := range map[string]func(w *world){
		"another source":  func(*world) {},
		"another command": func(w *world) { w.write("a.src", "1"); w.work = "v" },
		"a new name":      func(w *world) { w.results = []string{"%/1", "%/new"} },
	} {
		w := shrinkingWorld(t)
		change(w)
		w.wantRun(oneMade)
		w.wantFile("a/2", "")
		w.wantFile("a/3", "")
		kept, _ := filepath.Glob(w.path(".lanjobs-replaced/*/a/?"))
		if len(kept) != 3 || !strings.Contains(w.said.String(), "a/2, a/3") {
			t.Errorf("%s: %q are kept, want all three pages and a note\n%s", name, kept, &w.said)
		}
		w.wantRun(Summary{Done: 1})
	}
}

func TestFileThatRetryHasAddedToAResultFolderMovesAwayToo(t *testing.T) {
	w := shrinkingWorld(t)
	w.deliverOutside("j1", "a/retried", "w(1)")
	w.deliverOutside("other", "a/foreign", "kept")
	w.wantRun(oneMade)
	w.wantFile("a/retried", "")
	w.wantFile("a/foreign", "kept")
}

func TestMovedObsoleteResultExpiresLikeAReplacedOne(t *testing.T) {
	w := shrinkingWorld(t)
	w.wantRun(oneMade)
	w.cfg.KeepFor = new(time.Duration(0))
	w.wantRun(Summary{Done: 1})
	w.wantKept()
}

func TestObsoleteResultThatMayBeWantedStaysAndIsNamedOnce(t *testing.T) {
	for name, change := range map[string]func(w *world){
		"it was edited":               func(w *world) { w.write("a/2", "mine"); w.cfg.Force = true },
		"the user collects the files": func(w *world) { w.ownFolder = "" },
		"nothing is made":             func(w *world) { w.results = nil },
	} {
		t.Run(name, func(t *testing.T) {
			w := shrinkingWorld(t)
			change(w)
			before := w.read("a/2")
			w.wantRun(oneMade)
			w.wantWarning("a/2")
			w.wantFile("a/2", before)
			w.ownFolder = ""
			w.write("a.src", "3")
			w.wantRun(oneMade)
			w.wantWarning()
		})
	}
}

func TestObsoleteResultOfAStoppedTaskStaysUntilAWholeRun(t *testing.T) {
	w := shrinkingWorld(t)
	w.stop = task.StopDrain
	w.wantRun(Summary{Doubtful: 1, Made: 1, MadeInDoubt: 1, Jobs: 1})
	w.wantFile("a/2", "w(1)")
	w.stop, w.cfg.Force, w.cfg.RetryFailed = "", true, true
	w.wantRun(oneMade)
	w.wantFile("a/2", "")
}

func TestObsoleteResultThatAnotherItemHasStays(t *testing.T) {
	w := newWorld(t, "%-1", "common")
	w.unpredictable = true
	w.write("a.src", "1")
	w.write("b.src", "1")
	w.wantRun(Summary{Done: 2, Made: 2, Jobs: 1})
	w.write("a.src", "2")
	w.results = w.results[:1]
	w.wantRun(Summary{Done: 2, Made: 1, Jobs: 1})
	w.wantWarning()
	w.wantFile("common", "w(1)")
}

func TestAdoptedObsoleteResultMovesOnlyIfAJobHasMadeIt(t *testing.T) {
	w := pagesWorld(t)
	w.write("a/1", "w(1)")
	w.write("a/2", "w(1)")
	w.write("a/3", "mine")
	w.cfg.TrustsExisting = true
	w.madeOutside = func(ctx context.Context, _ Item, path string, _ task.Sum) *ExternalResult {
		if filepath.Base(path) == "3" {
			return nil
		}
		return &ExternalResult{Sum: SumOf(ctx, path)}
	}
	w.wantRun(Summary{Done: 1})
	w.write("a.src", "2")
	w.results = w.results[:1]
	w.wantRun(oneMade)
	w.wantWarning("a/3")
	w.wantFile("a/2", "")
	w.wantFile("a/3", "mine")
}

func TestEarlierVersionsGetOnlyANote(t *testing.T) {
	w := shrinkingWorld(t)
	w.ownFolder = ""
	w.results = []string{"%/tuesday"}
	w.wantRun(oneMade)
	w.wantWarning()
	w.wantFile("a/2", "w(1)")
	if !strings.Contains(w.said.String(), "a/1, a/2, a/3") {
		t.Errorf("it says %q", &w.said)
	}
}
