//go:build unix

package runner

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/task/system/systemtest/tier"
)

// Cleanup removes the user's read-only folders, but not other users' files that were moved into the task's directory.
func TestCleanupHasOnlyTheRightsOfTheTasksUser(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	nobody, _ := asRoot(t)
	b := newTestRunner(t, func(c *Config) { c.RunAs = "nobody" })
	x, _ := b.run(script("mkdir -p a/b; touch a/b/c; chmod 500 a/b a; ln -s " + b.cfg.Dir + " link; chmod 0 ."))
	b.r.Forget(x)
	b.until("all is gone", func() bool { return len(b.attemptFiles(x)) == 0 })
	box := filepath.Join(b.cfg.Dir, "theirs", "box")
	if err := errors.Join(os.MkdirAll(box+"/root", 0o755), os.WriteFile(box+"/root/file", nil, 0o644), os.Chown(box, int(nobody.UID), -1), os.Chown(filepath.Dir(box), int(nobody.UID), -1)); err != nil {
		t.Fatal(err)
	}
	x, e := b.run(script("mv " + box + " ."))
	dir := b.r.cfg.paths(x).Dir
	if _, err := os.Stat(dir + "/box/root/file"); err != nil {
		t.Fatalf("%v %+v", err, e.Outcome)
	}
	if err := b.r.preparer.others.Clear(t.Context(), nobody, x, dir); err == nil {
		t.Error("all is removed")
	}
	if _, err := os.Stat(dir + "/box/root/file"); err != nil {
		t.Errorf("root's file: %v", err)
	}
}
