package cli_test

import (
	"fmt"
	"os/exec"
	"slices"
	"syscall"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/node/raft/consensus"
	"lanjobs/task"
)

// acrossFailover is the script of six shards, of which two run at a time. Shards 0 and 1 end under the first leader, 2 and 3 wait for its
// death, and 4 and 5 start under the next one. Shard 3 fails once, so its result needs the checkpoint that the dead leader has confirmed.
const acrossFailover = `say start
if [ "$LANJOBS_ATTEMPT" = 1 ]; then
  result=$((LANJOBS_SHARD * LANJOBS_SHARD))
  echo "$result" | lanjobs task checkpoint
  if [ "$LANJOBS_SHARD" -ge 2 ]; then
    say waiting
    until [ -e "$GATE" ]; do sleep 0.1; done
  fi
  if [ "$LANJOBS_SHARD" = 3 ]; then exit 1; fi
else
  result=$(cat "$LANJOBS_CHECKPOINT")
fi
echo done | lanjobs task checkpoint
echo "$result"
say end
`

func TestJobOnThreeRealNodesSurvivesAKilledLeader(t *testing.T) {
	t.Parallel()
	l := threeRealNodes(t)
	leader := l.Leader()
	survivor := l.Others(leader)[0]
	// A shard on the leader's machine would move only when its lease expires, and a lease that expires soon would not survive a stall.
	keys := harness.Lease(harness.LongLease) + `
placement: {require: [node!=` + leader.Name + `]}
shards: 6
parallelism: 2
retry: {attempts: 2, initial: 100ms}`
	id := l.Submit(survivor, l.File("squares", keys, acrossFailover))
	l.WaitFor(harness.Patience, "two shards wait with a checkpoint", func() bool { return l.Ledger.Count("squares", "waiting") == 2 })

	leader.Kill(syscall.SIGKILL)
	l.Open("squares")
	l.Ends(survivor, id, task.JobSucceeded, harness.Patience)

	if got := l.Must(survivor, "logs", id, "-k"); got != "0\n1\n4\n9\n16\n25" {
		t.Errorf("the results are %q", got)
	}
	for event, want := range map[string][]int{
		"start": {0, 1, 2, 3, 3, 4, 5},
		"end":   {0, 1, 2, 3, 4, 5},
	} {
		got := task.Map(l.Ledger.Of("squares", event), func(e harness.Entry) int { return e.Shard })
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("shards that %s: %v, want %v", event, got, want)
		}
	}
	l.Ledger.NoOverlap(t, "squares")
}

// threeRealNodes starts three voters on loopback. Their program is the test binary, which TestMain has put on the PATH.
func threeRealNodes(t *testing.T) *harness.Lab {
	exe, err := exec.LookPath("lanjobs")
	if err != nil {
		t.Fatal(err)
	}
	l := harness.NewLabFor(t, exe)
	for i, name := range []string{"a", "b", "c"} {
		n := l.Add(name, fmt.Sprintf("127.0.0.%d:%d", i+1, l.Port))
		n.Wrap = []string{"env", "LANJOBS_NODES_DIR=" + l.Dir, consensus.TestTempoVariable + "=" + harness.CalmTempo}
	}
	l.Start()
	l.Whole(harness.Patience)
	if l.Nodes[0].Logged("leader refuses this node") {
		t.Error("the founder was refused by its own cluster")
	}
	return l
}
