//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// The list needs longer to reach the voters than Raft waits for one entry.
func TestNetMillionLinesOnASlowLinkAtDefaultTempo(t *testing.T) {
	tier.Long(t) // other steps of CI check the same
	l, w := harness.LAN(t)
	w.Cluster()
	leader := l.Leader()
	w.Must("tc", "-n", leader.Space, "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "10mbit", "burst", "16k", "latency", "100ms")
	var lines strings.Builder
	for i := range task.MaxShards {
		fmt.Fprintln(&lines, i+1)
	}
	if err := os.WriteFile(filepath.Join(l.Dir, "list"), []byte(lines.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	elections := func() string { return l.Must(leader, "events", "--kind", string(task.EventLeaderElected)) }
	before := elections()
	got := l.Must(l.Others(leader)[0], "run", "--lines", "list", "--size", "10000", "-k", "--", "sh", "-c", `echo "$1 $#"`, "sh", "{+}")
	for first := 1; first < task.MaxShards; first += 10000 {
		if want := fmt.Sprintf("%d 10000\n", first); !strings.Contains(got+"\n", want) {
			t.Fatalf("no %q in:\n%s", want, got)
		}
	}
	if after := elections(); after != before {
		t.Errorf("elections before:\n%s\nand after:\n%s", before, after)
	}
}

// TestProcShortCommandsAroundSlowOnes: on a quiet machine, shards are handed out behind the slow ones and given back.
func TestProcShortCommandsAroundSlowOnes(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a", "b", "c")
	const script = `sh -c 'case $1 in 20?) sleep 1;; esac; echo $1 $LANJOBS_ATTEMPT' sh {}`
	var want strings.Builder
	for i := range 400 {
		fmt.Fprintln(&want, i+1, 1)
	}
	for _, line := range []string{"lanjobs run --lines - -k -- " + script, "lanjobs run --lines - -- " + script + " | sed 's/.*| //' | sort -n"} {
		c := typeLine(l, l.Nodes[0], l.Dir, "seq 400 | "+line)
		if err := c.Wait(); err != nil || c.out.String() != want.String() || strings.Contains(c.diag.String(), "unstarted") {
			t.Errorf("%s: %v\n%s\n%s", line, err, &c.diag, &c.out)
		}
	}
}
