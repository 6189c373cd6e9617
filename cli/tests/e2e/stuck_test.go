//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// encodeScript hangs in task 7, after half of its result. Each other task writes the number of its attempt.
const encodeScript = `say start
if [ "$LANJOBS_SHARD" = 7 ]; then
  echo half > 7.mp4
  echo "stuck at frame 12"
  say hangs
  exec sleep 3600
fi
echo "attempt $LANJOBS_ATTEMPT" > "$LANJOBS_SHARD.mp4"`

func hasOverAnHourLeft(v apitype.ShardView) bool {
	return v.Live != nil && v.Live.TimeoutLeftSeconds != nil && *v.Live.TimeoutLeftSeconds > time.Hour.Seconds()
}

func TestProcStuckTaskAsInTheGuide(t *testing.T) {
	t.Parallel()
	const tasks, stuck = 40, 7
	example := ownExamples(t)
	l := harness.Cluster(t)
	a := l.Node("a")
	reader := &terminal{Lab: l, env: []string{"LANJOBS_DATA_DIR=" + a.Dir, "PATH=" + filepath.Dir(l.Exe) + ":" + os.Getenv("PATH")}}
	wantWords := func(output string, words ...string) {
		t.Helper()
		for _, word := range words {
			if !strings.Contains(output, word) {
				t.Errorf("%q is missing in:\n%s", word, output)
			}
		}
	}
	awaitHang := func(n int) harness.Entry {
		t.Helper()
		l.WaitFor(0, "task 7 hangs, and the others have succeeded", func() bool {
			return l.Ledger.Count("encode", "hangs") == n && l.Job(a, "encode").Shards.Succeeded == tasks-1
		})
		return l.Ledger.Of("encode", "hangs")[n-1]
	}
	keys := fmt.Sprintf("shards: %d\nresults: ['*.mp4']\ntimeout: 1h\n%s", tasks, harness.Lease(harness.LongLease))
	l.Must(a, "submit", l.JobFile("encode", l.File("encode", keys, encodeScript)))
	hanging := awaitHang(1)

	wantWords(reader.typed("lanjobs ps -o wide"), "main/7")
	wantWords(reader.typed(example("lanjobs exec")), fmt.Sprint(hanging.PID), "stuck at frame 12", " 7.mp4")

	reader.typed(example("lanjobs cancel"))
	wantWords(repo.ReadText(t, l.Dir, "failed", "main", "7", "7.mp4"), "half")
	wantWords(l.Must(a, "logs", "encode/main/7"), "stuck at frame 12")
	l.Ends(a, "encode", task.JobFailed, 0)

	// A person answers the question of --all with yes.
	reader.typed(strings.ReplaceAll(example("--all"), "--all", "--all --yes"))
	awaitHang(2)

	// The reader needs a running task for more time, so this comes before the task is given up.
	reader.typed(example("timeout=2h"))
	var shown apitype.List[apitype.ShardView]
	l.Ask(a, &shown, "show", "encode/main/7")
	if !slices.ContainsFunc(shown.Items, hasOverAnHourLeft) {
		t.Errorf("the longer timeout has not reached task 7: %s", reader.typed("lanjobs show encode/main/7"))
	}

	l.Must(a, "cancel", "encode/main/7", "--wait")
	reader.typed(example("success.at_least"))
	l.Ends(a, "encode", task.JobPartial, 0)

	starts := map[int]int{}
	for _, start := range l.Ledger.Of("encode", "start") {
		starts[start.Shard]++
	}
	l.Must(a, "get", "encode")
	for shard := range tasks {
		want := 1
		if shard == 3 || shard == 4 || shard == stuck {
			want = 2
		}
		if starts[shard] != want {
			t.Errorf("task %d has started %d times, want %d", shard, starts[shard], want)
		}
		if shard != stuck {
			wantWords(repo.ReadText(t, l.Dir, fmt.Sprint(shard, ".mp4")), fmt.Sprint("attempt ", want))
		}
	}
}
