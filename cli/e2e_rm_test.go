//go:build e2e && linux

package cli_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net/http"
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

// A submit has sent its files, and is slow to go on. Meanwhile another job with these files runs and is removed.
func TestProcRemovalSparesTheFilesOfASubmitInProgress(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	l.found("a")
	a := l.nodes[0]
	own, shared := l.randomFile("own", 300<<10), l.randomFile("shared", 300<<10)
	sum := fmt.Sprintf("%x", sha256.Sum256(shared))
	if status, body := l.http(a, "PUT", fmt.Sprintf("/v1/files/%s?size=%d", sum, len(shared)), http.Header{"Lanjobs-Claim": {"slow"}}, shared); status/100 != 2 {
		t.Fatalf("%d %s", status, body)
	}
	l.write(filepath.Join(l.dir, "gone.yaml"), "name: gone\nfiles: [shared, own]\nrun: exit 0\n")
	l.must(a, "submit", "--wait", "gone.yaml")
	if !a.keepsText(string(own)) {
		t.Fatal("the job has sent no file")
	}
	l.must(a, "rm", "gone")
	l.waitFor(patience, "the file of the removed job alone to go", func() bool { return !a.keepsText(string(own)) })
	if !a.keepsText(string(shared)) {
		t.Fatal("the file of the submit in progress is gone")
	}
	done := http.Header{"Lanjobs-Claim": {"slow; done"}, "Content-Type": {"application/json"}}
	if status, body := l.http(a, "POST", "/v1/files/missing", done, fmt.Appendf(nil, `{"files": [{"name": "shared", "size": %d, "sha256": %q}]}`, len(shared), sum)); status != 200 {
		t.Fatalf("%d %s", status, body)
	}
	l.waitFor(patience, "the file to go once nobody claims it", func() bool { return !a.keepsText(string(shared)) })
}
