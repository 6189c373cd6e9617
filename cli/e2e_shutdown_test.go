//go:build e2e && linux

package cli_test

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// Windows tells a service of a shutdown, and the service tells its node. After a plain stop the task would wait for the node to return.
func TestProcAnAnnouncedShutdownEndsTheTasks(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	n := l.add("a", "127.0.0.1:"+strconv.Itoa(l.port))
	n.wrap = []string{"sh", "-c", `(until [ -e "$0" ]; do sleep 0.1; done; echo shutdown) | LANJOBS_LAUNCHER=$$ "$@"`, l.gate("shutdown")}
	n.spawn("serve")
	l.waitFor(patience, "the node is ready", func() bool { return l.ready(l.status(n)) == 1 })
	file := filepath.Join(l.dir, "pid")
	l.must(n, "run", "--detach", "--", "sh", "-c", "echo $$ >"+file+"; exec sleep 100000")
	pid := 0
	l.waitFor(patience, "the task runs", func() bool {
		text, _ := os.ReadFile(file)
		pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
		return pid != 0
	})
	l.open("shutdown")
	<-n.gone
	if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
		t.Errorf("the task has outlived its node: %v", err)
	}
}
