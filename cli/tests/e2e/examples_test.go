//go:build e2e && linux

package e2e

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// TestProcSources runs the example as a new user does, and compares its result with a count of its own.
func TestProcSources(t *testing.T) {
	tier.Long(t) // other steps of CI check the same
	t.Parallel()
	for _, tool := range []string{"sha256sum", "xargs", "awk"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("the example needs %s", tool)
		}
	}
	l := harness.NewLab(t)
	n := &harness.Member{Lab: l, Name: "alone", Dir: filepath.Join(l.Dir, "alone")}
	out := l.Want(n, 0, "", "run", l.Example("sources.yaml"))
	if want := countSources(t); !strings.Contains(out, want) {
		t.Errorf("counted %q, not %q", strings.TrimSpace(out), want)
	}
}

// countSources counts the files and lines of Go's sources. It does not count words, since wc counts them by the locale.
func countSources(t *testing.T) string {
	t.Helper()
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	files, lines := 0, 0
	err = filepath.WalkDir(filepath.Join(strings.TrimSpace(string(root)), "src"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() || filepath.Ext(path) != ".go" {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		files++
		lines += bytes.Count(text, []byte("\n"))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("has %d files, %d lines", files, lines)
}

func TestProcTaskProtocol(t *testing.T) {
	t.Parallel()
	runProtocolExamples(t, map[string]string{"sh": "curl", "python": "python3"})
}

// It runs alone, because its task compiles with a low priority.
func TestProcTaskProtocolInGo(t *testing.T) {
	tier.Long(t)
	runProtocolExamples(t, map[string]string{"go": "go"})
}

// runProtocolExamples runs examples of the task protocol unchanged. tools has the program that the example of each language needs.
func runProtocolExamples(t *testing.T, tools map[string]string) {
	l := harness.Cluster(t)
	for name, tool := range tools {
		if _, err := exec.LookPath(tool); err != nil {
			t.Run(name, func(t *testing.T) { t.Skip(err) })
			continue
		}
		id := strings.TrimSpace(l.Want(l.Nodes[1], 0, "", "submit", "-q", l.Example("checkpoint-"+name+".yaml")))
		l.Ends(l.Nodes[2], id, task.JobSucceeded, 5*time.Minute) // one example has to be compiled first
		for _, s := range l.Shards(l.Nodes[2], id) {
			if s.CheckpointSeq != 5 {
				t.Errorf("checkpoint-%s/%d: %d checkpoints, want 5", name, s.Shard, s.CheckpointSeq)
			}
		}
	}
}

// TestProcSourcesMoves runs the example on three nodes and switches one of them off. Finished shards are not repeated, and the sum is
// right.
func TestProcSourcesMoves(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	text, err := os.ReadFile(l.Example("sources.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	file := strings.Replace(string(text), "version: 1\n", "version: 1\n"+harness.Lease(harness.ShortLease)+"\n", 1)
	// The shards wait after their second checkpoint, so that none ends before the machine is off.
	const saves = `echo "$part" | lanjobs task checkpoint`
	file = edited(t, file, saves, saves+`; until [ $part -lt 2 ] || [ -e `+l.Gate("off")+` ]; do sleep 0.1; done`)
	id := l.Submit(l.Nodes[0], file)
	var off *harness.Member
	l.WaitFor(120*time.Second, "a worker has saved something", func() bool {
		for _, s := range l.Shards(l.Nodes[0], id) {
			if s.Stage == "count" && s.State == "running" && s.CheckpointSeq > 1 {
				off = l.Node(s.NodeName)
				return true
			}
		}
		return false
	})
	off.Poweroff()
	l.Open("off")
	rest := l.Others(off)[0]
	l.Ends(rest, id, task.JobSucceeded, 5*time.Minute)
	out := l.Want(rest, 0, "", "logs", id+"/report")
	if want := countSources(t); !strings.Contains(out, want) {
		t.Errorf("counted %q, not %q", strings.TrimSpace(out), want)
	}
	moved := 0
	for _, a := range l.Attempts(rest, id) {
		if a.Stage == "count" && a.Attempt > 1 {
			moved++
		}
	}
	if moved == 0 {
		t.Error("no shard moved: the machine was switched off too late to show anything")
	}
	l.Want(rest, 0, "continuing from a checkpoint", "logs", id+"/count")
}
