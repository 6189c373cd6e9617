//go:build e2e && linux

package cli_test

import (
	"os"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
)

// TestProcJobRestartsItsNodes: a job "update everywhere" restarts the node under each of its tasks, including the leader's. It runs once on
// each machine, and on the next one only when the last one is back.
func TestProcJobRestartsItsNodes(t *testing.T) {
	t.Parallel()
	l := cluster(t)
	id := l.submit(l.nodes[0], l.file("update", lease(longLease)+"\nbroadcast: true\nparallelism: 1",
		"say start\nwhile [ ! -e \"$GATE-$LANJOBS_NODE\" ]; do sleep 0.1; done\nsay end"))
	for i := range l.nodes {
		starts := l.starts("update", i+1, 60*time.Second)
		n := l.node(starts[i].node)
		n.kill(syscall.SIGTERM)
		if err := os.WriteFile(l.gate("update")+"-"+n.name, nil, 0o600); err != nil { // the task ends while its node is down
			t.Fatal(err)
		}
		l.waitFor(30*time.Second, "its end", func() bool { return l.ledger.count("update", "end") == i+1 })
		if all := l.ledger.of("update", "start"); len(all) != i+1 {
			t.Fatalf("while %s is away: %+v", n.name, all)
		}
		n.restart()
	}
	l.ends(l.nodes[0], id, task.JobSucceeded, 60*time.Second)
	l.ledger.oneStart(t, "update", len(l.nodes))
}
