package web

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/apitest"
)

const taskOwner = "bob@pc (c49df5fc0629)"

// tasksOfJob are the tasks of the job jtask.
var tasksOfJob = []apitype.ShardView{
	{State: "running", Item: "part 2 (frames 481-720),240", Fence: 41},
	{State: "succeeded", Item: "done.mov", Fence: 37},
	{State: "failed", CancelledBy: taskOwner},
	{State: "running", CancelledBy: taskOwner},
	{State: "cancelled"},
	{State: "pending"},
	{State: "waiting"},
	{State: "succeeded", Skipped: "jearlier"},
	{State: "failed", Why: "dead", Last: "killed by signal 11 on nas"},
}

// serveTasks adds the job jtask, which has a timeout of an hour and a task in each state.
func (a *fakeAPI) serveTasks() {
	job := apitype.JobView{ID: "jtask", Name: "encode", State: task.JobRunning, By: taskOwner, Priority: 50, HasResults: true, Shards: apitype.Counts{Total: 9, Failed: 2}}
	job.Labels = []task.KV{{Name: "lanjobs/output", Value: "whole"}, {Name: "team", Value: "video"}}
	job.ComingFiles = []apitype.ComingFiles{{Stage: "main", Shard: 4, NodeName: "nas"}}
	job.Stages = []apitype.StageView{{Name: "main", State: "open", Shards: job.Shards, TimeoutSeconds: 3600, TimedOut: 2,
		MemoryOverrun: &apitype.OverrunView{Shard: 1, Item: "done.mov", PeakMB: 900, LimitMB: 100}}}
	a.Reply(apitype.GetJob.At("jtask"), func(*http.Request) apitype.JobView { return job })
	a.Reply(apitype.ListItems.At("jtask"), func(*http.Request) apitype.ItemList { return apitype.ItemList{} })
	for number, shard := range tasksOfJob {
		shard.Stage = "main"
		shard.Shard = number
		a.Reply(apitype.GetShard.At("jtask", "main", number), func(*http.Request) apitype.ShardView { return shard })
	}
	a.ReplyJSON(apitype.ListResults.At("jtask"), `{}`)
	a.ReplyJSON(apitype.ListResults.At("jtask").Set("failed", "1"), `{"items":[{"name":"model.pt","size":7,"stage":"main","shard":2}]}`)
	a.ReplyJSON(apitype.ListResults.At("jtask").Set("previous", "1"), `{"items":[{"name":"earlier.txt","size":7,"stage":"main","shard":1}]}`)
	a.Handle(apitype.GetJobSpec.At("jtask"), func(*http.Request) (task.Spec, error) {
		return task.Spec{Name: "encode", Stages: []task.StageSpec{{Name: "main", Timeout: task.Hour}}}, a.refuseViewers()
	})
	a.ReplyJSON(apitype.GetLive, `{"items":[{"fence":40,"pid":1111},{"fence":41,"folder":"/work/x41","pid":4242,"cpu_seconds":103,"memory_bytes":5242880,"output_age_seconds":600}]}`)
	a.Reply(apitype.PreviewRetry.At("jtask"), func(r *http.Request) apitype.RetryPreview {
		body := apitest.BodyOf(apitype.PreviewRetry, r)
		switch {
		case body.All:
			return apitype.RetryPreview{Discarded: &apitype.TaskGroup{Stage: "main", Shards: "1", Items: []string{"done.mov"}}, KeepsPrevious: true, Seen: 5}
		case body.Spec != nil:
			return apitype.RetryPreview{OnlyUpdates: true, Effects: []string{"The deadline comes first."}}
		}
		return apitype.RetryPreview{}
	})
}

// changes returns the requests that would have changed the cluster.
func (a *fakeAPI) changes() []apitest.Request {
	a.Lock()
	defer a.Unlock()
	_, changes := partition(a.Requests, func(r apitest.Request) bool {
		return r.Method == http.MethodGet || strings.HasSuffix(r.Path, "/preview") || strings.Contains(r.Query, "dry_run")
	})
	return changes
}

// onlyChange returns the body of the only request that has changed the cluster.
func onlyChange[B any](t *testing.T, a *fakeAPI, path string) (body B) {
	t.Helper()
	changes := a.changes()
	if len(changes) != 1 || changes[0].Path != path {
		t.Fatalf("want one request for %s, got %+v", path, changes)
	}
	if err := json.Unmarshal([]byte(changes[0].Body), &body); err != nil {
		t.Fatal(err)
	}
	return body
}

