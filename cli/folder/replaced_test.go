package folder

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestOnlyWhatCannotBeMadeAgainIsKept(t *testing.T) {
	for _, large := range []bool{false, true} {
		w := newWorld(t, "%.out")
		w.large = large
		w.write("a.src", "1")
		w.wantRun(oneMade)
		w.work = "v"
		w.between = func() error { return os.ErrDeadlineExceeded } // the record must remember where the result comes from
		w.refuses = func(string) error { return os.ErrPermission }
		_, _ = w.sync()
		w.between = func() error { return nil }
		w.wantRun(Summary{Failed: 1, NewlyFailed: 1, Jobs: 1})
		w.refuses = func(string) error { return nil }
		w.wantRun(oneMade)
		w.wantKept()

		w.write("a.src", "2")
		w.wantRun(oneMade)
		w.write("a.out", "mine")
		w.write("a.src", "3")
		w.cfg.Force = true
		sum, _ := w.sync()
		w.wantKept("mine", "v(1)")
		w.wantFile(ReplacedDir+"/"+w.now.Format(time.DateOnly)+"/a.out", "v(1)")
		if sum.Replaced != (Amount{Files: 2, Bytes: 8}) || strings.Count(w.said.String(), "is kept as") != 2 {
			t.Errorf("%+v\n%s", sum, &w.said)
		}
	}
}

func TestAdoptedFileIsKeptWhenTheCommandChanges(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.write("a.out", "retouched")
	w.wantRun(Summary{Done: 1})
	w.work = "v"
	w.wantRun(oneMade)
	w.wantKept("retouched")
}

// Only a checksum shows that the name has been used again.
func TestSourceOfEqualSizeAndDateDoesNotCostAResult(t *testing.T) {
	for _, large := range []bool{false, true} {
		w := newWorld(t, "%.out")
		w.large = large
		w.writeAt("a.src", "1", time.Unix(5e8, 0))
		w.wantRun(oneMade)
		w.writeAt("a.src", "2", time.Unix(5e8, 0))
		w.work = "v"
		_, _ = w.sync() // a large one may have changed during its job
		_, _ = w.sync()
		w.wantFile("a.out", "v(2)")
		w.wantKept("w(1)")
	}
}

func TestWorkInPlaceKeepsNothing(t *testing.T) {
	w := newWorld(t, "%.src")
	w.cfg.Force = true
	w.write("a.src", "1")
	w.wantRun(oneMade)
	w.wantKept()
}

func TestResultWaitsIfTheEarlierFileCannotBeKept(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write(ReplacedDir, "a file is in the way")
	w.write("a.src", "2")
	w.wantRun(Summary{Failed: 1, NewlyFailed: 1, Jobs: 1})
	w.wantFile("a.out", "w(1)")
	w.must(os.Remove(w.path(ReplacedDir)))
	w.wantRun(oneMade)
	if w.wantKept("w(1)"); w.started != 2 {
		t.Errorf("%d items were started", w.started)
	}
}

func TestKeptFilesExpireOnlyIfAsked(t *testing.T) {
	const day = 24 * time.Hour
	w := syncedWorld(t, "%.out")
	today := w.now
	replaceAt := func(now time.Time, text string) {
		w.now = now
		w.write("a.src", text)
		w.wantRun(oneMade)
	}
	replaceAt(time.Unix(1e6, 0), "2") // the clock was not set
	replaceAt(today.Add(-40*day), "3")
	replaceAt(today.Add(-40*day), "4")
	replaceAt(today.Add(-29*day), "5")
	replaceAt(today, "6")
	w.must(os.Mkdir(w.path(ReplacedDir+"/2020-01-01.best"), 0o777))
	w.write(ReplacedDir+"/2020-01-01.best/a", "sorted by hand")
	w.wantKept("sorted by hand", "w(1)", "w(2)", "w(3)", "w(4)", "w(5)")

	w.cfg.KeepFor = new(30 * day)
	w.wantRun(Summary{Done: 1})
	w.wantKept("sorted by hand", "w(1)", "w(4)", "w(5)")
	w.cfg.KeepFor = new(time.Hour)
	w.wantRun(Summary{Done: 1})
	w.wantKept("sorted by hand", "w(1)", "w(5)")
	w.now = today.Add(2 * time.Hour)
	w.wantRun(Summary{Done: 1})
	w.wantKept("sorted by hand", "w(1)")
	w.cfg.KeepFor = new(time.Duration(0))
	replaceAt(today, "7")
	w.wantKept("sorted by hand")
}

func TestKeptFileOfAPrivateFolderStaysPrivate(t *testing.T) {
	w := newWorld(t)
	w.must(os.MkdirAll(w.path("private/below"), 0o700))
	w.write("private/below/a", "secret")
	kept, err := Replaced{Dir: w.cfg.Dir, Clock: w}.Keep(w.path("private/below/a"))
	w.must(err)
	info, err := os.Stat(filepath.Dir(filepath.Dir(kept)))
	w.must(err)
	if w.wantKept("secret"); runtime.GOOS != "windows" && info.Mode().Perm() != 0o700 {
		t.Errorf("its folder has the mode %v", info.Mode())
	}
}
