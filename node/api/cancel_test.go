package api

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestACancelOfTasksSaysWhatHasBecomeOfEach(t *testing.T) {
	c := newCluster(t)
	id := c.submit("{name: score, shards: 5, run: echo, retry: {attempts: 1}, results: [out/]}")
	c.run("n3", id, 0, 0)
	c.fail("n3", id, 0, 1, 9)
	running := c.grant("n3", id, 0, 2)[0]
	const path, firstFour = "/v1/jobs/score/shards/cancel", `{"shards": [{"first": 0, "last": 3}]}`
	c.ask("POST", path, `{"shards": [{"first": 2, "last": 5}]}`).problem(404, "not_found", "does not exist")
	c.ask("POST", path, `{}`).problem(400, "invalid", "by their numbers")
	c.ask("POST", path, `{"shards": [{"first": 2, "last": 2}], "fence": 1}`).problem(409, "conflict", "Nothing was cancelled")
	var v apitype.CancelledShards
	if c.ask("POST", path+"?dry_run=1", firstFour).ok(&v); len(v.Stopping)+len(v.Cancelled) > 0 {
		t.Fatalf("a refusal or a dry run has cancelled tasks: %+v", v)
	}
	c.ask("POST", path, firstFour).ok(&v)
	got := slices.Concat(v.Succeeded, v.Ended, v.Stopping, v.Cancelled)
	want := []task.Range{{First: 0, Last: 0}, {First: 1, Last: 1}, {First: 2, Last: 2}, {First: 3, Last: 3}}
	if !slices.Equal(got, want) || v.Items != 2 || v.MostSuccesses != 2 || v.NeededSuccesses != 5 || !v.KeepsFiles {
		t.Errorf("%+v", v)
	}
	if coming := c.details(id).ComingFiles; len(coming) != 1 || coming[0].Shard != 2 {
		t.Errorf("coming files: %+v", coming)
	}
	c.exit("n3", id, 0, 2, running, task.Outcome{End: task.EndCancelled})
	for _, n := range []string{"2", "3"} {
		var shard apitype.ShardView
		if c.get("/v1/jobs/score/shards/main/" + n).ok(&shard); shard.State != "failed" || !strings.HasPrefix(shard.Last, "cancelled") {
			t.Errorf("%+v", shard)
		}
	}
}

func TestACancelNamesTheOwnerAndTheJobsThatGoOn(t *testing.T) {
	c := newCluster(t)
	first := c.submitAs("anna@nas", "/v1/jobs", hello)
	c.submitAs("ben@pc", "/v1/jobs", hello)
	second := c.submitAs("anna@laptop (c1f3)", "/v1/jobs", hello)
	bens := c.submitAs("ben@pc", "/v1/jobs", hello)
	for range 2 {
		after := c.jobAs("anna@nas", "DELETE", "/v1/jobs/"+string(bens)).AfterCancel
		if after == nil || !after.ColleaguesJob || !slices.Equal(after.OwnNamesakes, []task.JobID{second, first}) || after.OtherNamesakes != 1 {
			t.Errorf("%+v", after)
		}
	}
	alone := c.submitAs("anna@nas", "/v1/jobs", "{name: other, run: echo}")
	if after := c.jobAs("anna@laptop (c1f3)", "DELETE", "/v1/jobs/"+string(alone)).AfterCancel; after != nil {
		t.Errorf("%+v", after)
	}
}

func TestAJobNamesTheMachineThatIsAwayWithItsFiles(t *testing.T) {
	c := newCluster(t)
	id := c.submit("{name: train, run: echo, results: [model]}")
	fence := c.grant("n3", id, 0, 0)[0]
	ended := task.Report{Job: id, Fence: fence, Outcome: task.Outcome{End: task.EndCancelled}, FilesFollow: true}
	c.do(0, &fsm.CancelJob{Job: id}, &fsm.Report{Node: "n3", Ended: []task.Report{ended}}, &fsm.SetOnline{Node: "n3"})
	if coming := c.details(id).ComingFiles; len(coming) != 1 || !coming[0].Away {
		t.Errorf("%+v", coming)
	}
}

func TestAFailedExecIsNotOfferedForARetry(t *testing.T) {
	c := newCluster(t)
	target := c.grant("n3", c.submit("{name: solve, run: echo}"), 0, 0)[0]
	spec, _ := json.Marshal(task.NewExec(target, []string{"false"}))
	id := c.nextID()
	c.do(0, &fsm.SubmitJob{Job: id, Spec: spec, Digest: spec})
	c.fail("n3", id, 0, 0, 1)
	if !c.details(id).IsExec {
		t.Error("the job is not shown as an exec")
	}
	var why json.RawMessage
	c.get("/v1/jobs/" + string(id) + "/why").ok(&why)
	if text := string(why); !strings.Contains(text, "exit 1") || strings.Contains(text, "lanjobs retry") {
		t.Error(text)
	}
}
