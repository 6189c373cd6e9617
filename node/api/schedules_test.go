package api

import (
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

const nightly = "name: nightly\nlabels: {team: media}\nschedule: {cron: \"0 3 * * *\", timezone: Europe/Berlin}\nrun: echo hi\n"

// scheduled is a cluster with the schedule nightly, submitted an hour ago.
func scheduled(t *testing.T, more ...string) *cluster {
	c := newCluster(t)
	for _, text := range append([]string{nightly}, more...) {
		c.ask("POST", "/v1/jobs", text).ok(nil)
	}
	c.lead(time.Hour)
	return c
}

// withSchedule returns a cluster with one schedule.
func withSchedule(t *testing.T, text string) *cluster {
	c := newCluster(t)
	c.ask("POST", "/v1/jobs", text).ok(nil)
	return c
}

func TestAJobWithAScheduleIsASchedule(t *testing.T) {
	c := newCluster(t)
	var r apitype.SubmitReply
	a := c.ask("POST", "/v1/jobs", nightly, transport.HeaderRequestID, "q1").ok(&r)
	if a.status != 201 || r.ID != "" || r.Schedule != "nightly" || r.Existed || a.header.Get("Location") != "/v1/schedules/nightly" {
		t.Fatalf("%d %+v", a.status, r)
	}
	// noon in UTC is 13:00 in Berlin; 03:00 there is 02:00 in UTC.
	if r.Next == nil || !r.Next.Due.Equal(time.Date(2026, 11, 30, 2, 0, 0, 0, time.UTC)) || r.Next.Local != "Mon 2026-11-30 03:00:00 CET" {
		t.Errorf("next %+v", r.Next)
	}
	a = c.ask("POST", "/v1/jobs", strings.Replace(nightly, "echo hi", "echo ho", 1)).ok(&r)
	if a.status != 200 || !r.Existed || c.state.Schedules.Get("nightly").Spec.Stages[0].Run != "echo ho" || c.state.Jobs.NextSeq() != 0 {
		t.Errorf("changed: %d %+v", a.status, r)
	}
	c.ask("POST", "/v1/jobs?dry_run=1", nightly).ok(nil)
}

func TestSpecOfASchedule(t *testing.T) {
	c := scheduled(t)
	if a := c.get("/v1/schedules/nightly/spec").ok(nil); a.body != nightly {
		t.Errorf("%q", a.body)
	}
	c.get("/v1/schedules/nightli/spec").problem(404, "not_found", "nightly")
	c.letIn()
	for _, path := range []string{"/v1/schedules/nightly/spec", "/v1/jobs/nightly/spec"} { // env may hold passwords
		c.asClient("viewer", "viewer", "GET", path, "").problem(403, "not_allowed", "requires the role operator")
	}
}

func TestScheduleViews(t *testing.T) {
	c := scheduled(t, "name: beat\nschedule: {every: 1h}\nqueue: default\nrun: x\n", "name: past\nschedule: {at: \"2026-12-01T00:00:00\"}\nrun: x\n")
	c.do(0, &fsm.FireSchedule{Name: "beat", Nominal: "2026-11-29T12:00:00Z", Due: noon.UnixMilli(), Job: "jbeat1"})
	c.do(0, &fsm.FireSchedule{Name: "past", Nominal: "2026-12-01T00:00[UTC]", Due: time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC).UnixMilli(), Job: "jpast1"})
	c.get("/v1/schedules").golden("schedules.json")
	c.get("/v1/schedules/nightly?next=3").golden("schedule.json")
	var one apitype.ScheduleView
	c.get("/v1/schedules/nightly?next=0").ok(&one)
	if len(one.Next) != 0 || one.State != "active" {
		t.Errorf("%+v", one)
	}
	c.get("/v1/schedules/past").ok(&one)
	if one.State != "over" || len(one.Next) != 0 || len(one.Runs) != 1 || one.Runs[0].ID != "jpast1" {
		t.Errorf("%+v", one)
	}
	var l apitype.List[apitype.ScheduleView]
	c.get("/v1/schedules?limit=2").ok(&l)
	if len(l.Items) != 2 || l.Next != "nightly" {
		t.Fatalf("%+v", l)
	}
	c.get("/v1/schedules?limit=2&after=" + l.Next).ok(&l)
	if len(l.Items) != 1 || l.Items[0].Name != "past" || l.Next != "" {
		t.Errorf("%+v", l)
	}
	c.get("/v1/schedules/nigthly").problem(404, "not_found", `no schedule "nigthly". Did you mean "nightly"?`)
	c.get("/v1/schedules/nightly?next=x").problem(400, "invalid", "is not a number")
}

