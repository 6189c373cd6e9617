package runner

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
)

func fenced(n task.Fence) *task.Assignment {
	return &task.Assignment{Job: "j000001", Attempt: 1, Fence: n}
}

// waiting is a task that runs until the file gate exists. It starts sleep in the background: otherwise dash uses vfork, and never shows as
// stopped if its child is stopped before the exec.
const waiting = `echo $$ > "$OUT/pid"; until [ -e "$OUT/gate" ]; do sleep 0.02 & wait $!; done`

func mustSucceed(t *testing.T, e Exit) {
	t.Helper()
	if e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
		t.Errorf("%+v", e.Outcome)
	}
}

func awaitBoot(at task.Boot) { time.Sleep(at.Sub(sysclock.New().Boot())) }

// stopWatcher keeps the watcher from running until the test ends. It may be a child of this process, whose wait would disturb a tracer.
func (p *place) stopWatcher() {
	p.t.Helper()
	watcher := p.watcher()
	p.signal(watcher, syscall.SIGSTOP)
	p.t.Cleanup(func() { _ = syscall.Kill(watcher, syscall.SIGCONT) }) // it may have ended
}

// Neither node nor guard nor watcher gets to run. The kernel ends all programs of a task, also those in other process groups.
func TestKernelEndsTasksOfAStalledGuard(t *testing.T) {
	tier.Slow(t)
	needPrograms(t, "setsid", "timeout")
	t.Parallel()
	p := newPlace(t)
	a := newAgent(t, p.dir)
	d := a.soon()
	x := a.start(first(), p.spec(`stay='trap "" HUP TERM; echo $$ > "$0"; exec sleep 300'
sh -c "$stay" "$OUT/child" &
setsid sh -c "$stay" "$OUT/setsid" &
timeout 300 sh -c "$stay" "$OUT/timeout" &
`+self(t)+` stamp "$OUT/stamps" & wait`), far())
	pids := task.Map([]string{"child", "setsid", "timeout"}, p.wait)
	guard := p.guard()
	for _, pid := range pids {
		p.awaitAttached(guard, pid)
	}
	a.start(fenced(2), p.spec(waiting), d)
	p.wait("pid")
	a.signal(syscall.SIGSTOP)
	p.stopWatcher()
	p.stall(guard)

	until(t, "all programs have ended", func() bool { return states(strings.Join(pids, " ")) == "---" && len(marked(p.dir, x)) == 0 })
	if early := d.End.Sub(sysclock.New().Boot()); early > 0 {
		t.Errorf("the tasks ended %s before the first lease", early)
	}
	soonDead(t, p.written(), d.End)
	a.signal(syscall.SIGCONT)
	if e := a.exit(x); e.Outcome.End != task.EndLeaseLost || !strings.Contains(e.Outcome.String(), "out of memory") {
		t.Errorf("%+v", e.Outcome)
	}
	mustSucceed(t, a.exit(a.start(fenced(3), command("true"), far())))
}

// The guard has not read the renewal. Its death must not count as a crash, although the node's deadlines are far away.
func TestStalledGuardLosesARenewedLease(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPlace(t)
	a := newAgent(t, p.dir)
	x := a.start(first(), p.spec(waiting), a.soon())
	p.wait("pid")
	p.stall(p.guard())
	a.tell(order{Do: "extend", X: x, D: far()})
	if e := a.exit(x); e.Outcome.End != task.EndLeaseLost {
		t.Errorf("%+v", e.Outcome)
	}
}

func TestStallWithinTheLeaseCostsNoTask(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPlace(t)
	a := newAgent(t, p.dir)
	d := a.soon()
	x := a.start(first(), p.spec(waiting), d)
	p.wait("pid")
	resume := p.stall(p.guard())
	a.tell(order{Do: "extend", X: x, D: far()})
	awaitBoot(d.Term)
	resume()
	awaitBoot(d.End.Add(2 * time.Second))
	openGate(t, p)
	mustSucceed(t, a.exit(x))
}

