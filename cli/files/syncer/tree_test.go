package syncer

import (
	"os"
	"path/filepath"
	"testing"
	"time"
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
