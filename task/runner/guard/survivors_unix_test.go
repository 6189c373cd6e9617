//go:build unix

package guard

import (
	"os"
	"testing"

	"lanjobs/task/runner/process"
)

func TestStoppedWorkLeavesOutEarlierDaemons(t *testing.T) {
	guard := os.Getpid()
	main := process.Info{PID: guard + 1, PPID: guard, Start: 1}
	step := process.Info{PID: guard + 2, PPID: main.PID, Start: 2}
	daemon := process.Info{PID: guard + 3, PPID: guard, Start: 3}
	work := workBefore(main.PID, []process.Info{{PID: guard, PPID: 1}, main, step, daemon})
	step.PPID = guard // SIGTERM has ended the first process
	now := []process.Info{{PID: guard, PPID: 1}, step, daemon}
	for _, c := range []struct {
		name string
		p    process.Info
		want bool
	}{
		{"the step", step, true},
		{"a later child of the step", process.Info{PID: guard + 4, PPID: step.PID, Start: 9}, true},
		{"a later orphan", process.Info{PID: guard + 5, PPID: guard, Start: 9}, true},
		{"the daemon", daemon, false},
		{"a later child of the daemon", process.Info{PID: guard + 6, PPID: daemon.PID, Start: 9}, false},
		{"a child of the daemon with a reused pid", process.Info{PID: main.PID, PPID: daemon.PID, Start: 9}, false},
	} {
		if got := work.includes(c.p, now); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

// The guard may signal a process that hangs in the kernel, so only its list of survivors tells.
func TestSurvivorIsBeyondKillUntilItEnds(t *testing.T) {
	hung := process.Info{PID: os.Getpid(), Start: 5}
	c := newChildren()
	c.survivors[hung.PID] = hung.Start
	if all := (census{survivors: c.pruneSurvivors([]process.Info{hung})}); !all.isBeyondKill(hung) {
		t.Error("another attempt may adopt a survivor")
	}
	successor := process.Info{PID: hung.PID, Start: 6}
	if all := (census{survivors: c.pruneSurvivors([]process.Info{successor})}); all.isBeyondKill(successor) {
		t.Error("a new process with the pid of a survivor is spared")
	}
}
