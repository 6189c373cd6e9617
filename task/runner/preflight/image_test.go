//go:build unix

package preflight

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestContainerIsToldOfAFolderThatOnlyRootMayEnter(t *testing.T) {
	if os.Geteuid() == 0 {
		t.Skip("root may enter every folder")
	}
	closed := filepath.Join(t.TempDir(), "root")
	if err := os.Mkdir(closed, 0); err != nil {
		t.Fatal(err)
	}
	s := &Request{Stage: task.StageSpec{Image: "a", Command: []string{"python"}}}
	if _, err := s.RunInside([]string{"PATH=" + closed + "/bin"}); err == nil || !strings.Contains(err.Error(), "--user") {
		t.Error(err)
	}
}

func TestRootFolderIsNotMounted(t *testing.T) {
	s := &Request{Dir: t.TempDir(), Stage: task.StageSpec{Image: "a", Command: []string{"ls"}, Workdir: "/."},
		Ask: func(_ string, access func() ([]byte, error)) ([]byte, error) { return access() }}
	_, err := s.Run()
	if bad, ok := errors.AsType[*StartError](err); !ok || !strings.Contains(bad.Text, "hide the image") {
		t.Error(err)
	}
}
