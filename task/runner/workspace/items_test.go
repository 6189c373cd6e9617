package workspace

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// itemCarrier delivers empty files for each position, and a folder for a name with a final slash.
type itemCarrier struct {
	Carrier
	names [][]string
}

func (c itemCarrier) Fetch(_ context.Context, w *Workspace) error {
	for _, name := range c.names[*w.OnlyItem] {
		if folder, isFolder := strings.CutSuffix(name, "/"); isFolder {
			if err := w.PlaceFolder(task.FolderEntry(folder, 0o755)); err != nil {
				return err
			}
			continue
		}
		path, err := w.Place(name)
		if err != nil {
			return err
		}
		if err := os.WriteFile(path, nil, 0o644); err != nil {
			return err
		}
	}
	return nil
}

func TestAnItemBorrowsThoseOfItsFilesThatWereNotThere(t *testing.T) {
	w, incoming := &Workspace{Dir: t.TempDir()}, t.TempDir()
	c := itemCarrier{names: [][]string{{"data/a/1", "data/a/2", "ref"}, {"data/a/3", "data/b/1", "ref"}, {"data/a/", "data/c/empty/"}}}
	for position, want := range [][]string{{"data", "data/a", "data/a/1", "data/a/2", "ref"}, {"data/a/3", "data/b", "data/b/1"}, {"data/c", "data/c/empty"}} {
		borrowed, err := w.FetchItem(t.Context(), c, incoming, int64(position))
		if err != nil || !slices.Equal(borrowed, want) {
			t.Errorf("item %d: got %q, %v, want %q", position, borrowed, err, want)
		}
	}
	for _, name := range slices.Concat(c.names...) {
		if !w.Has(name) {
			t.Errorf("%s is missing", name)
		}
	}
}

func TestTheFoldersOfAFinishedItemGoUnlessTheyHaveFilesOfTheTask(t *testing.T) {
	w := &Workspace{Dir: t.TempDir()}
	borrowed, err := w.FetchItem(t.Context(), itemCarrier{names: [][]string{{"a/empty/", "a/src/1", "b/1"}}}, t.TempDir(), 0)
	if err != nil {
		t.Fatal(err)
	}
	write(t, w, 2021, "b/made")
	w.DropItem(borrowed)
	if w.Has("a") || w.Has("b/1") || !w.Has("b/made") {
		t.Errorf("a, b/1 and b/made exist: %t, %t, %t; want only the last", w.Has("a"), w.Has("b/1"), w.Has("b/made"))
	}
}
