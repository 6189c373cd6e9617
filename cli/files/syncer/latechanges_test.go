package syncer

import (
	"path/filepath"
	"slices"
	"testing"
)

// arrivalsSince implements Invocation.NewSources. known has the paths of the items.
func (w *world) arrivalsSince(known []string) (items []Item) {
	paths, _ := filepath.Glob(w.path("*.src"))
	for _, path := range paths {
		if !slices.Contains(known, path) {
			items = append(items, Item{Name: filepath.Base(path), Path: path})
		}
	}
	return items
}

func TestSourceThatArrivesOrChangesDuringARunWaits(t *testing.T) {
	for name, c := range map[string]struct {
		source, text string
		want         Summary
		says         []string
	}{
		"a new file":            {"c.src", "3", Summary{Done: 2, Made: 1, Waiting: 1, Jobs: 1}, []string{"c.src waits", "arrived"}},
		"an edit of a done one": {"a.src", "9", Summary{Done: 1, Made: 1, Waiting: 1, Jobs: 1}, []string{"a.src waits", "changed"}},
		"only another date":     {"a.src", "1", Summary{Done: 2, Made: 1, Jobs: 1}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "%.out")
			w.write("a.src", "1")
			w.wantRun(oneMade)
			w.write("b.src", "2")
			w.placed = func(_, _ string) { w.write(c.source, c.text) }
			w.wantRun(c.want)
			w.wantWarning(c.says...)
			w.placed = func(_, _ string) {}
			if sum, err := w.sync(); err != nil || !sum.IsUpToDate() {
				t.Errorf("the next run has ended with %+v and %v, want all up to date", sum, err)
			}
		})
	}
}

func TestResultThatMatchesThePatternIsNoArrival(t *testing.T) {
	w := newWorld(t, "%-small.src")
	w.write("a.src", "1")
	w.wantRun(oneMade)
}

func TestRunWithoutJobsDoesNotListAgain(t *testing.T) {
	w := syncedWorld(t, "%.out")
	f, err := Open(t.Context(), w.cfg)
	w.must(err)
	defer f.Close()
	inv := Invocation{CacheKey: w.work, Items: []Item{{Name: "a.src", Path: w.path("a.src")}}}
	inv.NewSources = func() []Item {
		t.Error("the sources were listed again")
		return nil
	}
	plan, err := f.Plan(t.Context(), inv)
	w.must(err)
	_, err = f.Run(t.Context(), plan, w, 1)
	w.must(err)
}
