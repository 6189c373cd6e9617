package api

import (
	"archive/tar"
	"fmt"
	"io"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// leave lets a shard succeed with one result, which this member stores if it is kept.
func (c *cluster) leave(job task.JobID, stage, shard int, name, text string, kept bool, emptyFolders ...string) {
	c.t.Helper()
	f := task.File{Name: name, Mode: 0o750, Size: int64(len(text)), Sum: filestore.SumOfText(text)}
	if kept {
		c.ask("PUT", fmt.Sprintf("/v1/files/%s?size=%d", f.Sum, f.Size), text).ok(nil)
	}
	entries := []task.File{f}
	for _, name := range emptyFolders {
		folder := task.FolderEntry(name, 0o755)
		folder.Sum = task.EmptySum
		entries = append(entries, folder)
	}
	fence := c.grant("n3", job, stage, shard)[0]
	c.confirm("n3", fence)
	c.do(0, &fsm.PutResults{Ref: task.ShardRef{Job: job, Stage: stage, Shard: shard}, Fence: fence, Files: entries, Keepers: []task.NodeID{"n1"}, Final: true})
	c.exit("n3", job, stage, shard, fence, task.Outcome{End: task.EndExited})
}

// unpacked lists the names, modes and contents of an archive.
func (a *answer) unpacked() (list string) {
	a.t.Helper()
	for r := tar.NewReader(strings.NewReader(a.ok(nil).body)); ; {
		h, err := r.Next()
		if err == io.EOF {
			return list
		} else if err != nil {
			a.t.Fatal(err)
		}
		text, _ := io.ReadAll(r)
		list += fmt.Sprintf("%s %o %s;", h.Name, h.Mode, text)
	}
}

func TestEmptyFoldersAreInTheArchiveButAreNoListedFiles(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: hello\nresults: [repo]\nrun: x\n")
	c.leave(id, 0, 0, "repo/config", "one", true, "repo/branches", "repo/refs/tags")
	if got, want := c.get("/v1/jobs/hello/results.tar").unpacked(), "repo/config 750 one;repo/branches/ 755 ;repo/refs/tags/ 755 ;"; got != want {
		t.Errorf("the archive has %q, want %q", got, want)
	}
	var list apitype.List[apitype.ResultView]
	c.get("/v1/jobs/hello/results").ok(&list)
	if len(list.Items) != 1 || strings.Join(list.Items[0].EmptyFolders, " ") != "repo/branches repo/refs/tags" {
		t.Errorf("the list is %+v, want one file with both folders", list.Items)
	}
	c.get("/v1/jobs/hello/results/main/0/repo/branches").problem(404, "not_found", "no result")
}

func TestArchiveHasAllResultsOrIsRefused(t *testing.T) {
	c := newCluster(t)
	const path = "/v1/jobs/hello/results.tar"
	id := c.submit("name: hello\nstages:\n- {name: a, shards: 2, results: ['**'], run: x}\n- {name: b, results: ['**'], run: x}\n- {name: c, results: ['**'], run: x}\n")
	c.leave(id, 0, 1, "out/é b", "two", true)
	c.get(path).problem(409, "conflict", "has not ended")
	if got := c.get(path + "?partial=1").unpacked(); got != "out/é b 750 two;" {
		t.Errorf("so far: %s", got)
	}
	c.leave(id, 0, 0, "x", "one", true)
	c.leave(id, 1, 0, "x", "other", true)
	c.leave(id, 2, 0, "y", "lost", false)
	if got := c.get(path + "?stage=a").unpacked(); got != "x 750 one;out/é b 750 two;" {
		t.Errorf("stage a: %s", got)
	}
	c.get(path).problem(409, "conflict", `a/0 and b/0 have different results named "x"`)
	c.get(path+"?stage=c").problem(404, "not_found", "no reachable machine has this result")
	c.get(path+"?shards=9").problem(404, "not_found", "have no results")
	c.submit(hello)
	c.get(path).problem(404, "not_found", "has no results")
}