func mustRefuse(t *testing.T, a *fakeAPI, w *httptest.ResponseRecorder, why string) {
	t.Helper()
	mustContain(t, w.Body.String(), why)
	if changes := a.changes(); w.Code < http.StatusBadRequest || len(changes) > 0 {
		t.Errorf("%s: status %d after the changes %+v", why, w.Code, changes)
	}
}

// rewriting returns an operator's API in whose replies some texts are replaced.
func rewriting(pairs ...string) *fakeAPI {
	return &fakeAPI{role: "operator", replace: func(_, reply string) string { return strings.NewReplacer(pairs...).Replace(reply) }}
}

func taskButtons(t *testing.T, api *fakeAPI, number string) string {
	t.Helper()
	_, page := visitPage(t, site(api), "/jobs/jtask/main/"+number)
	mustContain(t, page, `id="shard"`)
	return strings.Join(regexp.MustCompile(`More time…|Stop…|Run again…?`).FindAllString(page, -1), " ")
}

func TestATaskHasTheButtonsOfItsState(t *testing.T) {
	for number, want := range map[string]string{
		"0": "More time… Stop…", "1": "Run again…", "2": "Run again", "3": "", "4": "Run again", "5": "Stop…", "6": "", "7": "",
	} {
		if got := taskButtons(t, &fakeAPI{role: "operator"}, number); got != want {
			t.Errorf("task %s has %q, want %q", number, got, want)
		}
		if got := taskButtons(t, &fakeAPI{role: "viewer"}, number); got != "" {
			t.Errorf("a viewer gets %q for task %s", got, number)
		}
	}
	if got := taskButtons(t, rewriting(`"timeout_seconds": 3600`, `"timeout_seconds": 0`), "0"); got != "Stop…" {
		t.Errorf("a task without a timeout has %q", got)
	}
}

func TestAnExecCannotRunAgain(t *testing.T) {
	for target, isOffered := range map[string]bool{"0": true, "41": false} { // anybody may call a job exec
		api := rewriting(`"name": "encode"`, `"name": "exec", "target": `+target)
		_, page := visitPage(t, site(api), "/jobs/jtask")
		if strings.Contains(page, "/jobs/jtask/retry") != isOffered || (taskButtons(t, api, "2") != "") != isOffered {
			t.Errorf("a job called exec with the target %s has the wrong buttons", target)
		}
	}
}

func TestViewersCannotChangeATask(t *testing.T) {
	for _, path := range []string{"/jobs/jtask/main/0/stop", "/jobs/jtask/main/0/time", "/jobs/jtask/main/1/again"} {
		form := url.Values{"timeout": {"2h"}, "answer": {"repeat"}}
		viewer := &fakeAPI{role: "viewer"}
		mustRefuse(t, viewer, post(site(viewer), path, form), "Only an operator")
	}
}

func TestStopAsksAndSendsTheFenceThatWasShown(t *testing.T) {
	const link = "/jobs/jtask/main/0/stop?fence=41"
	api := &fakeAPI{role: "operator"}
	h := site(api)
	_, page := visitPage(t, h, "/jobs/jtask/main/0")
	mustContain(t, page, `href="`+link+`"`)
	_, page = visitPage(t, h, link)
	mustContain(t, page, `action="`+link+`"`, "job of bob@pc<")
	post(h, link, nil)
	body := onlyChange[apitype.CancelShardsBody](t, api, "/v1/jobs/jtask/shards/cancel")
	if body.Fence != 41 || body.Stage != "main" || !slices.Equal(body.Shards, []task.Range{{}}) {
		t.Errorf("it sends %+v", body)
	}
}

func TestAPageThatIsOutOfDateStopsNoLaterAttempt(t *testing.T) {
	for _, test := range []struct{ number, link, was, is string }{
		{"0", "/jobs/jtask/main/0/stop?fence=41", `"fence": 41`, `"fence": 42`},
		{"5", "/jobs/jtask/main/5/stop?fence=0", `"state": "pending"`, `"state": "running", "fence": 42`},
	} {
		_, page := visitPage(t, site(&fakeAPI{role: "operator"}), "/jobs/jtask/main/"+test.number)
		mustContain(t, page, `"`+test.link+`"`)
		later := rewriting(test.was, test.is)
		mustRefuse(t, later, post(site(later), test.link, nil), "A new attempt of this task")
	}
	_, page := visitPage(t, site(&fakeAPI{role: "operator"}), "/jobs/jtask/main/0/stop?fence=40")
	mustContain(t, page, `href="/jobs/jtask/main/0">Try again`)
}

