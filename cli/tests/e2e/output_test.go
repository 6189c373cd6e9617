//go:build e2e && linux

package e2e

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// Redirected output arrives whole, although a machine keeps only a part of it. lanjobs logs then says that it cannot give all of it.
func TestProcOutputIsData(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	want := make([]byte, 4*task.MaxLogBytes)
	_, _ = rand.Read(want)
	if err := os.WriteFile(filepath.Join(l.Dir, "dump"), want, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, where := range []string{"--on=c", "--local"} {
		out, diag, code := l.CLI(l.Node("b"), "", "run", where, "--", "sh", "-c", "cat dump & cat dump >&2; wait")
		if code != 0 || out != string(want) || diag != string(want) {
			same := 0
			for same < min(len(diag), len(want)) && diag[same] == want[same] {
				same++
			}
			t.Errorf("%s: exit %d, %d and %d of %d bytes; stderr differs after %d: %.400q", where, code, len(out), len(diag), len(want), same, diag[same:])
		}
	}
	out, diag, code := l.CLI(l.Node("b"), "", "logs", "sh")
	if code != 1 || strings.Contains(out, "[lanjobs") || !strings.Contains(diag, "middle is missing") {
		t.Errorf("logs: exit %d, %d bytes; %s", code, len(out), diag)
	}
}

// The machine loses power as soon as the job has succeeded. Its output, short, long or empty, is on another one by then.
func TestProcOutputIsSafeWhenItsShardHasSucceeded(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	door := l.Node("a")
	out, diag, code := l.CLI(door, "0\n3\n1000000\n", "run", "--name", "count", "--on", "c", "--lines", "-", "-k", "--", "seq")
	l.Node("c").Poweroff()
	if code != 0 || !strings.HasPrefix(out, "1\n2\n3\n1\n") || !strings.HasSuffix(out, "\n1000000\n") {
		t.Fatalf("run: exit %d, %d bytes; %s", code, len(out), diag)
	}
	if again, diag, code := l.CLI(door, "", "logs", "count", "-k"); code != 0 || again != out {
		t.Errorf("logs: exit %d, %d of %d bytes; %s", code, len(again), len(out), diag)
	}
}
