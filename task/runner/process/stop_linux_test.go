package process

import (
	"cmp"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// endsFirstThread is the argument with which the test's program ends its first thread, as pthread_exit does. The runtime's other threads stay.
const endsFirstThread = "end-first-thread"

func init() { // only init is sure to run on the first thread
	if os.Args[len(os.Args)-1] == endsFirstThread {
		_, _, _ = syscall.RawSyscall(syscall.SYS_EXIT, 0, 0, 0)
	}
}

// start starts a process that is reaped only after the test, and returns its pid.
func start(t *testing.T, program string, args ...string) int {
	t.Helper()
	cmd := exec.Command(program, args...)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return cmd.Process.Pid
}

// startSleeper starts a process and lists it with a made-up parent and group.
func startSleeper(t *testing.T, parent Info) Info {
	t.Helper()
	p, exists := Read(start(t, "sleep", "600"))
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

func TestFirstProcessLivesOnWithoutItsFirstThread(t *testing.T) {
	first := start(t, "/proc/self/exe", endsFirstThread)
	for deadline := time.Now().Add(time.Minute); !Ending(first); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the first thread has not ended alone")
		}
	}
	program := startSleeper(t, Info{PID: first, pgrp: first})
	step := startSleeper(t, program)
	stop := BeforeTerm(first, []Info{program, step}, false)
	Kill(step)
	if stop.HasLostStep() {
		t.Error("the first process counts as ended")
	}
}
