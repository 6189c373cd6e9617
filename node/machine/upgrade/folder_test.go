package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestSweepDeletesOnlyStoredPrograms(t *testing.T) {
	f := Folder(t.TempDir())
	current := f.Path(task.Sum(strings.Repeat("a1", 32)))
	outdated := f.Path(task.Sum(strings.Repeat("b2", 32)))
	stays := map[string]bool{
		current:  true,
		outdated: false,
		filepath.Join(string(f), "2019", "notes.txt"):             true,
		filepath.Join(string(f), "sixteen-letters!", "notes.txt"): true,
	}
	for path := range stays {
		if err := os.Mkdir(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.sweep(current); err != nil {
		t.Fatal(err)
	}
	for path, want := range stays {
		_, err := os.Stat(path)
		if exists := err == nil; exists != want {
			t.Errorf("%s exists: %v, want %v", path, exists, want)
		}
	}
}
