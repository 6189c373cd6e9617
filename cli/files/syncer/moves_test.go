package syncer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// library has sources of different sizes in a folder of their own. It returns the folder above.
func library(t *testing.T, names ...string) (w *world, top string) {
	w = newWorld(t, "%.out")
	top = w.apart()
	for i, name := range names {
		w.write(name+".src", strings.Repeat(name, i+1))
	}
	return w, top
}

// copySources is cp -r of the sources, which are used from there.
func (w *world) copySources(to string) {
	w.must(os.CopyFS(to, os.DirFS(w.in)))
	w.in = to
}

func TestFileThatChangesInACopyOfTheLibraryIsAChangedSource(t *testing.T) {
	w, top := library(t, "a", "b", "c")
	w.wantRun(Summary{Done: 3, Made: 3, Jobs: 2})
	w.copySources(filepath.Join(top, "new"))
	w.write("a.src", "edited")
	w.must(os.Remove(w.path("c.src")))
	w.wantRun(Summary{Done: 2, Made: 1, Jobs: 1})
	w.write("c.src", "name used again")
	w.wantRun(Summary{Done: 3, Made: 1, Jobs: 1})
	w.wantKept("w(a)", "w(ccc)")
}

func TestSecondLibraryDoesNotTakeTheResultsOfTheFirst(t *testing.T) {
	w, top := library(t)
	date := time.Unix(5e8, 0)
	w.writeAt("IMG.src", "1", date)
	w.wantRun(oneMade)
	w.in = filepath.Join(top, "card2")
	w.must(os.Mkdir(w.in, 0o777))
	w.writeAt("IMG.src", "2", date)
	w.cfg.Force = true
	w.wantRun(oneRefused)
	w.wantFile("IMG.out", "w(1)")
}

func TestLargeSourceOfEqualSizeAndDateIsNotRead(t *testing.T) {
	w, top := library(t)
	date := time.Unix(5e8, 0)
	w.writeAt("a.src", strings.Repeat("1", smallFile+1), date)
	w.wantRun(oneMade)
	w.copySources(filepath.Join(top, "new"))
	w.writeAt("a.src", strings.Repeat("2", smallFile+1), date)
	w.wantRun(Summary{Done: 1})
}

func TestCopyOfASourceSharesItsResult(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write("a.copy.src", "1")
	w.wantRun(Summary{Done: 2})
	w.wantRun(Summary{Done: 2})
}

// 0.6.0 has adopted all results without checksums, and large ones still are.
func TestLibraryWithoutChecksumsCanBeCopied(t *testing.T) {
	w, top := library(t, "a", "b")
	w.large, w.cfg.TrustsExisting = true, true
	w.write("a.out", "mine")
	w.write("b.out", "yours")
	w.wantRun(Summary{Done: 2})
	w.cfg.TrustsExisting = false
	w.copySources(filepath.Join(top, "new"))
	w.wantRun(Summary{Done: 2})
	for _, name := range []string{"a.out", "a.src", "b.out", "b.src"} { // all of it is restored without its dates
		w.write(name, w.read(name))
	}
	w.wantRun(Summary{Done: 2})
	w.write("a.src", "x") // of the same size
	w.wantRun(Summary{Done: 2, Made: 1, Jobs: 1})
	w.wantKept("mine")
}

func TestInvocationWithAnotherNameRepeatsNothing(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write("b.src", "bad")
	w.wantRun(Summary{Done: 1, Failed: 1, NewlyFailed: 1, Jobs: 1})
	w.cfg.ManifestKey, w.cfg.FormerManifestKey = "named", "unnamed"
	w.must(os.Rename(w.path(ManifestDir+"/"+Digest("")+manifestSuffix), w.path(ManifestDir+"/"+Digest("unnamed")+manifestSuffix)))
	w.wantRun(Summary{Done: 1, Failed: 1})
	w.must(os.Remove(w.path("b.src")))
	w.write("a.src", "2")
	w.wantRun(oneMade)
	w.cfg.ManifestKey, w.cfg.FormerManifestKey = "unnamed", ""
	w.wantRun(Summary{Done: 1})
	w.write("a.src", "1") // its own record still has this content, but not the result that is there
	w.cfg.ManifestKey = "named"
	w.wantRun(oneMade)
	w.wantFile("a.out", "w(1)")
}

func TestRenamedFolderInTheCommandIsTheSameWork(t *testing.T) {
	w := newWorld(t, "%.out")
	w.unnamed = "u"
	w.write("a.src", "1")
	w.wantRun(oneMade)
	w.cfg.ManifestKey, w.work = "other patterns", "v"
	w.wantRun(Summary{Done: 1})
	w.work, w.unnamed = "x", "y"
	w.wantRun(oneMade)
}

func TestManifestForgetsTheOldPathsOfAMovedLibrary(t *testing.T) {
	w, top := library(t, "a")
	w.wantRun(oneMade)
	w.copySources(filepath.Join(top, "new"))
	w.wantRun(Summary{Done: 1})
	r, err := readManifest(w.path(w.recordName()))
	if err != nil || r.entries["../in/a.src"] != nil || r.entries["../new/a.src"] == nil {
		t.Errorf("%v\n%s", err, w.read(w.recordName()))
	}
}
