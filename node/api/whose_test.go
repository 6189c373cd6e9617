package api

import (
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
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

func TestANameThatFindsAColleaguesJobAlsoNamesTheCallers(t *testing.T) {
	const browser = "browser-on-iphone (c2a0)"
	c := newCluster(t)
	c.submitAs(browser, "/v1/jobs", hello)
	c.submitAs("anna@nas", "/v1/jobs", hello)
	annas := c.submitAs("anna@laptop (c1f3)", "/v1/jobs", hello)
	c.submitAs("carl@pc", "/v1/jobs", "{name: other, run: echo}")
	bens := c.submitAs("ben@pc", "/v1/jobs", hello)
	for caller, want := range map[string]task.JobID{"anna@nas": annas, "ben@nas": "", "carl@pc": "", browser: ""} {
		if j := c.jobAs(caller, "GET", "/v1/jobs/hello"); j.ID != bens || j.CallersJob != want {
			t.Errorf("%s finds %s and %q, want %s and %q", caller, j.ID, j.CallersJob, bens, want)
		}
	}
	if j := c.jobAs("anna@nas", "GET", "/v1/jobs/"+string(bens)); j.CallersJob != "" {
		t.Errorf("an id clashes with %s", j.CallersJob)
	}
	c.submitAs(browser, "/v1/jobs", hello)
	if j := c.jobAs("anna@nas", "GET", "/v1/jobs/hello"); j.CallersJob != "" {
		t.Errorf("a browser's job clashes with %s", j.CallersJob)
	}
}

func TestRunsOfOneScheduleNeverClash(t *testing.T) {
	c := newCluster(t)
	carls := c.submitAs("carl@pc", "/v1/jobs", "{name: build, run: echo}")
	c.submitAs("anna@nas", "/v1/jobs", "{name: build, schedule: {every: 24h, overlap: allow}, run: echo}")
	c.submitAs("anna@nas", "/v1/schedules/build/trigger", "")
	c.submitAs("ben@pc", "/v1/schedules/build/trigger", "")
	for caller, want := range map[string]task.JobID{"anna@nas": "", "carl@pc": carls} {
		if j := c.jobAs(caller, "GET", "/v1/jobs/build"); j.CallersJob != want {
			t.Errorf("%s is told of %q, want %q", caller, j.CallersJob, want)
		}
	}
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
