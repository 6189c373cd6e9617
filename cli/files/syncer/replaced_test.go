package syncer

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task/folders/replaced"
	"lanjobs/task/system/systemtest/tier"
)

func TestEachReplacedResultIsKept(t *testing.T) {
	for _, large := range []bool{false, true} {
		w := newWorld(t, "%.out")
		w.large = large
		w.write("a.src", "1")
		w.wantRun(oneMade)
		w.work = "v"
		w.between = func() error { return os.ErrDeadlineExceeded } // the manifest must remember where the result comes from
		w.refuses = func(string) error { return os.ErrPermission }
		_, _ = w.sync()
		w.between = func() error { return nil }
		w.wantRun(Summary{Failed: 1, NewlyFailed: 1, Jobs: 1})
		w.refuses = func(string) error { return nil }
		w.wantRun(oneMade)
		w.wantKept("w(1)")

		w.write("a.src", "2")
		w.wantRun(oneMade)
		w.write("a.out", "mine")
		w.write("a.src", "3")
		w.cfg.Force = true
		sum, _ := w.sync()
		w.wantKept("mine", "v(1)", "w(1)")
		w.wantFile(replaced.DirName+"/"+w.now.Format(time.DateOnly)+"/a.out", "w(1)")
		if sum.Replaced != (replaced.Amount{Files: 3, Bytes: 12}) || strings.Count(w.said.String(), "is kept as") != 3 {
			t.Errorf("%+v\n%s", sum, &w.said)
		}
	}
}

func TestAdoptedFileIsKeptWhenTheCommandChanges(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.write("a.out", "retouched")
	w.cfg.TrustsExisting = true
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

func TestWorkInPlaceKeepsTheOriginal(t *testing.T) {
	w := newWorld(t, "%.src")
	w.cfg.Force = true
	w.write("a.src", "1")
	w.wantRun(oneMade)
	w.wantKept("1")
}

func TestResultWaitsIfTheEarlierFileCannotBeKept(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write(replaced.DirName, "a file is in the way")
	w.write("a.src", "2")
	w.wantRun(Summary{Failed: 1, NewlyFailed: 1, Jobs: 1})
	w.wantFile("a.out", "w(1)")
	w.must(os.Remove(w.path(replaced.DirName)))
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
	w.must(os.Mkdir(w.path(replaced.DirName+"/2020-01-01.best"), 0o777))
	w.write(replaced.DirName+"/2020-01-01.best/a", "sorted by hand")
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

// keepAsBefore puts a file where 0.7.0 would have kept it today.
func (w *world) keepAsBefore(name, text string) {
	day := replaced.DirName + "/" + w.now.Format(time.DateOnly)
	for n := 2; exists(w.path(day + "/" + name)); n++ {
		day = fmt.Sprint(replaced.DirName, "/", w.now.Format(time.DateOnly), ".", n)
	}
	w.must(os.MkdirAll(w.path(day), 0o777))
	w.write(day+"/"+name, text)
}

func TestFileWithoutAKnownLineExpiresOnlyWhereOneLineUsesTheFolder(t *testing.T) {
	others := map[string]func(other *world){
		"none":            nil,
		"another name":    func(other *world) { other.cfg.ManifestKey = "other" },
		"another camera":  func(*world) {},
		"a former record": func(other *world) { other.cfg.ManifestKey = "former" },
	}
	for name, prepare := range others {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "%.out")
			w.apart()
			w.cfg.FormerManifestKey = "former"
			w.write("a.src", "1")
			w.wantRun(oneMade)
			w.keepAsBefore("a.out", "of 0.7.0")
			w.keepAsBefore("a.mp4", "of a manifest that is gone")
			w.write(replaced.DirName+"/0123456789abcdef-a.out", "of a workdir")
			want := []string{"of a manifest that is gone", "of a workdir"}
			if prepare != nil {
				other := newWorld(t, "%.out")
				other.cfg.Dir = w.cfg.Dir
				prepare(other)
				other.write("b.src", "2")
				other.wantRun(oneMade)
				want = append([]string{"of 0.7.0"}, want...)
			}
			w.cfg.KeepFor = new(time.Duration(0))
			w.wantRun(Summary{Done: 1})
			w.wantKept(want...)
		})
	}
}

func TestScheduledInvocationExpiresWhatItHasKeptWhenItWasTyped(t *testing.T) {
	w := newWorld(t, "%.out")
	w.cfg.ManifestKey = "typed"
	for _, text := range []string{"1", "2"} {
		w.write("a.src", text)
		w.wantRun(oneMade)
	}
	w.keepAsBefore("a.out", "of 0.7.0")
	w.cfg.ManifestKey, w.cfg.FormerManifestKey, w.cfg.KeepFor = "scheduled", "typed", new(time.Duration(0))
	w.wantRun(Summary{Done: 1})
	w.wantKept()
}

// commonFolder is a folder of results that several invocations use. Each kept file has a text of its own.
type commonFolder struct {
	*testing.T
	rand   *rand.Rand
	top    string
	lines  []*world
	now    time.Time
	texts  int
	keeper map[string]*world    // of each text; nil if no invocation may delete it
	since  map[string]time.Time // when it was kept
}

