package api

import (
	"bytes"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// jobAs sends a request in somebody's name, and returns the job of the reply.
func (c *cluster) jobAs(by, method, path string) (j apitype.JobView) {
	c.t.Helper()
	c.serve(httptest.NewRequestWithContext(WithBy(c.t.Context(), by), method, path, nil)).ok(&j)
	return j
}

// submitAs submits or triggers a job in somebody's name.
func (c *cluster) submitAs(by, path, body string) task.JobID {
	c.t.Helper()
	var r apitype.SubmitReply
	c.serve(httptest.NewRequestWithContext(WithBy(c.t.Context(), by), "POST", path, strings.NewReader(body))).ok(&r)
	return r.ID
}

// askAs sends a request in somebody's name.
func (c *cluster) askAs(by, method, path, body string, header ...string) *answer {
	c.t.Helper()
	r := httptest.NewRequestWithContext(WithBy(c.t.Context(), by), method, path, strings.NewReader(body))
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	return c.serve(r)
}

func TestANameNeverChangesAColleaguesJob(t *testing.T) {
	c := newCluster(t)
	id := string(c.submitAs("ben@pc", "/v1/jobs", hello))
	for _, r := range []struct{ method, path, body string }{
		{"DELETE", "hello", ""},
		{"POST", "hello/delete", ""},
		{"POST", "hello/pause", ""},
		{"POST", "hello/resume", ""},
		{"POST", "hello/retry", "{}"},
		{"POST", "hello/priority", `{"priority": 1}`},
		{"POST", "hello/shards/cancel", `{"shards": []}`},
		{"POST", "hello/results/fetched", ""},
		{"POST", "cancel?name=hello&expect=1", ""},
	} {
		c.askAs("anna@nas", r.method, "/v1/jobs/"+r.path, r.body).problem(409, "conflict", id+", which belongs to ben@pc")
	}
	if j := c.jobAs("anna@nas", "GET", "/v1/jobs/hello"); j.State != task.JobPending || !j.ColleaguesJob {
		t.Errorf("the job is %s, and a colleague's: %t; want it pending and marked", j.State, j.ColleaguesJob)
	}
	c.jobAs("anna@nas", "POST", "/v1/jobs/"+id+"/pause")
	c.jobAs("ben@laptop (c1f3)", "POST", "/v1/jobs/hello/resume")
}

func TestANameIsNotReadIfTheCallerHasAnOlderJobOfIt(t *testing.T) {
	const browser = "browser-on-iphone (c2a0)"
	c := newCluster(t)
	annas := c.submitAs("anna@laptop (c1f3)", "/v1/jobs", hello)
	bens := c.submitAs("ben@pc", "/v1/jobs", hello)
	for _, path := range []string{"jobs/hello", "jobs/hello/wait", "jobs/hello/spec", "jobs/hello/results.tar", "dead?job=hello", "events?job=hello"} {
		c.askAs("anna@nas", "GET", "/v1/"+path, "").problem(409, "conflict", "For your own, write "+string(annas))
	}
	for _, caller := range []string{"ben@nas", "carl@pc", browser} {
		if j := c.jobAs(caller, "GET", "/v1/jobs/hello"); j.ID != bens {
			t.Errorf("%s finds %s, want %s", caller, j.ID, bens)
		}
	}
	c.submitAs(browser, "/v1/jobs", hello)
	c.jobAs("anna@nas", "DELETE", "/v1/jobs/hello")
}

// A machine reads a snapshot after a restore, and after most restarts.
func TestEndedJobsKeepTheirOwnersInASnapshot(t *testing.T) {
	c := newCluster(t)
	annas := c.submitAs("anna@nas", "/v1/jobs", hello)
	bens := c.submitAs("ben@pc", "/v1/jobs", hello)
	for _, id := range []task.JobID{annas, bens} {
		if j := c.jobAs("anna@nas", "DELETE", "/v1/jobs/"+string(id)); !j.State.Final() {
			t.Fatalf("the cancelled job is %s", j.State)
		}
	}
	var snapshot bytes.Buffer
	if err := c.state.Snapshot().Write(&snapshot); err != nil {
		t.Fatal(err)
	}
	restored, err := fsm.Read(&snapshot)
	if err != nil {
		t.Fatal(err)
	}
	c.state = restored
	c.askAs("anna@nas", "POST", "/v1/jobs/hello/delete", "").problem(409, "conflict", string(bens)+", which belongs to ben@pc")
	c.askAs("anna@nas", "GET", "/v1/jobs/hello", "").problem(409, "conflict", "For your own, write "+string(annas))
}

func TestRunsOfAScheduleBelongToEverybodyExceptForDeleting(t *testing.T) {
	c := newCluster(t)
	c.submitAs("carl@pc", "/v1/jobs", "{name: build, run: echo}")
	c.submitAs("anna@nas", "/v1/jobs", "{name: build, schedule: {every: 24h}, run: echo}")
	run := c.submitAs("ben@pc", "/v1/schedules/build/trigger", "")
	for _, method := range []string{"GET", "DELETE"} {
		if j := c.jobAs("carl@pc", method, "/v1/jobs/build"); j.ID != run {
			t.Errorf("%s finds %s, want %s", method, j.ID, run)
		}
	}
	c.askAs("carl@pc", "POST", "/v1/jobs/build/delete", "").problem(409, "conflict", string(run)+", which belongs to anna@nas")
	c.jobAs("carl@pc", "POST", "/v1/jobs/"+string(run)+"/delete")
}

func TestAColleaguesScheduleChangesOnlyWithReplace(t *testing.T) {
	const first, second = "{name: build, schedule: {every: 24h}, run: one}", "{name: build, schedule: {every: 24h}, run: two}"
	const refusal = "belongs to anna@nas"
	c := newCluster(t)
	c.submitAs("anna@nas", "/v1/jobs", first)
	spec := strings.Replace(strings.TrimSpace(c.get("/v1/schedules/build/spec?format=json").body), `"run":"one"`, `"run":"two"`, 1)
	c.askAs("ben@pc", "POST", "/v1/jobs", second).problem(409, "conflict", refusal)
	c.askAs("ben@pc", "POST", "/v1/jobs?dry_run=1", second).problem(409, "conflict", "--replace")
	c.askAs("ben@pc", "PUT", "/v1/schedules/build/spec", `{"revision": "any", "spec": `+spec+"}").problem(409, "conflict", refusal)
	c.askAs("ben@pc", "DELETE", "/v1/schedules/build", "").problem(409, "conflict", refusal)
	if lines := c.askAs("ben@pc", "POST", "/v1/jobs", `{"spec":`+spec+"}", "Content-Type", transport.ContentTypeSpecs).body; !strings.Contains(lines, refusal) {
		t.Errorf("a bulk submit is answered %s, want a refusal", lines)
	}

	c.submitAs("ben@pc", "/v1/jobs", first+" # the same work")
	var s apitype.ScheduleView
	if c.askAs("ben@pc", "POST", "/v1/schedules/build/pause", "").ok(&s); s.By != "anna@nas" {
		t.Errorf("the owner is %s after an equal submit and a pause, want anna@nas", s.By)
	}
	c.submitAs("ben@pc", "/v1/jobs?replace=1", second)
	c.askAs("anna@nas", "DELETE", "/v1/schedules/build", "").problem(409, "conflict", "belongs to ben@pc")
	c.askAs("anna@nas", "DELETE", "/v1/schedules/build?replace=1", "").ok(&s)
}

func TestOnlyItsScheduleKnowsAQueuedRun(t *testing.T) {
	c := newCluster(t)
	c.submitAs("anna@nas", "/v1/jobs", "{name: build, schedule: {every: 24h, overlap: queue}, run: echo}")
	first := c.submitAs("anna@nas", "/v1/schedules/build/trigger", "")
	c.confirm("n3", c.grant("n3", first, 0, 0)...)
	queued := c.submitAs("anna@nas", "/v1/schedules/build/trigger", "")
	c.get("/v1/jobs/"+string(queued)).problem(404, "not_found", "") // released commands wait on that status
	var list apitype.List[apitype.ScheduleView]
	c.get("/v1/schedules").ok(&list)
	if got := list.Items[0].WaitingJob; got != queued {
		t.Errorf("the waiting job is %q, want %s", got, queued)
	}
	c.ask("POST", "/v1/schedules/build/pause", "").ok(&apitype.ScheduleView{})
	c.get("/v1/jobs/"+string(queued)+"/wait").problem(404, "not_found", "")
}

func TestListsKeepTheOrderOfSubmitsWhoeverMadeThem(t *testing.T) {
	c := newCluster(t)
	c.submitAs("anna@nas", "/v1/jobs", "{name: sensor, schedule: {every: 24h, overlap: allow}, run: echo}")
	long := c.submitAs("anna@nas", "/v1/jobs", hello)
	want := []task.JobID{long}
	for _, by := range []string{"ben@pc", "anna@nas", "ben@pc"} {
		id := c.submitAs(by, "/v1/schedules/sensor/trigger", "")
		c.run("n3", id, 0, 0)
		want = slices.Insert(want, 0, id)
	}
	c.run("n3", long, 0, 0)
	var status apitype.ClusterView
	c.get("/v1/status").ok(&status)
	var list apitype.JobList
	c.get("/v1/jobs").ok(&list)
	for name, jobs := range map[string][]apitype.JobView{"status": status.Jobs, "jobs": list.Items} {
		got := task.Map(jobs, func(j apitype.JobView) task.JobID { return j.ID })
		if !slices.Equal(got, want) {
			t.Errorf("%s lists %v, want %v", name, got, want)
		}
	}
}
