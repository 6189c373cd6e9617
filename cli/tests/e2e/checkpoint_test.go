//go:build e2e && linux

package e2e

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// twenty saves checkpoints 1 to 20 as fast as possible. Tests append what the task does then.
const twenty = `say start "$(cat "$LANJOBS_CHECKPOINT" 2>/dev/null)"
if [ -s "$LANJOBS_CHECKPOINT" ]; then exit 0; fi
n=0
while [ "$n" -lt 20 ]; do
  n=$((n + 1))
  echo "$n" | lanjobs task checkpoint
  say saved "$n"
done
`

// TestProcLastCheckpoint: the next attempt gets the last acknowledged checkpoint, whatever dies right after it: the command, its machine or
// the leader.
func TestProcLastCheckpoint(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	id := l.Submit(l.Nodes[0], l.File("fails", harness.Lease(harness.LongLease)+"\nretry: {attempts: 2, initial: 100ms}", twenty+"exit 1"))
	l.Ends(l.Nodes[0], id, task.JobSucceeded, 60*time.Second)
	gotTwenty(l, "fails")

	id = l.Submit(l.Nodes[0], l.File("dies", harness.Lease(harness.ShortLease), twenty+"sleep 300"))
	on := l.Node(l.Starts("dies", 1, 20*time.Second)[0].Node)
	awaitSaved(l, "dies", 20)
	on.Poweroff()
	l.Ends(l.Others(on)[0], id, task.JobSucceeded, 60*time.Second)
	gotTwenty(l, "dies")
	on.Restart()
	l.Whole(60 * time.Second)

	old := l.Leader()
	id = l.Submit(old, l.File("leaderless", harness.Lease(harness.LongLease)+"\nretry: {attempts: 2, initial: 100ms}", twenty+"sleep 1\nexit 1"))
	awaitSaved(l, "leaderless", 20)
	old.Kill(syscall.SIGKILL)
	l.Ends(l.Others(old)[0], id, task.JobSucceeded, 60*time.Second)
	gotTwenty(l, "leaderless")
}

// awaitSaved waits until a checkpoint is acknowledged. It polls often, because the test must act right afterwards.
func awaitSaved(l *harness.Lab, job string, n int) {
	l.T.Helper()
	for end := time.Now().Add(harness.Patience); l.Ledger.Count(job, "saved") < n; time.Sleep(2 * time.Millisecond) {
		if time.Now().After(end) {
			l.T.Fatalf("%s has not saved %d", job, n)
		}
	}
}

// renewedFor waits until an attempt has been renewed for some milliseconds of the cluster's clock.
func renewedFor(l *harness.Lab, n *harness.Member, id string, attempt int, ms int64) {
	l.T.Helper()
	l.WaitFor(60*time.Second, fmt.Sprintf("attempt %d of %s is renewed for %d ms", attempt, id, ms), func() bool {
		var granted, last task.Instant
		for _, e := range l.Events(n, id, "lease.grant", "lease.renew", "lease.confirm") {
			switch {
			case e.Attempt != attempt:
			case e.Kind == task.EventLeaseGrant:
				granted = e.Clock
			default:
				last = e.Clock
			}
		}
		return granted > 0 && int64(last-granted) >= ms
	})
}

func gotTwenty(l *harness.Lab, job string) {
	l.T.Helper()
	if s := l.Ledger.Of(job, "start"); len(s) != 2 || s[1].Note != "20" {
		l.T.Errorf("%s: starts %+v; the second one is to find checkpoint 20", job, s)
	}
}

// TestProcStaleSaves: a machine was frozen for two leases while its command saved checkpoints. After the thaw its saves and its report are
// refused, the stored checkpoint stays, and the command is killed soon.
func TestProcStaleSaves(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	id := l.Submit(l.Nodes[0], l.File("stale", harness.Lease(harness.ShortLease), harness.Steps))
	first := l.Starts("stale", 1, 20*time.Second)[0]
	on := l.Node(first.Node)
	awaitSaved(l, "stale", 5)
	on.Freeze()
	found, _ := strconv.Atoi(l.Starts("stale", 2, 60*time.Second)[1].Note)
	renewedFor(l, l.Others(on)[0], id, 2, harness.ShortLease.Milliseconds())
	thawed := l.Ledger.Mark()
	on.Thaw()
	l.WaitFor(10*time.Second, "the old command is dead", func() bool { return len(on.Tasks()) == 0 })
	l.Ledger.SoonDead(t, thawed, "stale", first.Exec)
	l.Open("stale")
	l.Ends(l.Nodes[0], id, task.JobSucceeded, 40*time.Second)
	for _, e := range l.Ledger.Since(thawed, "stale") {
		// The last checkpoint may have been accepted just before the freeze. In that case the next attempt started from it.
		if n, _ := strconv.Atoi(e.Note); e.Event == "saved" && e.Exec == first.Exec && n > found {
			t.Errorf("a save with the old fence was accepted: %+v, the new owner began at %d", e, found)
		}
	}
	ends := l.Ledger.Of("stale", "end")
	if len(ends) != 1 || ends[0].Exec == first.Exec {
		t.Fatalf("ends %+v, want one, not of %s", ends, first.Exec)
	}
	stored := l.Shards(l.Nodes[0], id)
	if last, _ := strconv.Atoi(ends[0].Note); len(stored) != 1 || string(stored[0].Execution) != ends[0].Exec || stored[0].CheckpointSeq < uint64(last) {
		t.Errorf("stored %+v, the owner had saved %d", stored, last)
	}
	if text := l.Must(l.Nodes[0], "events", "--job", id, "--audit"); !strings.Contains(text, "stale") {
		t.Logf("no stale report was refused: the command was killed before it could send one")
	}
}
