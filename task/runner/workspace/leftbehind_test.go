package workspace

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
)

// nextItemCarrier brings the file next.in for each item, and stores nothing.
type nextItemCarrier struct{}

func (nextItemCarrier) Fetch(_ context.Context, w *Workspace) error {
	return os.WriteFile(filepath.Join(w.Dir, "next.in"), []byte("item"), 0o600)
}

func (nextItemCarrier) Save(context.Context, *Workspace, FileSet) error { return nil }

func writeInto(tb testing.TB, w *Workspace, name string) {
	tb.Helper()
	if err := os.WriteFile(filepath.Join(w.Dir, name), []byte(name), 0o600); err != nil {
		tb.Fatal(err)
	}
}

func TestFinishedAndFetchedItemsAreNotLeftBehind(t *testing.T) {
	w := &Workspace{Dir: t.TempDir(), Results: []string{"*.out"}, Reports: []string{"*.xml"}, Baseline: &Baseline{}}
	writeInto(t, w, "first.out")
	if got := strings.Join(w.FilesLeftBehind(w.Baseline, 1), ""); got != "first.out" {
		t.Errorf("during the item: got %q, want first.out", got)
	}
	writeInto(t, w, "first.xml")
	if err := w.FinishItem(t.Context(), nextItemCarrier{}, func(context.Context, []task.File, []task.NodeID) error { return nil }); err != nil {
		t.Fatal(err)
	}
	if _, err := w.FetchItem(t.Context(), nextItemCarrier{}, filepath.Join(t.TempDir(), "incoming"), 1); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(w.FilesLeftBehind(w.Baseline, 1), "") + strings.Join(w.ResultsLeftBehind(w.Baseline, 1), ""); got != "" {
		t.Errorf("after the item: got %q, want none", got)
	}
}

func TestRestartedNodeSeesOnlyLaterWrites(t *testing.T) {
	w, given := &Workspace{Dir: t.TempDir()}, &Baseline{}
	writeInto(t, w, "rows")
	given.restarted = time.Now().Add(time.Hour).UnixNano()
	if got := strings.Join(w.FilesLeftBehind(given, 1), ""); got != "" {
		t.Errorf("written before the restart: got %q, want none", got)
	}
	given.restarted = time.Now().Add(-time.Hour).UnixNano()
	if got := strings.Join(w.FilesLeftBehind(given, 1), ""); got != "rows" {
		t.Errorf("written after the restart: got %q, want rows", got)
	}
}

func BenchmarkFileLeftBehindAmong5000(b *testing.B) {
	w, given := &Workspace{Dir: b.TempDir()}, &Baseline{}
	for n := range 5000 {
		writeInto(b, w, strconv.Itoa(n))
	}
	given.NoteAll(w)
	for b.Loop() {
		if got := strings.Join(w.FilesLeftBehind(given, 1), ""); got != "" {
			b.Fatalf("got %q, want none", got)
		}
	}
}
