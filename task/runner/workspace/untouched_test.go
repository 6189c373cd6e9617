package workspace

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// started returns the workspace of a task that has got some common inputs. All its patterns without wildcards may be folders.
func started(t *testing.T, results []string, common ...string) *Workspace {
	w := &Workspace{Dir: t.TempDir(), Results: results, Folders: FolderPatterns(results, nil), Common: common, WholeFolders: true}
	write(t, w, 2020, common...)
	w.NoteStart()
	w.NoteCommon()
	return w
}

func (c *notingCarrier) check(t *testing.T, made, untouched string) {
	t.Helper()
	if !slices.Equal(c.results, strings.Fields(made)) || !slices.Equal(c.untouched, strings.Fields(untouched)) {
		t.Errorf("made %q and untouched %q, want %q and %q", c.results, c.untouched, made, untouched)
	}
}

func saved(t *testing.T, w *Workspace) *notingCarrier {
	t.Helper()
	c := &notingCarrier{}
	if err := w.SaveAll(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestCommonInputsAreUntouchedUntilTheTaskWritesThem(t *testing.T) {
	w := started(t, []string{"out/*", "model"}, "model", "out/a", "out/b", "out/copied", "out/known", "script")
	w.KnownUntouched = []string{"out/a", "out/known"}
	write(t, w, 2021, "out/a", "out/new")
	write(t, w, 2020, "copy") // it has the size and the date of the file that it replaces
	if err := os.Rename(filepath.Join(w.Dir, "copy"), filepath.Join(w.Dir, "out/copied")); err != nil {
		t.Fatal(err)
	}
	saved(t, w).check(t, "out/a out/copied out/new", "model out/b")
}

func TestAFailedTaskLeavesOnlyWhatItHasWrittenOrNames(t *testing.T) {
	w, c := started(t, []string{"out", "model"}, "model", "out/a", "out/b"), &notingCarrier{}
	write(t, w, 2021, "out/b")
	if err := w.SaveFailed(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	c.check(t, "model out/b", "")
}

func TestALaterItemMakesWhatAnEarlierOneHasLeftUntouched(t *testing.T) {
	w, c := started(t, []string{"out/*"}, "out/a", "out/b", "out/c"), &notingCarrier{}
	finish := func() error {
		return w.FinishItem(t.Context(), c, func(context.Context, []task.File, []task.NodeID) error { return nil })
	}
	for _, name := range []string{"out/a", "out/b"} {
		write(t, w, 2021, name)
		if err := finish(); err != nil {
			t.Fatal(err)
		}
	}
	c.check(t, "out/a out/b", "out/b out/c")
	if err := finish(); err == nil {
		t.Error("an item that writes nothing succeeds on the old results of others")
	}
}
