package api

import (
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestResultsTellAnUntouchedInputFromAMadeFile(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: work\nrun: x\nresults: ['*']\n")
	fence := c.grant("n3", id, 0, 0)[0]
	c.confirm("n3", fence)
	ref := task.ShardRef{Job: id}
	files := func(name string) []task.File {
		return []task.File{{Name: name, Size: 1, Sum: task.Sum(strings.Repeat("a", 64))}}
	}
	c.do(0, &fsm.PutResults{Ref: ref, Fence: fence, Files: files("old"), Untouched: true})
	c.do(0, &fsm.PutResults{Ref: ref, Fence: fence, Files: files("new"), Final: true})
	c.exit("n3", id, 0, 0, fence, task.Outcome{End: task.EndExited})

	var list apitype.List[apitype.ResultView]
	c.get("/v1/jobs/" + string(id) + "/results?stage=main").ok(&list)
	if len(list.Items) != 2 || list.Items[0].Untouched || !list.Items[1].Untouched {
		t.Errorf("the results are %+v", list.Items)
	}
}
