//go:build e2e && linux

package e2e

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
)

// A job with files runs at each step of an upgrade. Dates and the files of failed tasks come with the last machine; until then the
// commands say so.
func TestProcFileFactsWaitForTheLastUpgrade(t *testing.T) {
	t.Parallel()
	l := clusterOf(t, harness.Release(t, harness.Releases(t)[0]))
	date := time.Date(2019, 7, 1, 12, 0, 0, 0, time.UTC)
	l.RandomFile("film", 300_000)
	if err := os.Chtimes(filepath.Join(l.Dir, "film"), date, date); err != nil {
		t.Fatal(err)
	}
	leader := l.Leader()
	for i, n := range append(l.Others(leader), leader) {
		n.Kill(syscall.SIGTERM)
		n.Exe = ""
		n.Restart()
		upgraded(l, n)
		complete, note := i == 2, "until you upgrade"
		if complete {
			note = ""
		}
		l.Want(n, 0, note, "run", "--on", n.Name, "--files", "film", "--results", n.Name+".mkv", "--", "cp", "-p", "film", n.Name+".mkv")
		if info, err := os.Stat(filepath.Join(l.Dir, n.Name+".mkv")); err != nil || info.ModTime().Equal(date) != complete {
			t.Errorf("with %d new machines the result is %v, %v", i+1, info, err)
		}
		l.Want(n, 1, note, "run", "--on", n.Name, "--results", "log", "--", "sh", "-c", "echo cell > log; exit 3")
		if !complete {
			l.Want(n, 7, "Upgrade", "get", "sh", "--failed")
		}
	}
	l.Must(l.Others(leader)[0], "get", "sh", "--failed")
	hasFile(l, "failed/main/0/log", []byte("cell\n"))
}
