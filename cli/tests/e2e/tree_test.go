//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// family starts a plain child, one that ignores SIGTERM, and one in a session of its own. All write ticks.
const family = `say start
tick() { while :; do say tick "$1"; sleep 0.1; done; }
tick plain &
( trap '' TERM; tick stubborn ) &
setsid sh -c 'while :; do echo "tick $LANJOBS_JOB_NAME $LANJOBS_EXECUTION_ID $LANJOBS_FENCE 0 1 $LANJOBS_NODE $$ session" > "$LEDGER"; sleep 0.1; done' &
wait
`

// TestProcKillTree: a time-out and a cancel end all processes that a command has started, and the slot is free at once.
func TestProcKillTree(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	n := l.Nodes[0]
	id := l.Submit(n, l.File("late", harness.Lease(harness.LongLease)+"\ntimeout: 3s\nstop_grace: 2s\nretry: {attempts: 1}", family))
	l.Ends(n, id, task.JobFailed, 30*time.Second)
	late := dead(l, n, "late")
	if as := l.Attempts(n, id); len(as) != 1 || !strings.Contains(as[0].State+as[0].Reason, "time") {
		t.Errorf("attempts %+v: want one that timed out", as)
	}
	id = l.Submit(n, l.File("unwanted", harness.Lease(harness.LongLease), family))
	l.Starts("unwanted", 1, 20*time.Second)
	l.WaitFor(10*time.Second, "all three tick", func() bool {
		seen := map[string]bool{}
		for _, e := range l.Ledger.Of("unwanted", "tick") {
			seen[e.Note] = true
		}
		return len(seen) == 3
	})
	l.Want(n, 0, "", "cancel", "unwanted", "--grace", "2s")
	l.Ends(n, id, task.JobCancelled, 30*time.Second)
	unwanted := dead(l, n, "unwanted")
	l.Ends(n, l.Submit(n, l.File("next", "", "say start")), task.JobSucceeded, 20*time.Second)
	for job, end := range map[string]int{"late": late, "unwanted": unwanted} {
		if more := l.Ledger.Since(end, job); len(more) > 0 {
			t.Errorf("%s acted after its end: %+v", job, more)
		}
	}
}

// dead checks that no process of a finished job is left. It returns a position in the tasks' log; the job must write no line
// after it.
func dead(l *harness.Lab, n *harness.Member, job string) (end int) {
	l.T.Helper()
	if left := n.Tasks(); len(left) > 0 {
		l.T.Errorf("%s: processes %v are left", job, left)
	}
	return l.Ledger.Mark()
}

// TestProcLeftoverChild: an attempt ends even if a child keeps its pipes open. It fails if that child was at work.
func TestProcLeftoverChild(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	n := l.Nodes[0]
	for name, c := range map[string]struct {
		keys, script string
		want         task.JobState
		code         int
	}{
		"quiet":   {"", "sleep 300 & echo done; exit 0", task.JobSucceeded, 0},
		"failing": {"retry: {attempts: 1}", "sleep 300 & echo done; exit 3", task.JobFailed, 3},
		"chatty":  {"stop_grace: 1s", "while :; do echo more; sleep 0.2; done & echo done; exit 0", task.JobFailed, task.DataError},
		"stopped": {"", "while :; do echo more; sleep 0.2; done & pid=$!; trap 'kill $pid' EXIT; echo done", task.JobSucceeded, 0},
		"timed":   {"timeout: 60s", "setsid sleep 300 & echo done; exit 0", task.JobSucceeded, 0},
	} {
		id := l.Submit(n, l.File(name, harness.Lease(harness.LongLease)+"\n"+c.keys, c.script))
		l.Ends(n, id, c.want, 30*time.Second) // times out if the job waits for its sleeping child process
		if as := l.Attempts(n, id); len(as) != 1 || as[0].ExitCode == nil || *as[0].ExitCode != c.code {
			t.Errorf("%s: attempts %+v, want exit %d", name, as, c.code)
		}
		l.Want(n, 0, "done", "logs", id)
		l.WaitFor(5*time.Second, name+": nothing is left", func() bool { return len(n.Tasks()) == 0 })
	}
}

// TestProcFastOutput: lines that are written very fast stay complete and in order, the last one is never lost, and the node does not need
// more memory for them.
func TestProcFastOutput(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	n := l.Nodes[0]
	l.Ends(n, l.Submit(n, l.File("first", "", "say start")), task.JobSucceeded, 20*time.Second)
	before := memory(n.PID()) + memory(n.Guard())
	const lines = 100_000
	script := fmt.Sprintf(`say start
awk 'BEGIN { for (i = 1; i <= %d; i++) { print "out line " i " end"; print "err line " i " end" > "/dev/stderr" } }'
exit 3`, lines)
	id := l.Submit(n, l.File("fast", harness.Lease(harness.LongLease)+"\nretry: {attempts: 1}", script))
	l.Starts("fast", 1, 20*time.Second)
	l.CLI(n, "", "logs", id) // reading the log of a running task must not disturb it
	l.Ends(n, id, task.JobFailed, 60*time.Second)
	if as := l.Attempts(n, id); len(as) != 1 || as[0].ExitCode == nil || *as[0].ExitCode != 3 {
		t.Errorf("attempts %+v, want exit 3", as)
	}
	grown := memory(n.PID()) + memory(n.Guard()) - before
	out, _, _ := l.CLI(n, "", "logs", id, "--keep-order") // it prints each stream to its own
	errs, _, _ := l.CLI(n, "", "logs", id, "--stderr")
	checkLines(t, "out", out, lines)
	checkLines(t, "err", errs, lines)
	// If a task pauses within a line, for example because it gets no CPU, the other stream may interrupt that line, as in a terminal.
	both, _, _ := l.CLI(n, "", "logs", id)
	if len(both) != len(out)+len(errs) {
		t.Errorf("both streams together have %d bytes, not %d + %d", len(both), len(out), len(errs))
	}
	if grown > 50<<10 {
		t.Errorf("agent and guard grew by %d MB", grown>>10)
	}
}

// checkLines checks that all lines of a stream are whole and in order.
func checkLines(t *testing.T, stream, text string, want int) {
	t.Helper()
	seen := 0
	for line := range strings.Lines(text) {
		seen++
		if line != fmt.Sprintf("%s line %d end\n", stream, seen) {
			t.Errorf("%s: line %d is %q", stream, seen, line)
			return
		}
	}
	if seen != want {
		t.Errorf("%s: %d of %d lines", stream, seen, want)
	}
}

// memory returns the resident memory of a process in KiB.
func memory(pid int) int {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) > 1 && f[0] == "VmRSS:" {
			n, _ := strconv.Atoi(f[1])
			return n
		}
	}
	return 0
}
