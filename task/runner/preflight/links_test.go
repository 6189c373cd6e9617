package preflight

import (
	"os"
	"path/filepath"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest"
)

func TestLinksReplaceTheirCopies(t *testing.T) {
	systemtest.Symlink(t, "x", filepath.Join(t.TempDir(), "probe"))
	s := &Request{Dir: t.TempDir(), Files: []task.File{{Name: "m/tool/cli"}, {Name: "m/.bin/tool"}, {Name: "m/alias/cli"}, {Name: "m/lone"}}}
	s.Stage.Links = []task.Link{{Name: "m/.bin/tool", Target: "m/tool/cli"}, {Name: "m/alias", Target: "m/tool"}, {Name: "m/new/dep", Target: "m/tool"},
		{Name: "m/lone", Target: "m/absent"}}
	if _, err := s.writeFiles(s.Dir); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"m/.bin/tool": "../tool/cli", "m/alias": "tool", "m/new/dep": "../tool", "m/lone": ""} {
		got, _ := os.Readlink(filepath.Join(s.Dir, name))
		if _, err := os.Stat(filepath.Join(s.Dir, name)); err != nil || filepath.ToSlash(got) != want {
			t.Errorf("%s leads to %q, want %q: %v", name, got, want, err)
		}
	}
}
