//go:build unix

package runner

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// A shard waits for a network share that is not mounted, even though the empty mount point exists.
func TestEmptyMountPointIsWaitedFor(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	nas := filepath.Join(b.cfg.Dir, "nas")
	if err := os.Mkdir(nas, 0o700); err != nil {
		t.Fatal(err)
	}
	spec := command("/bin/sh", "-c", ":")
	spec.Stages[0].Paths = []string{"/dev", nas} // something is mounted on /dev wherever this runs
	if _, e := b.run(spec); e.Outcome.End != task.EndUnmet || !strings.Contains(e.Outcome.Message, nas+": nothing is mounted there") {
		t.Errorf("%+v", e.Outcome)
	}
	b.file("nas/kept-here-now", "")
	if _, e := b.run(spec); e.Outcome.End != task.EndExited {
		t.Errorf("the directory is in use: %+v", e.Outcome)
	}
}
