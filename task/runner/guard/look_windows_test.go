package guard

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"lanjobs/task/runner/files"
)

func TestLookSeesThatATaskHasItsFileOpen(t *testing.T) {
	dir := t.TempDir()
	out := filepath.Join(dir, "out")
	if err := errors.Join(os.Mkdir(out, 0o700), os.WriteFile(filepath.Join(out, "closed"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{filepath.Join(out, "open"), filepath.Join(dir, "not named")} {
		file, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
	}
	want, err := files.StampOf(filepath.Join(out, "open"))
	if got := writingIn(dir, []string{"out", "missing"}); err != nil || got.Unknown != "" || !slices.Equal(got.Open, []uint64{want.Inode}) {
		t.Errorf("got %+v, want the file %d; error %v", got, want.Inode, err)
	}
}
