//go:build e2e && linux

package e2e

import (
	"strconv"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// TestProcAgentKilled: the guard keeps the task of a killed agent. An agent that returns within the lease continues the same execution. If
// the task has ended meanwhile, the new agent reports its result.
func TestProcAgentKilled(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	first := l.Submit(l.Nodes[0], l.File("reattach", harness.Lease(harness.LongLease), harness.UntilGate))
	second := l.Submit(l.Nodes[0], l.File("late", harness.Lease(harness.LongLease), harness.UntilGate))
	on := l.Node(l.Starts("reattach", 1, 20*time.Second)[0].Node)
	lateOn := l.Node(l.Starts("late", 1, 20*time.Second)[0].Node)
	execution := l.Ledger.Of("reattach", "start")[0].Exec
	l.Renewed(first, harness.LongLease)
	l.Renewed(second, harness.LongLease)

	on.Kill(syscall.SIGKILL)
	ticks := l.Ledger.Count("reattach", "tick")
	l.WaitFor(5*time.Second, "the task goes on without its agent", func() bool { return l.Ledger.Count("reattach", "tick") > ticks+2 })
	on.Restart()
	l.WaitFor(30*time.Second, "the agent is back", func() bool { return l.Status(on).Health == "healthy" })

	lateOn.Kill(syscall.SIGKILL)
	l.Open("late")
	l.WaitFor(10*time.Second, "the task ends without its agent", func() bool { return l.Ledger.Count("late", "end") == 1 })
	lateOn.Restart()
	l.Ends(l.Nodes[0], second, task.JobSucceeded, 30*time.Second)

	l.Open("reattach")
	l.Ends(l.Nodes[0], first, task.JobSucceeded, 30*time.Second)
	l.Ledger.OneStart(t, "reattach", 1)
	l.Ledger.OneStart(t, "late", 1)
	if as := l.Attempts(l.Nodes[0], first); len(as) != 1 || string(as[0].Execution) != execution || as[0].State != "succeeded" {
		t.Errorf("attempts %+v, want one of %s", as, execution)
	}
	if lost := l.Events(l.Nodes[0], first, "lease.expire"); len(lost) > 0 {
		t.Errorf("expired: %+v", lost)
	}
}

// TestProcAgentFrozen: a frozen agent cannot renew the lease, so the guard stops the task before the lease ends. Another node continues
// from the last acknowledged checkpoint. The thawed agent changes nothing.
func TestProcAgentFrozen(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	id := l.Submit(l.Nodes[0], l.File("frozen", harness.Lease(harness.ShortLease), harness.Steps))
	on := l.Node(l.Starts("frozen", 1, 20*time.Second)[0].Node)
	l.WaitFor(20*time.Second, "some checkpoints", func() bool { return l.Ledger.Count("frozen", "saved") >= 5 })
	on.Kill(syscall.SIGSTOP)
	away := l.Others(on)
	l.Starts("frozen", 2, 60*time.Second)
	resumed(l, "frozen", on.Name)
	on.Kill(syscall.SIGCONT)
	l.WaitFor(20*time.Second, "the thawed node is back", func() bool { return l.Status(on).Health == "healthy" })
	l.Open("frozen")
	l.Ends(away[0], id, task.JobSucceeded, 30*time.Second)
	l.Ledger.NoOverlap(t, "frozen")
	l.Ledger.OneStart(t, "frozen", 2)
	if ex := l.Events(away[0], id, "lease.expire"); len(ex) != 1 {
		t.Errorf("%d expiries, want 1: %+v", len(ex), ex)
	}
}

// resumed checks that the second attempt of a job with the steps script runs on another node and begins at the last acknowledged
// checkpoint.
func resumed(l *harness.Lab, job, first string) {
	l.T.Helper()
	starts := l.Ledger.Of(job, "start")
	last := 0
	for _, e := range l.Ledger.Of(job, "saved") {
		if e.Exec == starts[0].Exec {
			last, _ = strconv.Atoi(e.Note)
		}
	}
	from, _ := strconv.Atoi(starts[1].Note)
	// One more checkpoint may have been committed without its answer reaching the task.
	if from < last || from > last+1 {
		l.T.Errorf("%s resumed at %d, the last acknowledged checkpoint was %d", job, from, last)
	}
	if starts[1].Node == first {
		l.T.Errorf("%s began again on %s", job, first)
	}
}

// TestProcAgentAndGuardFrozen: with both frozen, nothing on the machine can stop the task. It is killed right after the thaw, and what it
// did since has no effect.
func TestProcAgentAndGuardFrozen(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	id := l.Submit(l.Nodes[0], l.File("asleep", harness.Lease(harness.ShortLease), harness.Steps))
	on := l.Node(l.Starts("asleep", 1, 20*time.Second)[0].Node)
	l.WaitFor(20*time.Second, "some checkpoints", func() bool { return l.Ledger.Count("asleep", "saved") >= 3 })
	guard := on.Guard()
	l.Signal(syscall.SIGSTOP, guard, on.PID())
	starts := l.Starts("asleep", 2, 60*time.Second)
	old := starts[0].Exec
	thawed := l.Ledger.Mark()
	l.Signal(syscall.SIGCONT, guard, on.PID())
	l.WaitFor(10*time.Second, "the old task is dead", func() bool { return len(on.Tasks()) == 0 })
	l.Ledger.SoonDead(t, thawed, "asleep", old)
	for _, e := range l.Ledger.Of("asleep", "saved") {
		if e.Exec == old && e.At.After(starts[1].At) {
			t.Errorf("a save of the old execution was accepted after the new one began: %+v", e)
		}
	}
	l.Open("asleep")
	l.Ends(l.Others(on)[0], id, task.JobSucceeded, 30*time.Second)
	if n := l.Ledger.Count("asleep", "end"); n != 1 {
		t.Errorf("%d executions ended well", n)
	}
	l.Ledger.OneStart(t, "asleep", 2)
}

// TestProcGuardKilled: tasks die with their guard. That does not count as an attempt, and the work continues under a new guard.
func TestProcGuardKilled(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	id := l.Submit(l.Nodes[0], l.File("orphan", harness.Lease(harness.LongLease)+"\nretry: {attempts: 1}", harness.Steps))
	l.Starts("orphan", 1, 20*time.Second)
	l.WaitFor(20*time.Second, "a checkpoint", func() bool { return l.Ledger.Count("orphan", "saved") >= 2 })
	old := l.Nodes[0].Guard()
	l.Signal(syscall.SIGKILL, old)
	l.Starts("orphan", 2, 30*time.Second)
	l.Ledger.NoOverlap(t, "orphan")
	if l.Nodes[0].Guard() == old {
		t.Error("the dead guard is still there")
	}
	l.Open("orphan")
	l.Ends(l.Nodes[0], id, task.JobSucceeded, 30*time.Second)
	as := l.Attempts(l.Nodes[0], id)
	if len(as) != 2 || as[0].Counted {
		t.Errorf("attempts %+v: want two, the first not counted", as)
	}
}
