//go:build unix

package compat

import (
	"maps"
	"path/filepath"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
)

// firstWithSteered is the first release in which a user can cancel, repeat or pass over a single task.
const firstWithSteered = "e2058fc2"

func TestSteeredJobsOfReleasesContinue(t *testing.T) {
	harness.EachCommit(t, releasesFrom(t, firstWithSteered), func(t *testing.T, commit string) {
		d := harness.NewDesk(t, "lanjobs")
		d.Cwd = t.TempDir()
		d.Behind = time.Since(capturedAt(t, commit)) - time.Hour // finished jobs expire
		unpack(d, commit, "steered.zip", "data")
		d.Serve("serve")
		sameAnswersAs(d, filepath.Join(harness.CompatDir, commit, "steered.json"), nil)

		d.Must("get", "pages", "--failed", "--into", "cancelled")
		checkFolder(d, "cancelled", map[string]string{"failed/main/1/b.txt": "attempt 1\n"})

		d.Must("retry", idOf(d, "pages"))
		d.Must("get", "pages", "--wait", "--into", "retried")
		checkFolder(d, "retried", map[string]string{"a.txt": "attempt 2\n", "b.txt": "attempt 2\n", "c.txt": "attempt 1\n"})
	})
}

func checkFolder(d *harness.Desk, folder string, want map[string]string) {
	d.T.Helper()
	got := filesIn(d.T, filepath.Join(d.Cwd, folder))
	if !maps.Equal(got, want) {
		d.T.Errorf("the folder %s has %q, want %q", folder, got, want)
	}
}
