package process

import (
	"cmp"
	"os/exec"
	"testing"
)

// startSleeper starts a process that is reaped only after the test, and lists it with a made-up parent and group.
func startSleeper(t *testing.T, parent Info) Info {
	t.Helper()
	cmd := exec.Command("sleep", "600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	p, exists := Read(cmd.Process.Pid)
	if !exists {
		t.Fatal("sleep has ended")
	}
	p.PPID = parent.PID
	p.pgrp = cmp.Or(parent.pgrp, p.PID)
	return p
}

// A program can save a checkpoint before the guard has reaped its shell.
func TestStepIsLostBeforeTheFirstProcessIsReaped(t *testing.T) {
	const first, program, step = 0, 1, 2
	for name, c := range map[string]struct {
		killed []int
		want   bool
	}{
		"the first process and the step have died": {[]int{first, step}, true},
		"the first process lives":                  {[]int{step}, false},
		"the step lives":                           {[]int{first}, false},
		"the program has died too":                 {[]int{first, program, step}, false},
	} {
		t.Run(name, func(t *testing.T) {
			var all [3]Info
			all[first] = startSleeper(t, Info{})
			all[program] = startSleeper(t, all[first])
			all[step] = startSleeper(t, all[program])
			stop := BeforeTerm(all[first].PID, all[:], false)
			for _, at := range c.killed {
				Kill(all[at])
			}
			if got := stop.HasLostStep(); got != c.want {
				t.Errorf("got %t, want %t", got, c.want)
			}
		})
	}
}
