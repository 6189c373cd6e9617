//go:build unix

package runner

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"lanjobs/task/runner/process"
	"lanjobs/task/system/systemtest/tier"
)

// The helper process for another user is restarted if that user kills it. The test runs alone, because it kills all such processes.
func TestProcessOfAnotherUserIsReplaced(t *testing.T) {
	tier.Medium(t)
	asRoot(t)
	b := newTestRunner(t, func(c *Config) { c.RunAs = "nobody" })
	b.run(script("true"))
	procs, err := process.List()
	if err != nil {
		t.Fatal(err)
	}
	killed, lines := 0, commandLines()
	for _, p := range procs {
		if p.PPID == os.Getpid() && strings.HasSuffix(lines[p.PID], " other-user ") {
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
