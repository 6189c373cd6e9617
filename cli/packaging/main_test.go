package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// folder returns a new folder with files. Each file holds its own path.
func folder(t *testing.T, files ...string) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(name), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestPublishReplacesOnlyEarlierReleases(t *testing.T) {
	const name = "lanjobs_0.3.0-dev.1+ab_linux_arm.tar.gz"
	out := folder(t, "lanjobs_0.2.0_windows_amd64.zip", "lanjobs_0.2.0_linux_arm64.deb", sumsName, "lanjobs_notes.zip")
	if err := publish(folder(t, name), out); err != nil {
		t.Fatal(err)
	}
	var names []string
	entries, _ := os.ReadDir(out)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	if want := []string{sumsName, name, "lanjobs_notes.zip"}; !slices.Equal(names, want) {
		t.Errorf("%q, want %q", names, want)
	}
	if got, want := read(t, filepath.Join(out, sumsName)), fmt.Sprintf("%x  %s\n", sha256.Sum256([]byte(name)), name); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestWrongVariablesAreNamed(t *testing.T) {
	programs := []string{"lanjobs"}
	for variable, r := range map[string]release{
		"VERSION":  {version: "v1.2", programs: programs},
		"TARGETS":  {version: "1.2.3"},
		"PACKAGES": {version: "1.2.3-rc.1+ab", programs: programs, packages: []string{"deb", "msi"}},
	} {
		if err := r.check(); err == nil || !strings.HasPrefix(err.Error(), variable) {
			t.Errorf("%s: %v", variable, err)
		}
	}
}
