package fileop

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"lanjobs/task/system/systemtest/tier"
)

// os.Open forbids a deletion, as a virus scanner may. Wine enforces that as Windows does, but only among its own programs.
func TestAFileIsRenamedOrRemovedAfterAScannerHasItsFileOpen(t *testing.T) {
	tier.Medium(t)
	dir := t.TempDir()
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	held, other := filepath.Join(dir, "held"), filepath.Join(dir, "other")
	for name, operation := range map[string]func() error{
		"Rename":         func() error { return Rename(held, other) },
		"Rename over it": func() error { return Rename(other, held) },
		"Remove":         func() error { return Remove(held) },
		"RemoveAll":      func() error { return RemoveAll(held) },
		"RenameIn":       func() error { return RenameIn(root, "held", "other") },
		"RemoveIn":       func() error { return RemoveIn(root, "held") },
		"RemoveAllIn":    func() error { return RemoveAllIn(root, "held") },
	} {
		for _, path := range []string{held, other} {
			if err := os.WriteFile(path, nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		scanner, err := os.Open(held)
		if err != nil {
			t.Fatal(err)
		}
		if TryRemove(held) == nil {
			t.Fatal("an open file was removed, so this test shows nothing")
		}
		time.AfterFunc(100*time.Millisecond, func() { _ = scanner.Close() })
		if err := operation(); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
}
