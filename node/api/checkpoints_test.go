package api

import (
	"fmt"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

func TestCheckpointIsSentWholeOrRefused(t *testing.T) {
	c := newCluster(t)
	const path = "/v1/jobs/hello/checkpoints/main/0"
	id := c.submit("name: hello\ncheckpoint_files: ['*']\nrun: x\n")
	fence := c.grant("n3", id, 0, 0)[0]
	c.confirm("n3", fence)
	c.get(path).problem(404, "not_found", "no checkpoint")
	model := task.File{Name: "model", Mode: 0o600, Size: 3, Sum: filestore.SumOfText("one")}
	set := &task.CheckpointFiles{Files: []task.File{model}, Folders: []string{"parts"}}
	c.do(0, &fsm.Checkpoint{Ref: task.ShardRef{Job: id}, Fence: fence, Seq: 1, Files: set})
	c.get(path).problem(404, "not_found", "no reachable machine has the file model")
	c.ask("PUT", fmt.Sprintf("/v1/files/%s?size=3", model.Sum), "one").ok(nil)
	if got := c.get(path).unpacked(); got != "parts/ 755 ;model 600 one;" {
		t.Errorf("got %s", got)
	}
}
