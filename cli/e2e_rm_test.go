//go:build e2e && linux

package cli_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// keepsText reports whether a file in the data folder of a node has a text.
func (n *member) keepsText(text string) (found bool) {
	_ = filepath.WalkDir(n.dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			content, _ := os.ReadFile(path) // the node may delete the file meanwhile
			found = found || bytes.Contains(content, []byte(text))
		}
		return nil
	})
	return found
}

func TestProcRemovedJobLeavesAllMachines(t *testing.T) {
	t.Parallel()
	l := cluster(t)
	a, b, c := l.nodes[0], l.nodes[1], l.nodes[2]
	own, shared := l.randomFile("own", 300<<10), l.randomFile("shared", 300<<10)
	// The job's text has none of the words that its tasks print, because the ledger's files may still have that text.
	l.must(a, "run", "--name", "gone", "--on", "c", "--files", "own", "--files", "shared", "--results", "out", "--", "sh", "-c", "printf %s-%s printed gone; printf %s-%s result gone >out")
	l.must(a, "run", "--name", "kept", "--on", "c", "--files", "shared", "--", "printf", "%s-%s", "printed", "kept")
	l.must(a, "run", "--detach", "--name", "waits", "--require", "no=1", "--", "true")
	has := func(text string) bool {
		return slices.ContainsFunc(l.nodes, func(n *member) bool { return n.keepsText(text) })
	}
	l.waitFor(time.Minute, "a copy of the output", func() bool { return a.keepsText("printed-gone") || b.keepsText("printed-gone") })
	c.poweroff()

	l.want(b, 7, "lanjobs cancel", "rm", "--yes", "gone", "waits")
	l.want(b, 2, "--yes", "rm", "gone", "kept")
	l.want(b, 0, "is deleted", "rm", "gone")
	l.want(b, 5, "no job", "show", "gone")
	l.want(b, 0, "gone", "events", "--kind", "job.remove")
	if !c.keepsText("printed-gone") || !c.keepsText("result-gone") || !c.keepsText(string(own)) {
		t.Fatal("the machine that is off has nothing to delete")
	}
	c.restart()
	l.waitFor(2*time.Minute, "the output and files to go", func() bool { return !has("printed-gone") && !has("result-gone") && !has(string(own)) })
	if !c.keepsText("printed-kept") || !c.keepsText(string(shared)) || !a.keepsText(string(shared)) {
		t.Error("the output or a file of another job is gone")
	}
	l.hasFile("own", own)
}