// The kernel continues a stopped guard, which ends only the task whose lease ends, and gives it its grace period.
func TestStoppedGuardContinuesInTime(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPlace(t)
	a := newAgent(t, p.dir)
	d := a.soon()
	long := a.start(fenced(2), p.spec(waiting), far())
	short := a.start(first(), p.stamps(""), d)
	p.wait("pid")
	p.wait("stamps")
	a.signal(syscall.SIGSTOP)
	p.signal(p.guard(), syscall.SIGSTOP)
	until(t, "killed", func() bool { return len(marked(p.dir, short)) == 0 })
	soonDead(t, p.written(), d.Kill)
	awaitBoot(d.End.Add(2 * time.Second))
	a.signal(syscall.SIGCONT)
	if e := a.exit(short); e.Outcome.End != task.EndLeaseLost {
		t.Errorf("%+v", e.Outcome)
	}
	openGate(t, p)
	mustSucceed(t, a.exit(long))
}

func TestFrozenTaskOutlastsItsFirstLease(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p, b := newPlace(t), newTestRunner(t)
	lease := b.pace(3 * time.Second)
	d := deadlinesIn(lease, lease)
	x := b.start(p.spec(waiting), d)
	b.freeze(x, p.wait("pid"))
	b.r.Extend(x, far())
	awaitBoot(d.End.Add(2 * time.Second))
	b.r.Thaw(x)
	openGate(t, p)
	mustSucceed(t, b.exit(x))
}

// A process that was killed but has not ended, as on a share that hangs, must not cost the other tasks. The guard cannot reap a process
// that is traced.
func TestKilledTaskDoesNotFireTheKillTimer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p, b := newPlace(t), newTestRunner(t)
	other := b.start(p.spec(waiting), far())
	lease := b.pace(3 * time.Second)
	d := deadlinesIn(lease, lease)
	x := b.start(p.spec(`echo $$ > "$OUT/hangs"; exec sleep 300`), d)
	pid, _ := strconv.Atoi(p.wait("hangs"))
	resume := p.stall(pid)
	awaitBoot(d.End.Add(time.Second))
	resume()
	if e := b.exit(x); e.Outcome.End != task.EndLeaseLost {
		t.Errorf("%+v", e.Outcome)
	}
	openGate(t, p)
	mustSucceed(t, b.exit(other))
}

func TestKernelEndsTheTaskOfAnotherUser(t *testing.T) {
	tier.Slow(t)
	user, _ := asRoot(t)
	t.Parallel()
	p := newPlace(t)
	if err := errors.Join(os.Chmod(p.dir+"/..", 0o755), os.Chmod(p.out, 0o777)); err != nil {
		t.Fatal(err)
	}
	b := p.nodeToLose(func(c *Config) { c.RunAs = user.Name })
	lease := newTestRunner(t).pace(3 * time.Second)
	x := b.start(p.spec(`sleep 300 & echo $! > "$OUT/child"; wait`), far())
	child := p.wait("child")
	d := deadlinesIn(lease, lease)
	b.r.Shorten(x, d)
	b.until("the kill timer is set", func() bool {
		b.r.mu.Lock()
		defer b.r.mu.Unlock()
		l := b.r.attempts[x].link
		return l != nil && l.killTimerAt == d.End
	})
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	p.stopWatcher()
	p.stall(p.guard())
	until(t, "the child has ended", func() bool { return states(child) == "-" })
}

// refuseTimers makes timer_create fail in the processes that this goroutine starts, as a strict sandbox may. Its thread ends with it.
func refuseTimers(t *testing.T) {
	t.Helper()
	runtime.LockOSThread()
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_TIMER_CREATE, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	_, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		t.Skipf("no seccomp here: %v", errno)
	}
}

func TestNodeWarnsOfAGuardWithoutTimers(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	const sandboxed = "LANJOBS_TEST_SANDBOXED"
	if os.Getenv(sandboxed) == "" { // any thread may start the guard, so the test runs in a process of its own
		refuseTimers(t)
		again := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		again.Env = append(os.Environ(), sandboxed+"=1")
		if out, err := again.CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, out)
		}
		return
	}
	var log bytes.Buffer
	b := newTestRunner(t, func(c *Config) { c.Log = slog.New(slog.NewTextHandler(&log, nil)) })
	_, e := b.run(command("true"))
	mustSucceed(t, e)
	b.close()
	if !strings.Contains(log.String(), "timer_create") {
		t.Errorf("the log has no warning: %s", &log)
	}
}
