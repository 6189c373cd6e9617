package syncer

import (
	"os"
	"path/filepath"
	"testing"
)

func TestTwoSpellingsAreOneFileIfTheDiskSaysSo(t *testing.T) { checkSpellings(t, t.TempDir()) }

func checkSpellings(t *testing.T, top string) {
	w := newWorld(t)
	w.cfg.Dir = filepath.Join(top, "spellings")
	w.must(os.MkdirAll(w.path("Small"), 0o777))
	w.must(os.MkdirAll(w.path("small"), 0o777))
	for _, pair := range [][2]string{{"A.txt", "a.txt"}, {"Small/b", "small/b"}, {"caf\u00e9", "cafe\u0301"}, {"Small/C", "small/c"}} {
		w.must(os.WriteFile(w.path(pair[0]), []byte("first"), 0o666))
		w.must(os.WriteFile(w.path(pair[1]), []byte("other"), 0o666))
		one := w.read(pair[0]) == "other"
		if got := newPathMatcher(w.cfg.Dir).same(pair[0], pair[1]); got != one || SameFile(w.path(pair[0]), w.path(pair[1])) != one {
			t.Errorf("%+q are one file: %t, but lanjobs says %t", pair, one, got)
		}
	}
}

func TestResultBehindALinkToTheSourcesIsInPlace(t *testing.T) {
	w := newWorld(t, "%.src")
	top := w.apart()
	w.cfg.Dir = filepath.Join(top, "link")
	if err := os.Symlink(w.in, w.cfg.Dir); err != nil || !SameFile(w.in, w.cfg.Dir) {
		t.Skip("no links here")
	}
	w.resultsInDir = true
	w.write("a.src", "1")
	w.wantRun(oneRefused)
	w.cfg.Force = true
	w.wantRun(oneMade)
	w.wantRun(Summary{Done: 1})
	w.wantFile("a.src", "w(1)")
	w.wantKept("1") // the invocation does not show that it replaces its sources
}