func TestResumedScheduleNamesItsPausedRun(t *testing.T) {
	c := scheduled(t)
	var run apitype.SubmitReply
	c.ask("POST", "/v1/schedules/nightly/trigger", "").ok(&run)
	c.do(0, &fsm.SetJob{Job: run.ID, Action: fsm.JobPause})
	var s apitype.ScheduleView
	c.ask("POST", "/v1/schedules/nightly/resume", "").ok(&s)
	if !strings.Contains(s.Note, "lanjobs resume "+string(run.ID)) || !c.state.Jobs.Get(run.ID).Paused {
		t.Errorf("the note is %q, and the run is paused: %v", s.Note, c.state.Jobs.Get(run.ID).Paused)
	}
}

func TestScheduleActions(t *testing.T) {
	c := scheduled(t)
	var s apitype.ScheduleView
	c.ask("POST", "/v1/schedules/nightly/pause", "").ok(&s)
	if s.State != "paused" || !s.Schedule.Paused || len(s.Next) == 0 || s.Note != "lanjobs schedule resume nightly" {
		t.Errorf("%+v", s)
	}
	c.ask("POST", "/v1/schedules/nightly/resume", "{}").ok(&s)
	if s.State != "active" || s.Schedule.Paused {
		t.Errorf("%+v", s)
	}
	c.ask("POST", "/v1/schedules/nope/pause", "").problem(404, "not_found", "no schedule")
	var r apitype.SubmitReply
	a := c.ask("POST", "/v1/schedules/nightly/trigger", "", transport.HeaderRequestID, "t1").ok(&r)
	j := c.state.Jobs.Get(r.ID)
	if a.status != 201 || j == nil || j.Schedule != "nightly" || j.By != "anna" || r.Schedule != "nightly" {
		t.Fatalf("%+v %+v", r, j)
	}
	c.ask("POST", "/v1/schedules/nightly/trigger", "", transport.HeaderRequestID, "t1").ok(&r)
	if r.ID != j.ID || c.state.Jobs.NextSeq() != 1 {
		t.Errorf("a repeat made %s, %d jobs", r.ID, c.state.Jobs.NextSeq())
	}
	c.ask("POST", "/v1/schedules/nightly/trigger", "").problem(409, "conflict", "overlap: skip")
	c.ask("POST", "/v1/schedules/nope/trigger", "").problem(404, "not_found", "no schedule")
	var v apitype.JobView
	c.get("/v1/jobs/nightly").ok(&v)
	if v.Schedule != "nightly" || v.ScheduledFor == nil {
		t.Errorf("%+v", v)
	}
	c.ask("DELETE", "/v1/schedules/nightly", "").ok(&s)
	if c.state.Schedules.Get("nightly") != nil || c.state.Jobs.Get(j.ID) == nil || s.Name != "nightly" {
		t.Error("not removed, or with its jobs")
	}
	c.get("/v1/schedules/nightly").problem(404, "not_found", "")
}

// A repeated submit is not told that the schedule already existed, since its first try created it.
func TestARepeatedSubmitOfASchedule(t *testing.T) {
	c := newCluster(t)
	send := func(id, file string) (r apitype.SubmitReply) {
		c.ask("POST", "/v1/jobs", file, transport.HeaderRequestID, id).ok(&r)
		return r
	}
	other := strings.Replace(nightly, "run: ", "run: true; ", 1)
	for _, x := range []struct {
		what, id, file string
		existed        bool
		note           string
	}{
		{"made", "q1", nightly, false, ""},
		{"repeated", "q1", nightly, false, ""},
		{"the same again by another request", "q2", nightly, true, ""},
		{"changed", "q3", other, true, ""},
		{"repeated when it has been changed since", "q1", nightly, false, "the schedule has since been changed by anna"},
	} {
		if r := send(x.id, x.file); r.Existed != x.existed || r.Note != x.note || r.Schedule != "nightly" || r.Next == nil {
			t.Errorf("%s: %+v", x.what, r)
		}
	}
	c.ask("DELETE", "/v1/schedules/nightly", "").ok(nil)
	if r := send("q1", nightly); r.Existed || r.Note != "the schedule has since been removed" || r.Next != nil {
		t.Errorf("repeated when it has been removed since: %+v", r)
	}
}

func TestATriggeredRunWaitsForTheOneBefore(t *testing.T) {
	c := scheduled(t, strings.NewReplacer("nightly", "queued", "Europe/Berlin", "Europe/Berlin, overlap: queue").Replace(nightly))
	var first, second apitype.SubmitReply
	c.ask("POST", "/v1/schedules/queued/trigger", "").ok(&first)
	c.ask("POST", "/v1/schedules/queued/trigger", "").ok(&second)
	if second.ID == "" || c.state.Jobs.Get(second.ID) != nil || second.Note != "it starts when run "+string(first.ID)+" has ended" {
		t.Errorf("%+v", second)
	}
	var s apitype.ScheduleView
	c.get("/v1/schedules/queued").ok(&s)
	if s.Waiting == nil || s.Note != "the next run starts when "+string(first.ID)+" has ended" {
		t.Errorf("%+v", s)
	}
	c.run("n3", first.ID, 0, 0)
	if c.state.Jobs.Get(second.ID) == nil {
		t.Error("it did not start")
	}
}

