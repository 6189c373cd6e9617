package workspace

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestWrittenFilesKeepOnlyTheNewEmptyFolders(t *testing.T) {
	w := &Workspace{Dir: t.TempDir()}
	makeFolders(t, w, "given")
	given := w.TakeInventory()
	write(t, w, 2021, "repo/HEAD")
	makeFolders(t, w, "repo/refs/tags", "__pycache__")
	names, empty, problem := w.findWritten(given)
	if !slices.Equal(names, []string{"repo/HEAD"}) || !slices.Equal(empty, []string{"repo/refs/tags"}) || problem != nil {
		t.Errorf("got the files %q, the folders %q and %v, want repo/HEAD and repo/refs/tags", names, empty, problem)
	}
}

func TestOfTooManyWrittenFilesTheNewestAreKept(t *testing.T) {
	tier.Medium(t)
	w := &Workspace{Dir: t.TempDir()}
	for i := range task.MaxResults + 1 {
		if err := os.WriteFile(filepath.Join(w.Dir, fmt.Sprint(i)), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chtimes(filepath.Join(w.Dir, "7"), time.Time{}, time.Unix(1e9, 0)); err != nil {
		t.Fatal(err)
	}
	names, _, problem := w.findWritten(&Inventory{})
	if len(names) != task.MaxResults || slices.Contains(names, "7") || problem == nil {
		t.Errorf("got %d files and the problem %v, want all but the oldest, and a problem", len(names), problem)
	}
}
