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

// shrinkingWorld has made three pages of a source, which has changed since, and now yields one.
func shrinkingWorld(t *testing.T) *world {
	w := newWorld(t, "%-1", "%-2", "%-3")
	w.unpredictable = true
	w.write("a.src", "1")
	w.wantRun(oneMade)
	w.write("a.src", "2")
	w.results = w.results[:1]
	return w
}

// wantLastWarning checks the warning about the files that stay, which follows that about the moved ones.
func (w *world) wantLastWarning(text string) {
	w.t.Helper()
	warnings := strings.Split(strings.TrimSpace(w.warned.String()), "\n")
	if strings.Contains(warnings[0], "warning: moved") {
		warnings = warnings[1:]
	}
	if len(warnings) != 1 || !strings.Contains(warnings[0], text) {
		w.t.Fatalf("the warnings are %q, want %q", warnings, text)
	}
}

// endingContext is cancelled once its error has been read so many times.
type endingContext struct {
	context.Context
	cancel context.CancelFunc
	reads  int
}

func (c *endingContext) Err() error {
	if c.reads == 0 {
		c.cancel()
	}
	c.reads--
	return c.Context.Err()
}

// The end of a job cancels the look at its results so far, at any moment.
func TestResultsMoveAwayWhereverAnEarlyLookWasCancelled(t *testing.T) {
	for reads := range 12 {
		w := shrinkingWorld(t)
		ctx, cancel := context.WithCancel(t.Context())
		w.earlyLook = &endingContext{ctx, cancel, reads}
		w.wantRun(oneMade)
		w.wantFile("a-2", "")
		w.wantFile("a-3", "")
		cancel()
	}
}

func TestResultsThatAreNoLongerMadeMoveAway(t *testing.T) {
	for name, change := range map[string]func(w *world){
		"source":  func(*world) {},
		"command": func(w *world) { w.write("a.src", "1"); w.work = "v" },
	} {
		w := shrinkingWorld(t)
		change(w)
		w.wantRun(oneMade)
		w.wantWarning("a-2, a-3")
		w.wantFile("a-2", "")
		w.wantFile("a-3", "")
		kept := contentsIn(w.path(".lanjobs-replaced"))
		if len(kept) < 2 {
			t.Errorf("another %s: %q are kept\n%s", name, kept, &w.said)
		}
		w.wantRun(Summary{Done: 1})
	}
}

func TestMovedObsoleteResultNeverExpires(t *testing.T) {
	w := shrinkingWorld(t)
	w.wantRun(oneMade)
	w.cfg.KeepFor = new(time.Duration(0))
	w.wantRun(Summary{Done: 1})
	kept, _ := filepath.Glob(w.path(".lanjobs-replaced/*/a-?"))
	if got := strings.Join(task.Map(kept, filepath.Base), " "); got != "a-2 a-3" {
		t.Errorf("%q are kept, want only the results that nothing has replaced", got)
	}
}

func TestObsoleteResultThatMayBeWantedStaysAndIsNamedOnce(t *testing.T) {
	for name, change := range map[string]func(w *world){
		"it was edited":     func(w *world) { w.write("a-2", "mine"); w.cfg.Force = true },
		"nothing is kept":   func(w *world) { w.cfg.KeepFor = new(time.Duration(0)) },
		"the names are new": func(w *world) { w.results = []string{"%-1", "%-v2"} },
		"nothing is made":   func(w *world) { w.results = nil },
	} {
		t.Run(name, func(t *testing.T) {
			w := shrinkingWorld(t)
			change(w)
			before := w.read("a-2")
			w.wantRun(oneMade)
			w.wantLastWarning("a-2")
			w.write("a.src", "3")
			w.wantRun(oneMade)
			w.wantWarning()
			w.wantFile("a-2", before)
		})
	}
}

func TestObsoleteResultOfAStoppedTaskStaysUntilAWholeRun(t *testing.T) {
	w := shrinkingWorld(t)
	w.stop = task.StopDrain
	w.wantRun(Summary{Doubtful: 1, Made: 1, MadeInDoubt: 1, Jobs: 1})
	w.wantFile("a-2", "w(1)")
	w.stop, w.cfg.Force, w.cfg.RetryFailed = "", true, true
	w.wantRun(oneMade)
	w.wantFile("a-2", "")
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
	w := newWorld(t, "%-1", "%-2", "%-3")
	w.write("a.src", "1")
	w.write("a-1", "w(1)")
	w.write("a-2", "w(1)")
	w.write("a-3", "mine")
	w.cfg.TrustsExisting = true
	w.madeOutside = func(ctx context.Context, _ Item, path string, _ task.Sum) *ExternalResult {
		if w.read(filepath.Base(path)) != "w(1)" {
			return nil
		}
		return &ExternalResult{Sum: SumOf(ctx, path)}
	}
	w.wantRun(Summary{Done: 1})
	w.write("a.src", "2")
	w.results = w.results[:1]
	w.wantRun(oneMade)
	w.wantLastWarning("a-3")
	w.wantFile("a-2", "")
	w.wantFile("a-3", "mine")
}

func TestEarlierVersionsGetOnlyANote(t *testing.T) {
	w := shrinkingWorld(t)
	w.results = []string{"%-tuesday"}
	w.wantRun(oneMade)
	w.wantWarning()
	w.wantFile("a-2", "w(1)")
	if !strings.Contains(w.said.String(), "a-1, a-2, a-3") {
		t.Errorf("it says %q", &w.said)
	}
}

// folderWorld has made three pages of a source in a folder that only its task fills. The source has changed since.
func folderWorld(t *testing.T) *world {
	w := newWorld(t, "%/1", "%/2", "%/sub/3")
	w.ownFolder, w.unpredictable = w.path("a"), true
	w.must(os.MkdirAll(w.path("a/sub"), 0o777))
	w.write("a.src", "1")
	w.wantRun(oneMade)
	w.write("a.src", "2")
	return w
}

func TestResultFolderLosesFilesOnlyIfItHasAnEarlierName(t *testing.T) {
	w := folderWorld(t)
	w.cfg.KeepFor = new(time.Duration(0))
	w.results = []string{"%/1", "%/new"}
	w.wantRun(oneMade)
	w.wantWarning("a/2, a/sub/3")
	w.wantRun(Summary{Done: 1})
	w.wantKept("w(1)", "w(1)")
	if exists(w.path("a/sub")) {
		t.Error("the emptied folder has stayed")
	}

	w.write("a.src", "3")
	w.results = []string{"%/tuesday"}
	w.wantRun(oneMade)
	w.wantWarning()
	w.wantFile("a/new", "w(2)")
}

func TestFileThatRetryHasAddedToAResultFolderMovesAwayToo(t *testing.T) {
	w := folderWorld(t)
	w.results = w.results[:1]
	w.deliverOutside("j1", "a/retried", "w(1)")
	w.deliverOutside("other", "a/foreign", "kept")
	w.wantRun(oneMade)
	w.wantFile("a/retried", "")
	w.wantFile("a/foreign", "kept")
}

func TestObsoleteResultInTheWayLeavesFirst(t *testing.T) {
	w := folderWorld(t)
	w.results = []string{"%/2/a", "%/sub"}
	w.refuses = func(name string) error { return os.MkdirAll(filepath.Dir(w.path(name)), 0o777) }
	w.wantRun(oneMade)
	w.wantFile("a/2/a", "w(2)")
	w.wantFile("a/sub", "w(2)")
	w.wantKept("w(1)", "w(1)", "w(1)")
	w.wantRun(Summary{Done: 1})
}