func newCommonFolder(t *testing.T, seed int) *commonFolder {
	h := &commonFolder{T: t, rand: rand.New(rand.NewPCG(uint64(seed), 4)), top: t.TempDir(), now: time.Now(), keeper: map[string]*world{},
		since: map[string]time.Time{}}
	for i := range 2 + h.rand.IntN(2) {
		w := newWorld(t, "%.out")
		w.cfg.ManifestKey = fmt.Sprint("key", h.rand.IntN(2))
		w.cfg.Dir = filepath.Join(h.top, "out")
		w.cfg.Force = true
		w.in = filepath.Join(h.top, fmt.Sprint("in", i))
		w.must(os.MkdirAll(w.in, 0o777))
		w.write(fmt.Sprint(i, ".src"), h.newText())
		h.lines = append(h.lines, w)
		h.run(w)
	}
	return h
}

func (h *commonFolder) newText() string {
	h.texts++
	return fmt.Sprintf("%04d", h.texts) // of equal size, so that only a note tells two files apart
}

func (h *commonFolder) kept() []string {
	return slices.Collect(maps.Values(contentsIn(h.lines[0].path(replaced.DirName))))
}

// run runs an invocation, and checks that it has deleted all of its own files that are old enough, and no others.
func (h *commonFolder) run(w *world) {
	w.now = h.now
	_, err := w.sync()
	w.must(err)
	kept := h.kept()
	for text, keeper := range h.keeper {
		age := h.now.Sub(h.since[text])
		isDue := keeper == w && w.cfg.KeepFor != nil && age >= *w.cfg.KeepFor
		isOverdue := isDue && (*w.cfg.KeepFor == 0 || age > *w.cfg.KeepFor+25*time.Hour) // the folder of a day expires as a whole
		switch stays := slices.Contains(kept, text); {
		case !stays && !isDue, stays && isOverdue:
			h.Fatalf("%s is still there: %t. It is the invocation's: %t, and %v old\n%s", text, stays, keeper == w, age, &w.said)
		case !stays:
			delete(h.keeper, text)
		}
	}
	for _, text := range kept {
		if _, isKnown := h.keeper[text]; !isKnown {
			h.keeper[text], h.since[text] = w, h.now
		}
	}
}

// copyLibrary goes on with a copy that has new dates.
func (h *commonFolder) copyLibrary() {
	to := h.TempDir()
	h.lines[0].must(os.CopyFS(to, os.DirFS(h.top)))
	for _, w := range h.lines {
		w.in = strings.Replace(w.in, h.top, to, 1)
		w.cfg.Dir = filepath.Join(to, "out")
	}
	h.top = to
}

func (h *commonFolder) step() {
	i := h.rand.IntN(len(h.lines))
	w := h.lines[i]
	w.now = h.now
	result := fmt.Sprint(i, ".out")
	switch h.rand.IntN(12) {
	case 0:
		h.now = h.now.Add(time.Duration(h.rand.IntN(20*24)) * time.Hour)
	case 1, 2:
		w.cfg.KeepFor = []*time.Duration{nil, new(time.Duration(0)), new(7 * 24 * time.Hour)}[h.rand.IntN(3)]
	case 3:
		text := "w(" + h.newText() + ")"
		w.keepAsBefore(result, text)
		h.keeper[text] = nil
	case 4: // a workdir, or lanjobs get
		text := "w(" + h.newText() + ")"
		w.write("user.out", text)
		err := freeName(w.path("user.out"), func(change replaced.Replacement) (replaced.Kept, error) {
			change.Keeper = replaced.Folder{Dir: w.cfg.Dir, Clock: w}.KeeperFor(replaced.User)
			return replaced.Replace(change)
		})
		w.must(err)
		h.keeper[text] = nil
	case 5:
		h.copyLibrary()
	case 6:
		w.must(os.Rename(w.in, w.in+"-moved"))
		w.in += "-moved"
	case 7:
		w.work = fmt.Sprint("w", h.rand.IntN(2))
	default:
		w.write(fmt.Sprint(i, ".src"), h.newText())
	}
	h.run(w)
}

func TestLineExpiresOnlyItsOwnFiles(t *testing.T) {
	tier.Medium(t)
	for seed := range tier.Seeds(t, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			h := newCommonFolder(t, seed)
			for range 30 {
				h.step()
			}
		})
	}
}

func TestFileThatLooksLikeAResultIsKeptEvenIfNoneAreToBe(t *testing.T) {
	w := newWorld(t, "%.out")
	w.cfg.Force, w.cfg.KeepFor = true, new(time.Duration(0))
	w.write("b.out", "older than its source")
	w.write("a.src", "1")
	w.write("b.src", "1")
	w.write("a.out", "my translation")
	w.wantRun(Summary{Done: 2, Made: 2, Jobs: 1})
	w.wantWarning("a.out")
	w.wantRun(Summary{Done: 2})
	w.wantKept("my translation")
}
