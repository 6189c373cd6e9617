//go:build e2e && linux

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// TestProcWithoutANode: without a node on the machine, run does the job in its own process and leaves no process behind. submit starts a
// node in the background.
func TestProcWithoutANode(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	n := &harness.Member{Lab: l, Name: "alone", Dir: filepath.Join(l.Dir, "alone")}
	l.Want(n, 3, "no node is running on this machine", "status")
	file := filepath.Join(l.Dir, "job.yaml")
	l.Write(file, l.File("inside", "shards: 3", "say start; echo \"out $LANJOBS_SHARD\"; say end"))
	if out := l.Want(n, 0, "", "run", file); strings.Count(out, "out ") != 3 {
		t.Errorf("output %q", out)
	}
	l.Ledger.OneStart(t, "inside", 3)
	l.Write(file, l.File("bad", "retry: {attempts: 1}", "say start; exit 5"))
	l.Want(n, 1, "exit 5", "run", file)
	l.Want(n, 0, "a b|$HOME", "run", "--", "printf", "%s|%s", "a b", "$HOME")
	l.WaitFor(10*time.Second, "nothing is left of it", func() bool { return len(l.Processes(n.Dir)) == 0 })

	l.Write(file, l.File("waited", harness.Lease(harness.LongLease), harness.UntilGate))
	l.Want(n, 3, "", "submit", "--no-start", file)
	id := strings.TrimSpace(l.Want(n, 0, "", "submit", file))
	l.Want(n, 0, "this machine only", "status")
	l.Starts("waited", 1, 20*time.Second)
	l.Open("waited")
	l.Ends(n, id, task.JobSucceeded, 20*time.Second)
	// The history of this machine also has the job that ran inside the process.
	l.Want(n, 0, "waited", "ls")
	l.Want(n, 0, "", "leave", "-y")
	l.WaitFor(10*time.Second, "the node has ended", func() bool { return len(l.Processes(n.Dir)) == 0 })
}

// TestProcCommands uses the daily commands on three nodes, each at another node.
func TestProcCommands(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	a, b, c := l.Nodes[0], l.Nodes[1], l.Nodes[2]
	file := filepath.Join(l.Dir, "job.yaml")
	l.Write(file, l.File("good", harness.Lease(harness.LongLease)+"\nshards: 2", `say start; echo "one $LANJOBS_SHARD"; echo "two $LANJOBS_SHARD" >&2`))
	out, diag, code := l.CLI(b, "", "submit", file, "--wait")
	id := strings.TrimSpace(out)
	if code != 0 || len(id) != 7 || !strings.Contains(diag, "2/2 done") {
		t.Errorf("submit --wait: exit %d, %q, %s", code, out, diag)
	}
	for _, n := range l.Nodes { // wait until every node knows the change
		l.Becomes(n, id, task.JobSucceeded)
	}
	l.Want(a, 0, "succeeded", "show", "good")
	l.Want(c, 0, "good", "ls", "--state", "succeeded")
	for _, n := range l.Nodes {
		if out := l.Want(n, 0, "one 1", "logs", id); strings.Count(out, "one ") != 2 {
			t.Errorf("logs on %s: %q", n.Name, out)
		}
		l.Want(n, 0, "lease.grant", "events", "--job", id, "--audit")
	}
	l.Want(a, 5, "no job", "show", "nonsense")

	// A failed job is dead after its attempts. retry gives it new ones.
	l.Write(file, l.File("picky", harness.Lease(harness.LongLease)+"\nretry: {attempts: 2, initial: 100ms}", `say start; test -e "$GATE" || { echo sorry >&2; exit 3; }`))
	l.Want(c, 1, "", "submit", file, "--wait")
	if n := l.Ledger.Count("picky", "start"); n != 2 {
		t.Errorf("%d attempts, 2 are allowed", n)
	}
	l.Becomes(a, "picky", task.JobFailed)
	l.Becomes(b, "picky", task.JobFailed)
	l.Want(a, 0, "exit 3", "show", "picky", "--attempts")
	l.Want(b, 0, "picky", "ls", "--dead")
	l.Open("picky")
	l.Want(b, 0, "", "retry", "picky")
	l.Becomes(a, "picky", task.JobSucceeded)

	// Cancel from another machine. The task gets SIGTERM and the reason.
	l.Submit(a, l.File("long", harness.Lease(harness.LongLease), "trap 'say stopped $(cat \"$LANJOBS_STOP\"); exit 0' TERM\nsay start\nwhile :; do sleep 0.1; done"))
	l.Starts("long", 1, 20*time.Second)
	l.Want(c, 0, "", "cancel", "long", "--reason", "too hot")
	l.Ends(b, "long", task.JobCancelled, 20*time.Second)
	if s := l.Ledger.Of("long", "stopped"); len(s) != 1 || s[0].Note != "cancel" {
		t.Errorf("the task heard %+v", s)
	}

	// drain moves the work with its checkpoint. resume undoes it.
	id = l.Submit(a, l.File("moves", harness.Lease(harness.LongLease), harness.Steps))
	first := l.Starts("moves", 1, 20*time.Second)[0]
	l.WaitFor(20*time.Second, "a checkpoint", func() bool { return l.Ledger.Count("moves", "saved") > 1 })
	l.Want(a, 0, "gets no new work", "node", "drain", first.Node, "--wait", "--reason", "new disk")
	l.Starts("moves", 2, 20*time.Second)
	resumed(l, "moves", first.Node)
	l.WaitFor(20*time.Second, "b knows that it is draining", func() bool { return state(l, b, first.Node).State == "draining" })
	l.Want(b, 0, "draining", "node", "ls")
	l.Want(b, 0, "takes work again", "node", "resume", first.Node)
	l.Open("moves")
	l.Ends(a, id, task.JobSucceeded, 20*time.Second)
	l.Ledger.NoOverlap(t, "moves")
}

