//go:build e2e && linux

package cli_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task"
)

// TestNetMillionLinesOnASlowLink: the list needs longer to reach the voters than Raft waits for one entry.
func TestNetMillionLinesOnASlowLink(t *testing.T) {
	t.Parallel()
	l, w := lan(t)
	w.cluster()
	leader := l.leader()
	w.must("tc", "-n", leader.space, "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "10mbit", "burst", "16k", "latency", "100ms")
	var lines strings.Builder
	for i := range task.MaxShards {
		fmt.Fprintln(&lines, i+1)
	}
	if err := os.WriteFile(filepath.Join(l.dir, "list"), []byte(lines.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	elections := func() string { return l.must(leader, "events", "--kind", string(task.EventLeaderElected)) }
	before := elections()
	got := l.must(l.others(leader)[0], "run", "--lines", "list", "--size", "10000", "-k", "--", "sh", "-c", `echo "$1 $#"`, "sh", "{+}")
	for first := 1; first < task.MaxShards; first += 10000 {
		if want := fmt.Sprintf("%d 10000\n", first); !strings.Contains(got+"\n", want) {
			t.Fatalf("no %q in:\n%s", want, got)
		}
	}
	if after := elections(); after != before {
		t.Errorf("elections before:\n%s\nand after:\n%s", before, after)
	}
}
