package series

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/system/sysclock"
)

// sweep is an invocation over fig.tex and main.tex in a folder with their PDFs and its own log.
type sweep struct {
	t       *testing.T
	dir     string
	results string
	own     []string // what a placeholder sends
}

func newSweep(t *testing.T, results string, own ...string) *sweep {
	w := &sweep{t: t, dir: t.TempDir(), results: results, own: own}
	for _, name := range []string{"fig.pdf", "fig.tex", "log", "main.pdf", "main.tex"} {
		w.write(name, "first")
	}
	return w
}

func (w *sweep) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *sweep) write(name, text string) {
	w.must(os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o644))
}

// outdatesMain reports whether an edit of a file changes the cache key of main.tex.
func (w *sweep) outdatesMain(name string) bool {
	before := w.workOfMain()
	w.write(name, "edited")
	return w.workOfMain() != before
}

func (w *sweep) workOfMain() string {
	f, err := syncer.Open(w.t.Context(), syncer.Config{Dir: w.dir, DryRun: true, Clock: sysclock.New(), Say: w.t.Logf})
	w.must(err)
	defer f.Close()
	log, err := os.Stat(filepath.Join(w.dir, "log"))
	w.must(err)
	stage := task.StageSpec{Results: []string{w.results}, Items: []string{"fig.tex"}, Files: []task.File{{Name: "log", Size: log.Size()}}}
	s := &Series{Into: w.dir, Outline: &task.Spec{Dir: w.dir, Stages: []task.StageSpec{stage}}, Streams: Streams{Stderr: log}}
	s.Files = []string{"fig.tex", "main.tex"}
	s.OwnFiles = func(string) ([][]string, error) { return [][]string{w.own}, nil }
	inv, err := s.describeFiles(w.t.Context(), f)
	w.must(err)
	return fmt.Sprint(inv.CacheKey, inv.KeyWithoutDirs, inv.Items[1].ExtraDigest)
}

func TestAnItemDependsOnResultsOfOthersUnlessItWorksInPlace(t *testing.T) {
	const pdf = "${LANJOBS_ITEM_STEM}.pdf"
	if !newSweep(t, pdf, "fig.pdf", "fig.tex", "main.pdf", "main.tex").outdatesMain("fig.pdf") {
		t.Error("the result of another item does not count")
	}
	if newSweep(t, pdf, "main.pdf", "main.tex").outdatesMain("main.pdf") {
		t.Error("its own result counts")
	}
	if newSweep(t, "${LANJOBS_ITEM}", "fig.tex", "main.tex").outdatesMain("fig.tex") {
		t.Error("work in place gets a second pass")
	}
}

func TestResultsThatAlwaysDifferComeToRestUntilTheNextEdit(t *testing.T) {
	recorded := ""
	for _, cause := range []string{"first", "edited"} {
		runs := 0
		for i := range 20 {
			now := catchUp{inputs: "same", results: fmt.Sprint(cause, i), cause: cause}
			extra := now.next(parseCatchUp(recorded)).String()
			if extra != recorded {
				runs++
			}
			recorded = extra
		}
		if runs != 1+maxCatchUps {
			t.Errorf("%s: %d runs", cause, runs)
		}
	}
}

func TestTheLogOfAnInvocationIsNoInput(t *testing.T) {
	if newSweep(t, "${LANJOBS_ITEM}", "fig.tex", "log", "main.tex").outdatesMain("log") {
		t.Error("a longer log outdates the item")
	}
}