func TestStopSaysThatATaskHasSucceededMeanwhile(t *testing.T) {
	api := &fakeAPI{role: "operator"}
	h := site(api)
	visitPage(t, h, "/")
	api.Reply(apitype.CancelShards, func(*http.Request) apitype.CancelledShards {
		return apitype.CancelledShards{Succeeded: []task.Range{{}}}
	})
	_, page := visitPage(t, h, "/jobs/jtask/main/0/stop")
	mustContain(t, page, "nothing to stop")
	mustContain(t, post(h, "/jobs/jtask/main/0/stop", nil).Header().Get("Set-Cookie"), url.QueryEscape(taskSucceeded))
}

func TestACancelledTaskShowsItsFiles(t *testing.T) {
	h := site(&fakeAPI{role: "viewer"})
	_, page := visitPage(t, h, "/jobs/jtask/main/2")
	mustContain(t, page, "Files of the cancelled task", "failed=1&amp;name=model.pt")
	_, page = visitPage(t, h, "/jobs/jtask/main/4")
	mustContain(t, page, "Files of the cancelled task", "nas is still storing")
}

func TestASuccessRunsAgainOnlyAfterAQuestion(t *testing.T) {
	const path = "/jobs/jtask/main/1/again"
	api := &fakeAPI{role: "operator"}
	question := post(site(api), path, nil).Body.String()
	mustContain(t, question, "repeats task 1 (done.mov)", "stay on the task", `action="`+path+`"`)
	post(site(api), path, answerTo(t, question, "repeat"))
	body := onlyChange[apitype.RetryBody](t, api, "/v1/jobs/jtask/retry")
	if !body.All || body.Stage != "main" || !slices.Equal(body.Shards, []task.Range{{First: 1, Last: 1}}) {
		t.Errorf("it sends %+v", body)
	}

	api = &fakeAPI{role: "operator"}
	api.Refuse = func(r *http.Request) error {
		if strings.HasSuffix(r.URL.Path, "/preview") {
			return task.NewProblem(task.ErrConflict, "a later stage is still using the outputs", "")
		}
		return nil
	}
	mustRefuse(t, api, post(site(api), path, nil), "still using")
}

func TestRunAgainSaysIfTheEarlierResultIsNotKept(t *testing.T) {
	api := rewriting(`"keeps_previous": true`, `"keeps_previous": false`)
	mustContain(t, post(site(api), "/jobs/jtask/main/1/again", nil).Body.String(), "keeps none of its earlier result files")
}

func TestASecondClickOnRunAgainReachesTheLedger(t *testing.T) {
	const path = "/jobs/jtask/main/1/again"
	question := post(site(&fakeAPI{role: "operator"}), path, nil).Body.String()
	started := rewriting(`"fence": 37`, `"fence": 42`, `"state": "succeeded"`, `"state": "running"`)
	started.Refuse = func(r *http.Request) error {
		if strings.HasSuffix(r.URL.Path, "/preview") {
			return task.NewProblem(task.ErrConflict, "nothing to retry", "")
		}
		return nil
	}
	post(site(started), path, answerTo(t, question, "repeat"))
	onlyChange[apitype.RetryBody](t, started, "/v1/jobs/jtask/retry")
}

func TestRunAgainSaysThatWrittenFilesGo(t *testing.T) {
	api := rewriting(`"has_results": true`, `"written": {"files": 1}`)
	mustContain(t, post(site(api), "/jobs/jtask/main/1/again", nil).Body.String(), "the new attempt deletes or replaces them")
}

func TestAJobThatIsStoppingGetsNoRetryButton(t *testing.T) {
	api := rewriting(`"has_results": true`, `"has_results": true, "stopping": true`)
	for number, want := range map[string]string{"0": "Stop…", "1": "", "2": ""} {
		if got := taskButtons(t, api, number); got != want {
			t.Errorf("task %s has %q, want %q", number, got, want)
		}
	}
	if _, page := visitPage(t, site(api), "/jobs/jtask"); strings.Contains(page, "/jobs/jtask/retry") {
		t.Error("the job's page offers a retry")
	}
}

