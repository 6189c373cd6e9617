//go:build e2e && linux

package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"lanjobs/cli/tests/harness"
)

// Windows tells a service of a shutdown, and the service tells its node. After a plain stop the task would wait for the node to return.
func TestProcAnAnnouncedShutdownEndsTheTasks(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	n := l.Add("a", "127.0.0.1:"+strconv.Itoa(l.Port))
	n.Wrap = []string{"sh", "-c", `(until [ -e "$0" ]; do sleep 0.1; done; echo shutdown) | LANJOBS_LAUNCHER=$$ "$@"`, l.Gate("shutdown")}
	n.Spawn("serve")
	l.WaitFor(harness.Patience, "the node is ready", func() bool { return l.Ready(l.Status(n)) == 1 })
	file := filepath.Join(l.Dir, "pid")
	l.Must(n, "run", "--detach", "--", "sh", "-c", "echo $$ >"+file+"; exec sleep 100000")
	pid := 0
	l.WaitFor(harness.Patience, "the task runs", func() bool {
		text, _ := os.ReadFile(file)
		pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
		return pid != 0
	})
	l.Open("shutdown")
	<-n.Gone
	if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
		t.Errorf("the task has outlived its node: %v", err)
	}
}
