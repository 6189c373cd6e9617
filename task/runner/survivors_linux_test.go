package runner

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/process"
	"lanjobs/task/system/systemtest/tier"
)

// asAnotherUser begins a command that, like one under sudo, has another user and none of the task's variables.
const asAnotherUser = "env -i PATH=/usr/bin:/bin setpriv --reuid=1 "

// newPowerlessRunner returns a runner whose guard does not run as root, so it may not kill the processes of other users.
func newPowerlessRunner(t *testing.T) *testRunner {
	tier.Medium(t)
	needPrograms(t, "setpriv", "setsid")
	t.Parallel()
	asRoot(t)
	exe := filepath.Join(t.TempDir(), "lanjobs")
	const rights = "+setuid,+dac_override" // for the tasks' change of user, and for the files of the test
	wrapper := fmt.Sprintf("#!/bin/sh\nexec setpriv --reuid=65534 --inh-caps %s --ambient-caps %[1]s '%s' \"$@\"\n", rights, self(t))
	if err := os.WriteFile(exe, []byte(wrapper), 0o755); err != nil {
		t.Fatal(err)
	}
	return newTestRunner(t, func(c *Config) {
		c.Exe = exe
		c.NoCgroups = true
	})
}

// stopInGuard cancels an attempt without the knowledge of the runner, whose backstop has the rights of root in these tests.
func (b *testRunner) stopInGuard(x task.ExecutionID, reason task.StopReason, grace task.Millis) {
	b.r.mu.Lock()
	defer b.r.mu.Unlock()
	b.r.attempts[x].send(guard.Message{Op: guard.OpStop, Reason: reason, Grace: grace})
}

// stopped starts a script that prints the pid of another user's program, and cancels it.
func (b *testRunner) stopped(text string, stop func(task.ExecutionID, task.StopReason, task.Millis), grace task.Millis) (pid int, exit Exit) {
	b.tb.Helper()
	x := b.start(script(text), far())
	b.until("the script prints a pid", func() bool { return strings.HasSuffix(b.log(x, "stdout"), "\n") })
	pid, err := strconv.Atoi(strings.TrimSpace(b.log(x, "stdout")))
	if err != nil {
		b.tb.Fatal(err)
	}
	var program process.Info
	b.until("the program is sleep", func() bool {
		program, _ = process.Read(pid)
		return program.Name == "sleep"
	})
	b.tb.Cleanup(func() { process.Kill(program) })
	stop(x, task.StopCancel, grace)
	return pid, b.exit(x)
}

// runElsewhere runs a script as the task of another job.
func (b *testRunner) runElsewhere(text string) Exit {
	b.tb.Helper()
	other := b.assignment()
	other.Job = "j000002"
	return b.exit(b.startAs(other, script(text), far()))
}

func (b *testRunner) wantWarnings(exit Exit, want ...task.Warning) {
	b.tb.Helper()
	if !slices.Equal(exit.Warnings, want) {
		b.tb.Errorf("got the warnings %+v, want %+v; %+v", exit.Warnings, want, exit.Outcome)
	}
}

const hangsAsAnotherUser = "sh -c 'echo $$; exec sleep 600'"