func TestMoreTimeAfterATimeoutRetriesNoTaskThatHasRunAgain(t *testing.T) {
	api := &fakeAPI{role: "operator"}
	form := url.Values{"timeout": {"2h"}, "shown": {"1h"}, "exceeded": {"timeout"}}
	mustRefuse(t, api, post(site(api), "/jobs/jtask/main/1/time", form), "has run again since")
}

func TestMoreTimeChangesOnlyTheTimeout(t *testing.T) {
	api := &fakeAPI{role: "operator"}
	page := post(site(api), "/jobs/jtask/main/0/time", url.Values{"timeout": {" 2h "}, "shown": {"1h"}}).Body.String()
	mustContain(t, page, "<b>2h</b> for all tasks", "The deadline comes first.")
	body := onlyChange[apitype.RetryBody](t, api, "/v1/jobs/jtask/retry")
	want, _ := json.Marshal(task.Spec{Name: "encode", Stages: []task.StageSpec{{Name: "main", Timeout: 2 * task.Hour}}})
	if string(body.Spec) != string(want) || !body.Dead || !slices.Equal(body.Shards, []task.Range{{}}) {
		t.Errorf("it sends %+v with %s", body, body.Spec)
	}
}

func TestMoreTimeLeavesOtherStagesAlone(t *testing.T) {
	data, err := withLimit(&task.Spec{Stages: []task.StageSpec{{Name: "a", Timeout: task.Hour}, {Name: "b", Timeout: task.Hour}}}, "b", timeoutKey, 2*task.Hour)
	want, _ := json.Marshal(task.Spec{Stages: []task.StageSpec{{Name: "a", Timeout: task.Hour}, {Name: "b", Timeout: 2 * task.Hour}}})
	if err != nil || string(data) != string(want) {
		t.Errorf("got %s (%v)", data, err)
	}
}

func TestMoreTimeNeverShortensOrRetries(t *testing.T) {
	const path = "/jobs/jtask/main/0/time"
	for typed, why := range map[string]string{"30m": "must be longer", "1h": "must be longer", "0": "must be longer", "90": "with a unit", "": "with a unit", "-2h": "with a unit"} {
		api := &fakeAPI{role: "operator"}
		w := post(site(api), path, url.Values{"timeout": {typed}, "shown": {"1h"}})
		mustRefuse(t, api, w, why)
		mustContain(t, w.Body.String(), `name="timeout" value="`+typed+`"`)
	}
	for _, api := range []*fakeAPI{rewriting(`"only_updates": true`, `"only_updates": false`), rewriting(`"state": "running"`, `"state": "failed"`)} {
		mustRefuse(t, api, post(site(api), path, url.Values{"timeout": {"2h"}}), "does not run now")
	}
}

func TestASecondClickOnMoreTimeIsNoError(t *testing.T) {
	api := &fakeAPI{role: "operator"}
	w := post(site(api), "/jobs/jtask/main/0/time", url.Values{"timeout": {"1h"}, "shown": {"30m"}})
	if w.Code != http.StatusOK || len(api.changes()) > 0 {
		t.Errorf("status %d after the changes %+v", w.Code, api.changes())
	}
}

func TestMoreTimeDoesNotTakeAnotherTasksFormForASecondClick(t *testing.T) {
	api := &fakeAPI{role: "operator"}
	form := url.Values{"timeout": {"1h"}, "shown": {"30m"}, "exceeded": {"timeout"}}
	mustRefuse(t, api, post(site(api), "/jobs/jtask/main/8/time", form), "The timeout is 1h")
}

func TestPriorityIsSentOnlyAsANumber(t *testing.T) {
	for typed, want := range map[string]string{"80": `80`, "0": `0`, "high": `null`, "": `null`} {
		api := &fakeAPI{role: "operator"}
		post(site(api), "/jobs/jtask/priority", url.Values{"priority": {typed}})
		got, _ := json.Marshal(onlyChange[apitype.PriorityBody](t, api, "/v1/jobs/jtask/priority").Priority)
		if string(got) != want {
			t.Errorf("%q is sent as %s", typed, got)
		}
	}
}

func TestATaskShowsItsResultsFromBeforeARetry(t *testing.T) {
	h := site(&fakeAPI{role: "viewer"})
	_, page := visitPage(t, h, "/jobs/jtask/main/1")
	mustContain(t, page, "Results from before a retry", "/jobs/jtask/main/1/file/download?name=earlier.txt&amp;previous=1")
	_, page = visitPage(t, h, "/jobs/jtask/results?previous=1")
	mustContain(t, page, "earlier.txt", "lanjobs get jtask --previous")
}
