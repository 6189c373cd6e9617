package loader

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"lanjobs/task/spec/glob"
	"lanjobs/task/system/systemtest/tier"
)

func TestGitSaysWhatItIgnores(t *testing.T) {
	tier.Medium(t)
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git")
	}
	dir := t.TempDir()
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	for _, name := range []string{".gitignore", "data/raw/x", "src/a b.log", "src/kept.log", "src/main.py"} {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte("data/\n*.log\n"), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range [][]string{{"init"}, {"add", "-f", "src/kept.log"}} {
		if out, err := exec.Command("git", append([]string{"-C", dir}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	for folder, want := range map[string][]string{".": {"data", "src/a b.log"}, "src": {"a b.log"}, "data": nil, "data/raw": nil} {
		if got, _, err := gitIgnored(t.Context(), filepath.Join(dir, folder)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %q, %v", folder, got, err)
		}
	}
	t.Setenv("PATH", "")
	if _, _, err := gitIgnored(t.Context(), dir); !errors.Is(err, glob.ErrNoGit) {
		t.Errorf("without git, ignored files would be sent: %v", err)
	}
}
