package api

import (
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestScheduleAfterAnotherJob(t *testing.T) {
	c := newCluster(t)
	submit := func(path, text string) (r apitype.SubmitReply) { c.ask("POST", path, text).ok(&r); return r }
	first := submit("/v1/jobs", "name: import\nschedule: {cron: '0 3 * * *', timezone: Europe/Berlin}\nrun: x\n")
	if r := submit("/v1/jobs?dry_run=1", "name: report\nschedule: {after: imprt}\nrun: x\n"); first.After != "" || !strings.Contains(r.Note, "the nearest name is import") {
		t.Errorf("%+v", r)
	}
	if r := submit("/v1/jobs", "name: report\nschedule: {after: import}\nrun: x\n"); r.After != "import" || r.Next != nil || r.Note != "" {
		t.Errorf("%+v", r)
	}
	c.ask("POST", "/v1/jobs?dry_run=1", "name: import\nschedule: {after: report}\nrun: x\n").problem(400, "invalid", "import after report after import")

	job := func(id task.JobID) (v apitype.JobView) { c.get("/v1/jobs/" + string(id)).ok(&v); return v }
	trigger := func(name, body string) apitype.SubmitReply { return submit("/v1/schedules/"+name+"/trigger", body) }
	if r := trigger("report", "{}"); job(r.ID).After != "" || !strings.Contains(r.Note, "is not set") {
		t.Errorf("without an import: %+v", r)
	}
	var imports []task.JobID
	for _, day := range []string{"2026-01-03", "2026-01-04"} {
		id := trigger("import", `{"scheduled_for":"`+day+`"}`).ID
		var s apitype.ScheduleView
		if c.get("/v1/schedules/report").ok(&s); s.State != view.ScheduleActive || len(s.Next) != 0 || !strings.Contains(s.Note, string(id)) {
			t.Errorf("%+v", s)
		}
		n := c.state.Nodes.Members()[0]
		c.do(0, &fsm.Grant{Node: n.Info.ID, Incarnation: n.Incarnation, Job: id, Shards: []int{0}})
		fence := c.state.Jobs.Get(id).Shard(0, 0).Fence
		c.do(task.Second, &fsm.Report{Node: n.Info.ID, Ended: []task.Report{{Job: id, Fence: fence, Outcome: task.Outcome{End: task.EndExited}}}})
		if f := job(id).Followers; len(f) != 1 || job(f[0].Run).After != id {
			t.Fatalf("%+v", f)
		}
		imports = append(imports, id)
	}
	for i, body := range []string{`{"scheduled_for":"2026-01-03"}`, "{}"} {
		if run := job(trigger("report", body).ID); run.After != imports[i] || !run.ScheduledFor.Equal(time.Date(2026, 1, 3+i, 2, 0, 0, 0, time.UTC)) {
			t.Errorf("%s: after %s, for %s", body, run.After, run.ScheduledFor)
		}
	}
	c.ask("POST", "/v1/schedules/report/pause", "{}").ok(nil)
	if f := job(trigger("import", "{}").ID).Followers; !strings.Contains(f[0].Note, "paused") {
		t.Errorf("%+v", f)
	}
}
