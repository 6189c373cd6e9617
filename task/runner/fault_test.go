//go:build linux

package runner

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/runner/cgroup"
	"lanjobs/task/system/systemtest/tier"
)

// smallRunner has a runner whose guard and tasks share 300 MiB, and whose guard survives a greedy task.
func smallRunner(t *testing.T) *testRunner {
	group := smallGroup(t)
	addSecondVictim(t, group)
	return runnerInGroup(t, group)
}

// smallGroup returns the folder of a new control group with 300 MiB.
func smallGroup(t *testing.T) string {
	dir, err := os.MkdirTemp(filepath.Dir(string(cgroup.KillsAround(""))), "small")
	if err == nil {
		t.Cleanup(func() { until(t, "the group is empty", func() bool { return unix.Rmdir(dir) == nil }) })
		err = os.WriteFile(dir+"/memory.limit_in_bytes", []byte("300M"), 0)
	}
	if err == nil {
		err = os.WriteFile(dir+"/memory.swappiness", []byte("0"), 0)
	}
	if err != nil {
		t.Skipf("needs root and the memory controller of cgroup v1: %v", err)
	}
	return dir
}

func runnerInGroup(t *testing.T, group string) *testRunner {
	exe := filepath.Join(t.TempDir(), "lanjobs")
	syscall.ForkLock.RLock() // a child that inherits the open file would keep it from being executed
	err := os.WriteFile(exe, []byte("#!/bin/sh\necho $$ > "+group+"/cgroup.procs; exec "+self(t)+` "$@"`), 0o700)
	syscall.ForkLock.RUnlock()
	if err != nil {
		t.Fatal(err)
	}
	return newTestRunner(t, func(c *Config) { c.Exe, c.NoCgroups = exe, true })
}

// addSecondVictim starts a process in a control group, which the kernel kills after a greedy task, but before the guard. The kernel kills
// again if the guard needs a page while the first victim has not yet freed its memory.
func addSecondVictim(t *testing.T, group string) {
	t.Helper()
	const holdsMemory = `echo $$ > "$0/cgroup.procs"; echo 500 > /proc/self/oom_score_adj; exec dd if=/dev/zero bs=16M count=1`
	victim := exec.Command("sh", "-ec", holdsMemory, group)
	out, err := victim.StdoutPipe()
	if err == nil {
		err = victim.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = victim.Process.Kill()
		_ = victim.Wait()
	})
	_, err = out.Read(make([]byte, 1)) // it has filled its memory, and waits at the full pipe
	if err != nil {
		t.Fatal(err)
	}
}

func TestKillForTheMemoryOfTheMachineIsItsFault(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := smallRunner(t)
	const greedy = "dd if=/dev/zero bs=500M count=1"
	for _, c := range []struct {
		script string
		end    task.End
		lacks  task.NeedKind
	}{
		{"exec " + greedy, task.EndOutOfMemory, task.NeedMemory},
		{"kill -9 $$", "", ""}, // its end depends on the kills of other tests
		{greedy + "; echo done", task.EndExited, task.NeedMemory},
		{"exit 137", task.EndExited, ""},
		{greedy + " | wc -c", task.EndOutOfMemory, task.NeedMemory},
		{"dd if=/dev/zero bs=64M count=1 | wc -c", task.EndExited, ""},
	} {
		spec := script(c.script)
		spec.Stages[0].Shell = "sh" // which hides a kill in a pipe
		_, e := b.run(spec)
		if o := e.Outcome; c.end != "" && o.End != c.end || o.Lacks.Kind != c.lacks || c.lacks != "" && e.Usage.PeakMB < 100 {
			t.Errorf("%s: %#v, peak %d MiB", c.script, o, e.Usage.PeakMB)
		}
	}
	// The loop ignores the death of its program, which has filled its memory through small pages.
	x := b.startBatch(func(s *task.StageSpec) {
		s.Run = eachItem(`case $f in */1*) head -c 500M /dev/zero | tail | wc -c;; esac`)
		s.Shell = "sh"
	})
	if o := b.exit(x).Outcome; o.End != task.EndOutOfMemory || o.Lacks.Kind != task.NeedMemory || len(b.backend.steps) != 2 {
		t.Errorf("a batch: %#v after the items %v", o, b.backend.steps)
	}
}

// Without a second victim, the kernel may kill the guard too. Either way the shard is not blamed, and the machine goes on working.
func TestGreedyTaskAloneWithItsGuard(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	group := smallGroup(t)
	b := runnerInGroup(t, group)
	x, e := b.run(script("sleep 600 & exec dd if=/dev/zero bs=500M count=1"))
	kills := cgroup.KillCounter(filepath.Join(group, "memory.oom_control")).Count()
	lackedMemory := e.Outcome.End == task.EndOutOfMemory && e.Outcome.Lacks.Kind == task.NeedMemory
	lostItsGuard := e.Outcome.End == task.EndGuardDied && kills > 1
	t.Logf("%s after %d kills", e.Outcome.End, kills)
	if !lackedMemory && !lostItsGuard {
		t.Errorf("%#v", e.Outcome)
	}
	if left := marked(b.cfg.Dir, x); len(left) > 0 {
		t.Errorf("processes of the task still run: %v", left)
	}
	_, e = b.run(command("true"))
	if task.DefaultRetry().Judge(e.Outcome) != task.VerdictSucceeded {
		t.Errorf("the next task: %#v", e.Outcome)
	}
}

func TestOnOOMContinueLetsTheExitCodeCount(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := smallRunner(t)
	const fallback = "dd if=/dev/zero bs=500M count=1 || echo frugal"
	_, e := b.run(script(fallback))
	said := e.Outcome.String()
	if !e.Outcome.HasHiddenKill() || !strings.Contains(said, "probably") || !strings.Contains(said, "on_oom: continue") {
		t.Errorf("without the key: %#v", e.Outcome)
	}
	for text, want := range map[string]task.Verdict{fallback: task.VerdictSucceeded, fallback + "; exit 1": task.VerdictUnmet} {
		spec := script(text)
		spec.Stages[0].OnOOM = task.OnOOMContinue
		_, e := b.run(spec)
		if task.DefaultRetry().Judge(e.Outcome) != want {
			t.Errorf("%s: %#v", text, e.Outcome)
		}
	}
	x := b.startBatch(func(s *task.StageSpec) {
		s.OnOOM = task.OnOOMContinue
		s.Run = eachItem(`case $f in */1*) head -c 500M /dev/zero | tail || true;; esac`)
	})
	if o := b.exit(x).Outcome; o.End != task.EndExited || len(b.backend.steps) != 3 {
		t.Errorf("a batch: %#v after the items %v", o, b.backend.steps)
	}
}

func TestGuardWithoutFileDescriptorsIsAFaultOfTheMachine(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	b.run(command("true"))
	pid := guardPids(b.cfg.Dir)[0]
	var before unix.Rlimit
	if err := unix.Prlimit(pid, unix.RLIMIT_NOFILE, nil, &before); err != nil {
		t.Fatal(err)
	}
	if err := unix.Prlimit(pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Max: before.Max}, nil); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Prlimit(pid, unix.RLIMIT_NOFILE, &before, nil) }()
	if _, e := b.run(command("true")); e.Outcome.End != task.EndStartFailed || e.Outcome.Lacks.Kind != task.NeedSystem {
		t.Errorf("%#v", e.Outcome)
	}
}
