//go:build e2e && linux

package e2e

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
)

// A job with files runs while a machine of the first release is off. Dates and the files of failed tasks come with its upgrade; until
// then the commands say so.
func TestProcFileFactsWaitForTheLastUpgrade(t *testing.T) {
	t.Parallel()
	l := clusterOf(t, harness.Release(t, harness.Releases(t)[0]))
	date := time.Date(2019, 7, 1, 12, 0, 0, 0, time.UTC)
	l.RandomFile("film", 300_000)
	if err := os.Chtimes(filepath.Join(l.Dir, "film"), date, date); err != nil {
		t.Fatal(err)
	}
	a, b, late := l.Nodes[0], l.Nodes[1], l.Nodes[2]
	upgradeWithout(l, late)
	for _, n := range []*harness.Member{b, late} {
		complete, note := n == late, "until you upgrade"
		if complete {
			note = ""
			late.Exe = ""
			late.Restart()
			upgraded(l, late)
		}
		l.Want(n, 0, note, "run", "--on", n.Name, "--files", "film", "--results", n.Name+".mkv", "--", "cp", "-p", "film", n.Name+".mkv")
		if info, err := os.Stat(filepath.Join(l.Dir, n.Name+".mkv")); err != nil || info.ModTime().Equal(date) != complete {
			t.Errorf("the result of %s is %v, %v", n.Name, info, err)
		}
		l.Want(n, 1, note, "run", "--on", n.Name, "--results", "log", "--", "sh", "-c", "echo cell > log; exit 3")
		if !complete {
			l.Want(n, exit.NotFound, "Upgrade", "get", "sh", "--failed")
		}
	}
	l.Must(a, "get", "sh", "--failed")
	hasFile(l, "failed/main/0/log", []byte("cell\n"))
}