func TestTaskDoesNotStartBesideItsSurvivors(t *testing.T) {
	b := newPowerlessRunner(t)
	// The program has left its session and lost its parent by the time of the backstop, which therefore does not find it.
	pid, exit := b.stopped(asAnotherUser+"setsid "+hangsAsAnotherUser+"; true", b.r.Stop, task.Second)
	name := fmt.Sprintf("sleep (pid %d)", pid)
	named := task.Warning{Kind: task.Survivors, Name: name}
	b.wantWarnings(exit, named)
	b.r.Forget(exit.Assignment.Execution())
	b.runElsewhere("true") // its end shows that the guard has read the order to forget
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	b.mu.Lock()
	clear(b.ended) // the new runner reports the other job's task again
	b.mu.Unlock()
	b.open()

	for _, limit := range []task.Millis{0, 300} {
		_, exit = b.run(job(func(s *task.StageSpec) { s.Run, s.Timeout = "true", limit }))
		o := exit.Outcome
		if o.End != task.EndStartFailed || o.Lacks != (task.Need{}) || !strings.Contains(o.Message, name) {
			t.Errorf("with the timeout %d: got %+v, want a failed start that names %s and blames no machine", limit, o, name)
		}
	}

	cleanup := b.assignment()
	cleanup.Shard++
	exit = b.exit(b.startAs(cleanup, script("true"), far()))
	if exit.Outcome.End != task.EndExited {
		t.Errorf("got %+v for another task of the job, want it to run", exit.Outcome)
	}
	b.wantWarnings(exit, named)

	patient := job(func(s *task.StageSpec) { s.Run, s.Timeout = "true", task.Hour })
	cancelled := b.start(patient, far())
	b.r.Stop(cancelled, task.StopCancel, task.Minute)
	if o := b.exit(cancelled).Outcome; o.End != task.EndCancelled {
		t.Errorf("got %+v, want the cancel to end the wait", o)
	}

	retry := b.start(patient, far())
	b.until("the retry says what it waits for", func() bool {
		b.backend.mu.Lock()
		defer b.backend.mu.Unlock()
		return slices.Contains(b.backend.progress, task.WaitingForSurvivors+"nas: "+name)
	})
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	exit = b.exit(retry)
	if exit.Outcome.End != task.EndExited {
		t.Errorf("got %+v, want the retry to run after the survivor", exit.Outcome)
	}
	b.wantWarnings(exit, task.Warning{Kind: task.Survivors})
}

func TestTaskWithoutATimeoutWaitsForTheSurvivorsOfADrain(t *testing.T) {
	b := newPowerlessRunner(t)
	drain := func(x task.ExecutionID, _ task.StopReason, grace task.Millis) {
		b.stopInGuard(x, task.StopDrain, grace)
	}
	pid, _ := b.stopped(asAnotherUser+hangsAsAnotherUser+"; true", drain, 0)
	next := b.start(script("true"), far())
	b.until("the next attempt waits", func() bool {
		b.backend.mu.Lock()
		defer b.backend.mu.Unlock()
		return len(b.backend.progress) > 0
	})
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if o := b.exit(next).Outcome; o.End != task.EndExited {
		t.Errorf("got %+v, want the attempt to run after the survivor", o)
	}
}

func TestOtherTasksAreNotBlamedForASurvivor(t *testing.T) {
	for name, text := range map[string]string{
		"an orphan":         asAnotherUser + hangsAsAnotherUser + "; true",
		"the first process": "exec " + asAnotherUser + hangsAsAnotherUser,
	} {
		t.Run(name, func(t *testing.T) {
			b := newPowerlessRunner(t)
			pid, exit := b.stopped(text, b.stopInGuard, 0)
			b.wantWarnings(exit, task.Warning{Kind: task.Survivors, Name: fmt.Sprintf("sleep (pid %d)", pid)})
			b.r.Forget(exit.Assignment.Execution())
			exit = b.runElsewhere("sleep 600 &")
			if exit.Outcome.End != task.EndExited || exit.Outcome.Message != "" {
				t.Errorf("got %+v for another job, want a success without a message", exit.Outcome)
			}
			b.wantWarnings(exit)
		})
	}
}

func TestDaemonFromBeforeAStopHoldsNoRetryUp(t *testing.T) {
	b := newPowerlessRunner(t)
	_, exit := b.stopped("pid=$("+asAnotherUser+"sh -c 'sleep 600 >/dev/null 2>&1 & echo $!'); echo $pid; sleep 600", b.stopInGuard, 3*task.Second)
	b.wantWarnings(exit)
	if _, exit = b.run(script("true")); exit.Outcome.End != task.EndExited {
		t.Errorf("got %+v, want the retry to run", exit.Outcome)
	}
}