func TestTriggerSaysWhatItReplaces(t *testing.T) {
	c := scheduled(t, strings.NewReplacer("nightly", "latest", "Europe/Berlin", "Europe/Berlin, overlap: replace").Replace(nightly))
	var first, second apitype.SubmitReply
	c.ask("POST", "/v1/schedules/latest/trigger", "").ok(&first)
	c.grant("n3", first.ID, 0, 0)
	c.ask("POST", "/v1/schedules/latest/trigger", "").ok(&second)
	if !strings.Contains(second.Note, "cancels run "+string(first.ID)) || !strings.Contains(second.Note, "unless a later run replaces it") {
		t.Errorf("%+v", second)
	}
}

func TestTriggeredRunRecordsThatItHasOtherValues(t *testing.T) {
	c := withSchedule(t, "name: report\nschedule: {every: 24h, overlap: allow}\nparams: {month: {default: may}, token: {default: old}}\nrun: date\n")
	for values, want := range map[string]bool{`{"month":"june"}`: true, `{"month":"may"}`: false, `{"token":"new"}`: false, `{}`: false} {
		var run apitype.SubmitReply
		c.ask("POST", "/v1/schedules/report/trigger", `{"params":`+values+`}`).ok(&run)
		if name := c.state.Jobs.Get(run.ID).Nominal; strings.HasSuffix(name, task.WithOtherValues) != want {
			t.Errorf("with %s, the run is called %q", values, name)
		}
	}
}

func TestRetryThatWaitsIsExplained(t *testing.T) {
	c := withSchedule(t, "name: report\nschedule: {every: 24h}\ndeadline: 1h\nrun: date\n")
	var first apitype.SubmitReply
	c.ask("POST", "/v1/schedules/report/trigger", "").ok(&first)
	c.do(0, &fsm.CancelJob{Job: first.ID})
	c.ask("POST", "/v1/schedules/report/trigger", "").ok(nil)
	job := "/v1/jobs/" + string(first.ID)
	c.ask("POST", job+"/retry", "").ok(nil)
	var why apitype.List[apitype.WhyView]
	c.get(job + "/why").ok(&why)
	if len(why.Items) != 1 || !strings.Contains(why.Items[0].Why, "waits for run") {
		t.Errorf("%+v", why.Items)
	}
	c.ask("POST", job+"/retry", "").problem(409, "conflict", "waits for its turn")
}

func TestScheduleWithLastRunInTheFuture(t *testing.T) {
	c := scheduled(t)
	ahead := noon.Add(72 * time.Hour)
	c.do(0, &fsm.FireSchedule{Name: "nightly", Nominal: "x", Due: ahead.UnixMilli(), Job: "jx"})
	var s apitype.ScheduleView
	c.get("/v1/schedules/nightly").ok(&s)
	if s.Note != "" || !s.Next[0].Due.After(ahead) {
		t.Errorf("%q %+v", s.Note, s.Next)
	}
}

func TestStatusMentionsMissedRunsUntilTheyAreSeen(t *testing.T) {
	c := scheduled(t)
	notices := func() string {
		var v apitype.ClusterView
		c.get("/v1/status").ok(&v)
		return strings.Join(v.Notices, "\n")
	}
	for day, id := range []task.JobID{"first", "second"} {
		c.do(0, &fsm.FireSchedule{Name: "nightly", Nominal: string(id), Job: id, Due: noon.AddDate(0, 0, day+1).UnixMilli(), Missed: 2})
		c.run("n1", id, 0, 0)
		c.ask("POST", "/v1/jobs", nightly+"priority: 60\n").ok(nil)
		if text := notices(); !strings.Contains(text, "2 of nightly") {
			t.Errorf("after the %s run: %q", id, text)
		}
		c.ask("POST", "/v1/schedules/nightly/ack", "").ok(nil)
		if text := notices(); text != "" {
			t.Errorf("after they were seen: %q", text)
		}
	}
}

func TestSchedulesAreBlockedWhileTheOnlyVoterIsOff(t *testing.T) {
	c := scheduled(t)
	c.api.views.Self = "n2"
	c.members = []view.Member{{ID: "n1", Role: view.RoleVoter}, {ID: "n2", Role: view.RoleStandby}}
	c.standing = view.Standing{Silence: 5 * time.Minute, Copy: true}
	var s apitype.ScheduleView
	if c.get("/v1/schedules/nightly").ok(&s); s.State != "blocked" || len(s.Next) > 0 || !strings.Contains(s.Note, "5m") {
		t.Errorf("%+v", s)
	}
	var v apitype.ClusterView
	if c.get("/v1/status").ok(&v); !strings.Contains(strings.Join(v.Notices, "\n"), "No schedule can run") {
		t.Errorf("%q", v.Notices)
	}
	if p := c.ask("POST", "/v1/jobs", nightly).problem(503, "no_leader", "only voter"); p.Retryable {
		t.Error("a command would wait for an election that cannot happen")
	}
}
