package api

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// The spec that the API returns can be corrected and sent back.
func TestRetryWithACorrectedSpec(t *testing.T) {
	c := newCluster(t)
	c.submit("name: score\nshards: 2\nretry: {attempts: 1}\nrun: echo wrong\n")
	c.run("n3", "j7k3q9", 0, 0)
	c.fail("n3", "j7k3q9", 0, 1, 9)
	var stored json.RawMessage
	c.get("/v1/jobs/score/spec?format=json").ok(&stored)
	with := func(old, new string) string { return `{"spec":` + strings.ReplaceAll(string(stored), old, new) + `}` }
	c.ask("POST", "/v1/jobs/score/retry", `{"sepc":{}}`).problem(400, "invalid", `unknown field "sepc"`)
	c.ask("POST", "/v1/jobs/score/retry", with(`"run"`, `"rn"`)).problem(400, "invalid", `unknown field "rn"`)
	c.ask("POST", "/v1/jobs/score/retry", with(`"score"`, `"not a name"`)).problem(400, "invalid", "name")
	c.ask("POST", "/v1/jobs/score/retry", with(`"main"`, `"other"`)).problem(409, "conflict", "stages was [main] and is now [other]")
	var j apitype.JobView
	if c.ask("POST", "/v1/jobs/score/retry", with("wrong", strings.Repeat("x", maxBody/2))).ok(&j); j.Shards.Succeeded != 1 || j.Shards.Pending != 1 {
		t.Errorf("%+v", j.Shards)
	}
	var spec task.Spec
	if c.get("/v1/jobs/score/spec?format=json").ok(&spec); !strings.HasPrefix(spec.Stages[0].Run, "echo xxx") {
		t.Errorf("the job runs %.20q", spec.Stages[0].Run)
	}
}

func TestAnUpdateNamesTheRevisionThatItHasRead(t *testing.T) {
	c := newCluster(t)
	c.submit("name: score\nrun: echo wrong\n")
	var read apitype.JobView
	var stored json.RawMessage
	c.get("/v1/jobs/score").ok(&read)
	c.get("/v1/jobs/score/spec?format=json").ok(&stored)
	updateTo := func(word string) string {
		return fmt.Sprintf(`{"revision":%q,"spec":%s}`, read.Revision, strings.ReplaceAll(string(stored), "wrong", word))
	}
	c.ask("POST", "/v1/jobs/score/retry", updateTo("first")).ok(&apitype.JobView{})
	c.ask("POST", "/v1/jobs/score/retry", updateTo("second")).problem(409, "stale_token", "another update")
}

// succeedWith lets task 0 of a job succeed with the result "page".
func (c *cluster) succeedWith(job task.JobID, digit string) {
	fence := c.grant("n3", job, 0, 0)[0]
	page := task.File{Name: "page", Size: 1, Sum: task.Sum(strings.Repeat(digit, 64))}
	c.do(task.Second, &fsm.PutResults{Ref: task.ShardRef{Job: job}, Fence: fence, Files: []task.File{page}, Final: true})
	c.exit("n3", job, 0, 0, fence, task.Outcome{End: task.EndExited})
}

func TestAPreviewCountsTheEarlierVersionsThatGo(t *testing.T) {
	c := newCluster(t)
	job := c.submit("name: scan\nresults: [page]\nrun: scan\n")
	for _, round := range []struct {
		digit string
		lost  int
	}{{"1", 0}, {"2", 1}, {"2", 0}} {
		c.succeedWith(job, round.digit)
		var preview apitype.RetryPreview
		c.ask("POST", "/v1/jobs/scan/retry/preview", `{"all":true}`).ok(&preview)
		if preview.LostPrevious == nil || *preview.LostPrevious != round.lost || len(preview.Notes) > 0 {
			t.Errorf("after version %s the preview is %+v, want %d lost files and no note", round.digit, preview, round.lost)
		}
		c.ask("POST", "/v1/jobs/scan/retry", `{"all":true}`).ok(&apitype.JobView{})
	}
}

