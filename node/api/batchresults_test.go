package api

import (
	"strconv"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

func TestResultsOfABatchAppearItemByItem(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: hello\nshards: {items: [a, b, c], size: 3}\nresults: ['*']\nrun: lanjobs task next\n")
	ref, fence := task.ShardRef{Job: id}, c.grant("n3", id, 0, 0)[0]
	c.confirm("n3", fence)
	sum := task.Sum(strings.Repeat("a", 64))
	listed := func(query string) (shards []int) {
		var list apitype.List[apitype.ResultView]
		c.get("/v1/jobs/hello/results" + query).ok(&list)
		return task.Map(list.Items, func(r apitype.ResultView) int { return r.Shard })
	}
	c.do(0, &fsm.Next{Ref: ref, Fence: fence}, &fsm.Next{Ref: ref, Fence: fence, Step: task.Step{Position: 1, Results: []task.File{{Name: "a.txt", Size: 1, Sum: sum}}}})
	c.do(0, &fsm.PutResults{Ref: ref, Fence: fence, Files: []task.File{{Name: "b.txt", Size: 1, Sum: sum}}})
	if got := listed(""); len(got) != 1 || got[0] != 0 {
		t.Errorf("with one item finished, the results are those of the shards %v", got)
	}
	c.exit("n3", id, 0, 0, fence, task.Outcome{End: task.EndExited, ExitCode: 1})
	if got := listed("?stage=main&shards=0&name=a.txt"); len(got) != 1 || got[0] != 1 {
		t.Errorf("after the batch has failed, the earlier address of its result leads to the shards %v", got)
	}
}

// A download asks for one result by its name, and deliveries are confirmed in groups.
func TestResultsOfOneTaskCostInProportionToTheirNumber(t *testing.T) {
	tier.Medium(t)
	for _, failed := range []bool{false, true} {
		systemtest.WantLinear(t, 250, func(count int) func() {
			c := newCluster(t)
			id := c.submit("name: hello\nresults: ['*']\nretry: {attempts: 1}\nrun: x\n")
			fence := c.grant("n3", id, 0, 0)[0]
			c.confirm("n3", fence)
			var files []task.File
			for i := range count {
				files = append(files, task.File{Name: strconv.Itoa(i), Size: 1, Sum: task.Sum(strings.Repeat("a", 64))})
			}
			c.do(0, &fsm.PutResults{Ref: task.ShardRef{Job: id}, Fence: fence, Files: files, Final: true, Failed: failed})
			outcome, query := task.Outcome{End: task.EndExited}, ""
			if failed {
				outcome.ExitCode, query = 1, "&failed=1"
			}
			c.exit("n3", id, 0, 0, fence, outcome)
			return func() {
				for _, f := range files {
					var list apitype.List[apitype.ResultView]
					c.get("/v1/jobs/hello/results?stage=main&shards=0&name=" + f.Name + query).ok(&list)
					if len(list.Items) != 1 || list.Items[0].Name != f.Name {
						t.Fatalf("%s is listed as %+v", f.Name, list.Items)
					}
				}
			}
		})
	}
}
