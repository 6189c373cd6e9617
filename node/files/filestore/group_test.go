package filestore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// addTo receives content under the checksum of another text, and adds it to a group.
func addTo(t *testing.T, g *Group, s *Store, named, content string) error {
	t.Helper()
	in, err := s.Begin(SumOfText(named))
	check(t, err)
	check(t, in.Append(t.Context(), strings.NewReader(content), int64(len(content))))
	return g.Add(t.Context(), in)
}

func replaceSync(t *testing.T, with func(real func([]*os.File) error, files []*os.File) error) {
	real := syncFiles
	t.Cleanup(func() { syncFiles = real })
	syncFiles = func(files []*os.File) error { return with(real, files) }
}

func TestGroupNamesFilesOnlyAfterTheirSync(t *testing.T) {
	s, syncs, synced := open(t, Config{}), 0, 0
	replaceSync(t, func(real func([]*os.File) error, files []*os.File) error {
		all, _ := filepath.Glob(filepath.Join(s.cfg.Dir, "*"))
		parts, _ := filepath.Glob(filepath.Join(s.cfg.Dir, "*"+partSuffix))
		if named := len(all) - len(parts); named != synced || len(s.List()) != synced {
			t.Errorf("%d files have a name, but %d are synced", named, synced)
		}
		syncs, synced = syncs+1, synced+len(files)
		return real(files)
	})
	var g Group
	const n = MaxGroup + 3
	for i := range n {
		check(t, addTo(t, &g, s, fmt.Sprint(i), fmt.Sprint(i)))
	}
	if err := addTo(t, &g, s, "right", "wrong"); !errors.Is(err, ErrWrongSum) {
		t.Errorf("a wrong file: %v", err)
	}
	check(t, g.Commit())
	if left, _ := os.ReadDir(s.cfg.Dir); syncs != 2 || synced != n || len(left) != n {
		t.Errorf("%d syncs of %d files, and %d in the folder", syncs, synced, len(left))
	}
	for i := range n {
		sum := SumOfText(fmt.Sprint(i))
		if got, _ := os.ReadFile(s.path(sum)); string(got) != fmt.Sprint(i) || !s.Has(t.Context(), sum) {
			t.Errorf("file %d has %q", i, got)
		}
	}
}

func TestGroupKeepsNothingAfterAFailedSync(t *testing.T) {
	s := open(t, Config{})
	replaceSync(t, func(func([]*os.File) error, []*os.File) error { return syscall.EIO })
	var g Group
	check(t, addTo(t, &g, s, "a", "a"))
	check(t, addTo(t, &g, s, "b", "b"))
	err := g.Commit()
	if left, _ := os.ReadDir(s.cfg.Dir); !errors.Is(err, syscall.EIO) || len(left)+len(s.List()) > 0 {
		t.Errorf("got %v, and %d files are left", err, len(left))
	}
	check(t, put(s, "a", 1))
}
