//go:build e2e && linux

package e2e

import (
	"os"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// TestProcJobRestartsItsNodes: a job "update everywhere" restarts the node under each of its tasks, including the leader's. It runs once on
// each machine, and on the next one only when the last one is back.
func TestProcJobRestartsItsNodes(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	id := l.Submit(l.Nodes[0], l.File("update", harness.Lease(harness.LongLease)+"\nbroadcast: true\nparallelism: 1",
		"say start\nwhile [ ! -e \"$GATE-$LANJOBS_NODE\" ]; do sleep 0.1; done\nsay end"))
	for i := range l.Nodes {
		starts := l.Starts("update", i+1, 60*time.Second)
		n := l.Node(starts[i].Node)
		n.Kill(syscall.SIGTERM)
		if err := os.WriteFile(l.Gate("update")+"-"+n.Name, nil, 0o600); err != nil { // the task ends while its node is down
			t.Fatal(err)
		}
		l.WaitFor(30*time.Second, "its end", func() bool { return l.Ledger.Count("update", "end") == i+1 })
		if all := l.Ledger.Of("update", "start"); len(all) != i+1 {
			t.Fatalf("while %s is away: %+v", n.Name, all)
		}
		n.Restart()
	}
	l.Ends(l.Nodes[0], id, task.JobSucceeded, 60*time.Second)
	l.Ledger.OneStart(t, "update", len(l.Nodes))
}
