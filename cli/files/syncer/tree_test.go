package syncer

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

func TestFolderItemIsComparedByItsWholeContent(t *testing.T) {
	w := newWorld(t)
	dir := filepath.Join(w.in, "p")
	deep := filepath.Join(dir, ".git", "refs", "main")
	w.must(os.MkdirAll(filepath.Dir(deep), 0o777))
	w.must(os.WriteFile(deep, []byte("one"), 0o666))
	f, err := Open(t.Context(), w.cfg)
	w.must(err)
	defer f.Close()
	f.AddFolderItem(dir, []string{"out.zip"})
	source, err := f.scanner.fileAt(f.paths.rel(dir))
	w.must(err)
	sent := &entry{snapshot: snapshot{path: f.paths.rel(dir), Stamp: source.Stamp, sum: source.checksum(t.Context())}}

	for _, step := range []struct {
		name     string
		do       func() error
		isAsSent bool
	}{
		{"its result arrives", func() error { return os.WriteFile(filepath.Join(dir, "out.zip"), []byte("zip"), 0o666) }, true},
		{"a file is touched", func() error { return os.Chtimes(deep, time.Time{}, time.Unix(1e9, 0)) }, true},
		{"a file is edited", func() error { return os.WriteFile(deep, []byte("three"), 0o666) }, false},
		{"the edit is undone", func() error { return os.WriteFile(deep, []byte("one"), 0o666) }, true},
		{"a file is deleted", func() error { return os.Remove(deep) }, false},
	} {
		w.must(step.do())
		if got := f.scanner.isAsSent(t.Context(), sent); got != step.isAsSent {
			t.Errorf("after %s: isAsSent is %t, want %t", step.name, got, step.isAsSent)
		}
	}
}

// folderCopy is a cluster whose only task makes many results of the folder item p.
type folderCopy struct {
	*world
	results   int
	meanwhile func() // is called after Expect
}

func (c folderCopy) Collect(ctx context.Context, _ task.JobID, d *Delivery) error {
	var results []Result
	for i := range c.results {
		results = append(results, Result{Path: filepath.Join(c.cfg.Dir, fmt.Sprint(i)), Sum: filestore.SumOfText("")})
	}
	c.must(d.Expect(ctx, map[string][]Result{"p": results}))
	c.meanwhile()
	for _, result := range results {
		if !d.Admit(ctx, "p", result) {
			c.t.Fatalf("%s is not admitted", result.Path)
		}
		c.must(os.WriteFile(result.Path, nil, 0o666))
	}
	return d.Commit([]string{"p"})
}

// syncFolder runs a job for a folder item, and returns how often that was walked. If edits is set, the folder changes during the delivery.
func syncFolder(t *testing.T, results int, edits bool) (Summary, int64) {
	w := newWorld(t)
	dir := filepath.Join(w.in, "p")
	w.must(os.MkdirAll(dir, 0o777))
	f, err := Open(t.Context(), w.cfg)
	w.must(err)
	defer f.Close()
	f.writing = func() map[string]bool { return nil }
	f.AddFolderItem(dir, nil)
	inv := Invocation{CacheKey: w.work, Dirs: []string{w.in}, Items: []Item{{Name: "p", Path: dir}}, Results: func(string) ([]string, bool) { return nil, false }}
	plan, err := f.Plan(t.Context(), inv)
	w.must(err)
	meanwhile := func() {
		if edits {
			w.must(os.WriteFile(filepath.Join(dir, "new"), nil, 0o666))
		}
	}
	summary, err := f.Run(t.Context(), plan, folderCopy{w, results, meanwhile}, 1)
	w.must(err)
	return summary, f.scanner.treeOf(inv.Items[0]).walks.Load()
}

func TestAFolderItemIsWalkedNoMoreOftenForManyResults(t *testing.T) {
	_, few := syncFolder(t, 1, false)
	summary, many := syncFolder(t, 50, false)
	if many != few || summary.Made != 1 {
		t.Errorf("got %d walks for one result, and %d for 50 with %+v; want as many, and the item made", few, many, summary)
	}
}

func TestAFolderThatChangesDuringItsDeliveryWaits(t *testing.T) {
	if summary, _ := syncFolder(t, 2, true); summary.Waiting != 1 {
		t.Errorf("got %+v, want one item that waits", summary)
	}
}
