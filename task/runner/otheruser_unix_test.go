//go:build linux

package runner

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"lanjobs/task/runner/process"
)

// The helper process for another user is restarted if that user kills it.
func TestProcessOfAnotherUserIsReplaced(t *testing.T) {
	t.Parallel()
	asRoot(t)
	b := newBench(t, func(c *Config) { c.RunAs = "nobody" })
	b.run(script("true"))
	procs, err := process.List()
	if err != nil {
		t.Fatal(err)
	}
	killed := 0
	for _, p := range procs {
		line := content("/proc/" + itoa(p.PID) + "/cmdline")
		if p.PPID == os.Getpid() && strings.HasSuffix(line, "\x00other-user\x00") {
			killed++
			_ = syscall.Kill(p.PID, syscall.SIGKILL)
		}
	}
	if killed == 0 {
		t.Error("no such process")
	}
	if _, e := b.run(script("true")); e.Outcome.ExitCode != 0 {
		t.Errorf("%+v", e.Outcome)
	}
}