// TestProcLeave: a node that leaves returns its work at once and hands over leadership. After that the cluster does not know it.
func TestProcLeave(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	id := l.Submit(l.Nodes[0], l.File("handed", harness.Lease(harness.LongLease), harness.Steps))
	on := l.Node(l.Starts("handed", 1, 20*time.Second)[0].Node)
	l.WaitFor(20*time.Second, "a checkpoint", func() bool { return l.Ledger.Count("handed", "saved") > 1 })
	old := l.Leader()
	rest := l.Others(on)
	l.Want(on, 0, "has left", "leave", "-y")
	l.Starts("handed", 2, 20*time.Second) // the task moves long before its lease would expire
	resumed(l, "handed", on.Name)
	l.Ledger.NoOverlap(t, "handed")
	l.Open("handed")
	l.Ends(rest[0], id, task.JobSucceeded, 20*time.Second)
	l.Want(on, 3, "", "status")
	l.WaitFor(30*time.Second, "the cluster counts two", func() bool { v := l.Status(rest[0]); return v.Health == "healthy" && l.Ready(v) == 2 })
	// The leader leaves, too. The last machine continues alone.
	if old == on {
		old = l.Leader()
	}
	last := l.Others(on, old)[0]
	l.Want(old, 0, "has left", "leave", "-y")
	id = l.Submit(last, l.File("alone", harness.Lease(harness.LongLease), "say start"))
	l.Ends(last, id, task.JobSucceeded, 30*time.Second)
}

// TestProcOrderlyStop: after SIGTERM a node returns its work at once. After its restart it takes part again.
func TestProcOrderlyStop(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	id := l.Submit(l.Nodes[0], l.File("given", harness.Lease(harness.LongLease), harness.Steps))
	on := l.Node(l.Starts("given", 1, 20*time.Second)[0].Node)
	l.WaitFor(20*time.Second, "a checkpoint", func() bool { return l.Ledger.Count("given", "saved") > 1 })
	on.Kill(syscall.SIGTERM)
	l.Starts("given", 2, 20*time.Second)
	resumed(l, "given", on.Name)
	on.Restart()
	l.Open("given")
	l.Ends(on, id, task.JobSucceeded, 40*time.Second)
	l.Ledger.NoOverlap(t, "given")
	if as := l.Attempts(on, id); len(as) != 2 || as[0].Counted {
		t.Errorf("attempts %s: a node's leaving uses up no attempt", fmt.Sprintf("%+v", as))
	}
}

// Machines that are stopped one right after the other leave their votes to the last one.
func TestProcLastMachineAfterStops(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	last := l.Nodes[2]
	for _, n := range l.Others(last) {
		l.Must(n, "stop")
	}
	l.Ends(last, l.Submit(last, "name: night\nrun: 'true'\n"), task.JobSucceeded, time.Minute)
}
