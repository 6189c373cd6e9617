package runner

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// These tests need /proc and the out-of-memory killer.

// The guard process does not inherit the node's protection from the out-of-memory killer, and tasks are killed before it.
func TestOOMScoreIsReset(t *testing.T) {
	tier.Medium(t)
	const own = "/proc/self/oom_score_adj"
	before, err := os.ReadFile(own)
	if err != nil {
		t.Skip(err)
	}
	if err := os.WriteFile(own, []byte("-500"), 0); err != nil {
		t.Skip("may not lower the kill score:", err)
	}
	t.Cleanup(func() { _ = os.WriteFile(own, before, 0) })
	b := newTestRunner(t)
	const untilForked = "while grep -qx 500 /proc/$PPID/oom_score_adj; do :; done; " // the guard has the task's score during the fork
	x, _ := b.run(script(untilForked + "cat /proc/$PPID/oom_score_adj /proc/self/oom_score_adj"))
	if got := b.log(x, "stdout"); got != "0\n500\n" {
		t.Errorf("oom_score_adj %q", got)
	}
}

// A command that exceeds the memory of its control group is reported as out of memory, not just as killed.
func TestOutOfMemory(t *testing.T) {
	tier.Slow(t)
	needPrograms(t, "python3")
	t.Parallel()
	group := filepath.Join("/sys/fs/cgroup/memory", "lanjobs-test-"+itoa(os.Getpid()))
	if err := os.Mkdir(group, 0o755); err != nil {
		t.Skip("no memory control group for us:", err)
	}
	t.Cleanup(func() { _ = os.Remove(group) })
	if err := os.WriteFile(group+"/memory.limit_in_bytes", []byte("50000000"), 0); err != nil {
		t.Skip(err)
	}
	b := newTestRunner(t)
	grab := ` echo $$ > ` + group + `/cgroup.procs; `
	_, e := b.run(script(grab + `exec python3 -c 'x = bytearray(300 << 20)'`))
	if o := e.Outcome; o.End != task.EndOutOfMemory || o.Message != "killed by signal 9 (out of memory)" {
		t.Errorf("%+v", o)
	}
	_, e = b.run(script(grab + `python3 -c 'x = bytearray(300 << 20)'; exit $?`)) // here the killed process is a child of the shell
	if o := e.Outcome; o.ExitCode != 137 || !strings.Contains(o.Message, "out of memory") {
		t.Errorf("grandchild: %+v", o)
	}
}

// Each attempt gets a new directory and default signal handlers, and inherits no open files.
func TestNextAttemptStartsFresh(t *testing.T) {
	tier.Medium(t)
	inherited, err := unix.Dup(0) // not closed on exec, as a careless parent may leave it
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(inherited)
	b := newTestRunner(t)
	x, _ := b.run(script(`touch junk; chmod 755 .`))
	b.r.Forget(x)
	x, _ = b.run(script(`ls -A; stat -c %a .; sh -c 'ls /proc/self/fd | grep -c .'; grep -E 'SigIgn|SigBlk' /proc/self/status`))
	want := "700\n4\nSigBlk:\t0000000000000000\nSigIgn:\t0000000000000000\n" // expect descriptors 0, 1 and 2, and one for the directory that ls reads
	// The C library uses signal 32 to cancel threads. In a cgo build, such as with -race, tasks may inherit it as ignored.
	if got := strings.Replace(b.log(x, ""), "SigIgn:\t0000000080000000", "SigIgn:\t0000000000000000", 1); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