func TestAnAnswerHoldsForTheResultOfItsQuestion(t *testing.T) {
	c := newCluster(t)
	job := c.submit("name: scan\nresults: [page]\nrun: scan\n")
	c.succeedWith(job, "1")
	var preview apitype.RetryPreview
	c.ask("POST", "/v1/jobs/scan/retry/preview", `{"all":true}`).ok(&preview)
	if !preview.KeepsPrevious {
		t.Errorf("the preview is %+v, want keeps_previous", preview)
	}
	answer := fmt.Sprintf(`{"all":true,"seen":%d}`, preview.Seen)
	c.ask("POST", "/v1/jobs/scan/retry", answer).ok(&apitype.JobView{})
	c.succeedWith(job, "2")
	c.ask("POST", "/v1/jobs/scan/retry", answer).problem(409, "stale_token", "has succeeded since")
	for query, digit := range map[string]string{"": "2", "?previous=1": "1", "?previous=1&stage=main&shards=0-5&name=page": "1"} {
		var list apitype.List[apitype.ResultView]
		c.get("/v1/jobs/scan/results" + query).ok(&list)
		if len(list.Items) != 1 || !strings.HasPrefix(string(list.Items[0].Sum), digit) || list.Items[0].NodeName == "" {
			t.Errorf("%q lists %+v, want the file %s with its machine", query, list.Items, digit)
		}
	}
	c.get("/v1/jobs/scan/results?previous=1&failed=1").problem(400, "invalid", "give one")
	c.get("/v1/jobs/scan/results/main/0/page?previous=1").problem(404, "not_found", "only while they have room")
}

// promisingFiles records the files that machines are told to keep.
type promisingFiles struct {
	Files
	promised []task.Sum
}

func (p *promisingFiles) Locate(ctx context.Context, q transport.HaveRequest) (map[task.Sum][]string, int) {
	if q.Promise {
		p.promised = append(p.promised, q.Sums...)
	}
	return p.Files.Locate(ctx, q)
}

func TestARetryReservesNoRoomForPreviousResults(t *testing.T) {
	for body, want := range map[string]int{`{"all":true}`: 0, `{}`: 1} {
		c := newCluster(t)
		files := &promisingFiles{Files: lonelyFiles(t)}
		c.rebuild(func(cfg *Config) { cfg.Files = files })
		job := c.submit("name: scan\nshards: 2\nresults: [page*]\nretry: {attempts: 1}\nrun: scan\n")
		c.succeedWith(job, "1")
		c.fail("n3", job, 0, 1, 9)
		c.ask("POST", "/v1/jobs/scan/retry", body).ok(&apitype.JobView{})
		if len(files.promised) != want {
			t.Errorf("the retry %s has reserved %v, want %d files", body, files.promised, want)
		}
	}
}

func TestAnUpdateKeepsAJobWithItsUnfinishedRun(t *testing.T) {
	c := newCluster(t)
	stage := task.StageSpec{Name: "main", Shards: 1, When: task.WhenSuccess, Command: task.LauncherCommand, Lease: task.DefaultLease(task.DefaultTTL), Retry: task.DefaultRetry()}
	stage.Resources.NoSlot = true
	run := c.submitSpec(&task.Spec{Name: "run", Queue: task.DefaultQueue, Retain: task.Day, Stages: []task.StageSpec{stage}})
	parent := task.Parent{Job: run, Fence: c.grant("n3", run, 0, 0)[0]}
	var spec task.Spec
	c.get("/v1/jobs/" + string(c.submit("name: work\nrun: echo\n")) + "/spec?format=json").ok(&spec)
	child := spec
	child.Parent = parent
	work := c.submitSpec(&child)
	update := func(script string) task.Parent {
		spec.Stages[0].Run = script
		text, _ := json.Marshal(spec)
		c.ask("POST", "/v1/jobs/"+string(work)+"/retry", fmt.Sprintf(`{"spec":%s}`, text)).ok(&apitype.JobView{})
		return c.state.Jobs.Get(work).Spec.Parent
	}
	if got := update("first"); got != parent {
		t.Errorf("while the run goes on, the parent is %+v, want %+v", got, parent)
	}
	c.exit("n3", run, 0, 0, parent.Fence, task.Outcome{End: task.EndExited, ExitCode: task.DataError})
	if got := update("second"); got != (task.Parent{}) {
		t.Errorf("after the end of the run, the parent is %+v, want none", got)
	}
}
