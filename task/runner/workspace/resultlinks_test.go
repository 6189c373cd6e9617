package workspace

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest"
)

// withLink returns the workspace of a task that has left the link out/link beside some files.
func withLink(t *testing.T, pattern, target string) *Workspace {
	w := started(t, []string{pattern})
	write(t, w, 2021, "out/file", "out/sub/file")
	systemtest.Symlink(t, target, filepath.Join(w.Dir, "out", "link"))
	return w
}

func TestALinkThatAResultFolderWouldLoseFailsTheTask(t *testing.T) {
	for target, want := range map[string]string{"missing": "broken", "link": "broken", ".": "contains it", t.TempDir(): "absolute", "../..": "leads out"} {
		for _, pattern := range []string{"out", "out/**"} {
			w := withLink(t, pattern, target)
			err := w.SaveAll(t.Context(), &notingCarrier{})
			if err == nil || !strings.Contains(err.Error(), "out/link is") || !strings.Contains(err.Error(), want) {
				t.Errorf("%s with a link to %s: got %v, want an error that names the link and says %q", pattern, target, err, want)
			}
			w.DropItem([]string{"out/link"})
			saved(t, w).check(t, "out/file out/sub/file", "")
		}
	}
}

func TestABrokenLinkFailsOnlyARequiredFolder(t *testing.T) {
	lenient, optional := withLink(t, "out", "missing"), withLink(t, "out", "missing")
	lenient.WholeFolders = false
	optional.Optional = optional.Results
	for _, w := range []*Workspace{lenient, optional, withLink(t, "out/*", "missing")} {
		if got, want := saved(t, w).leftOut, (task.Omission{Name: "out/link", Why: task.OmitBrokenLink}); !slices.Contains(got, want) {
			t.Errorf("got the omissions %v, want %v", got, want)
		}
	}
}

func TestALinkThatBecomesACopyIsNamed(t *testing.T) {
	for target, copied := range map[string]string{"file": "out/link", "sub": "out/link/file"} {
		c := saved(t, withLink(t, "out", target))
		c.check(t, "out/file "+copied+" out/sub/file", "")
		if want := []task.Omission{{Name: "out/link", Why: task.OmitLink}}; !slices.Equal(c.leftOut, want) {
			t.Errorf("a link to %s: got the omissions %v, want %v", target, c.leftOut, want)
		}
	}
}
