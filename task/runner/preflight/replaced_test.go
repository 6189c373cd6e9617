//go:build unix

package preflight

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// runOver starts a request in a workdir that has another file under the name of the request's own.
func runOver(t *testing.T, s *Request, text string, mode fs.FileMode) error {
	t.Helper()
	tool := filepath.Join(s.Stage.Workdir, "tool")
	_ = os.Remove(tool) // only a later call finds one
	if err := os.WriteFile(tool, []byte(text), mode); err != nil {
		t.Fatal(err)
	}
	_, err := s.Run()
	return err
}

func readText(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestFileThatAJobReplacesInItsWorkdirIsKeptOnce(t *testing.T) {
	s := onShare(t, "", nil)
	own := string(s.Files[0].Data)
	for _, text := range []string{"edited", own, "edited again", "edited"} {
		if err := runOver(t, s, text, 0o600); err != nil {
			t.Fatal(err)
		}
		if got := readText(t, s.Stage.Workdir, "tool"); got != own {
			t.Errorf("the task got %q", got)
		}
	}
	dir := filepath.Join(s.Stage.Workdir, replacedDir)
	list, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var kept []string
	for _, e := range list {
		kept = append(kept, readText(t, dir, e.Name()))
		info, err := e.Info()
		if err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s is no longer private: %v, %v", e.Name(), info, err)
		}
	}
	slices.Sort(kept)
	if want := []string{"edited", "edited again"}; !slices.Equal(kept, want) {
		t.Errorf("kept %q, want %q", kept, want)
	}
}

func TestFileThatCannotBeKeptIsNotReplaced(t *testing.T) {
	s := onShare(t, "", nil)
	if err := os.WriteFile(filepath.Join(s.Stage.Workdir, replacedDir), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	err := runOver(t, s, "edited", 0o644)
	if got := readText(t, s.Stage.Workdir, "tool"); err == nil || got != "edited" {
		t.Errorf("the file has %q, and the start gave %v", got, err)
	}
}

func TestAllUsersOfAWorkdirCanKeepFiles(t *testing.T) {
	const shared = fs.ModeDir | fs.ModeSticky | 0o777
	s := onShare(t, "", nil)
	if err := os.Chmod(s.Stage.Workdir, shared); err != nil {
		t.Fatal(err)
	}
	if err := runOver(t, s, "edited", 0o644); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(filepath.Join(s.Stage.Workdir, replacedDir))
	if err != nil || info.Mode() != shared {
		t.Errorf("the folder is %v (%v), want the mode %v", info, err, shared)
	}
}
