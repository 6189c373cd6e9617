package commands

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/format/legacy"
	"lanjobs/transport/apitest"
)

// work adds the routes of the fake API for schedules, queues, failed shards and changes of jobs.
func (f *fakeAPI) work() {
	f.on(apitype.PauseJob, f.findJob, func(j *fakeJob, _ *http.Request) apitype.JobView { j.view.Paused = true; return j.view })
	f.on(apitype.ResumeJob, f.findJob, func(j *fakeJob, _ *http.Request) apitype.JobView { j.view.Paused = false; return j.view })
	f.on(apitype.SetJobPriority, f.findJob, func(j *fakeJob, r *http.Request) apitype.JobView {
		b := apitest.BodyOf(apitype.SetJobPriority, r)
		j.view.Priority = *b.Priority
		return j.view
	})
	f.Reply(apitype.ListDead, func(r *http.Request) apitype.List[apitype.DeadGroup] {
		var out []apitype.DeadGroup
		for _, g := range f.dead {
			if ref := r.URL.Query().Get("job"); ref == "" || ref == string(g.Job) {
				out = append(out, g)
			}
		}
		return screen.List("DeadList", f.view.Index, out)
	})
	f.Reply(apitype.ListSchedules, func(r *http.Request) apitype.List[apitype.ScheduleView] {
		return pageOf(r, "ScheduleList", f.view.Index, f.schedules)
	})
	f.specs = map[string]task.Spec{}
	f.on(apitype.GetScheduleSpec, f.findSchedule, func(s *apitype.ScheduleView, _ *http.Request) task.Spec { return f.specs[s.Name] })
	f.on(apitype.GetJobSpec, f.findJob, func(j *fakeJob, _ *http.Request) task.Spec { return j.spec })
	f.on(apitype.GetJobSum, f.findJob, func(j *fakeJob, _ *http.Request) apitype.SpecSum { return apitype.SpecSum{Work: j.spec.WorkSum()} })
	f.on(apitype.GetSchedule, f.findSchedule, func(s *apitype.ScheduleView, _ *http.Request) apitype.ScheduleView { return *s })
	f.on(apitype.DeleteSchedule, f.findSchedule, func(s *apitype.ScheduleView, _ *http.Request) apitype.ScheduleView {
		gone := *s
		f.schedules = slices.DeleteFunc(f.schedules, func(o apitype.ScheduleView) bool { return o.Name == gone.Name })
		return gone
	})
	f.on(apitype.PauseSchedule, f.findSchedule, func(s *apitype.ScheduleView, _ *http.Request) apitype.ScheduleView { s.State = "paused"; return *s })
	f.on(apitype.ResumeSchedule, f.findSchedule, func(s *apitype.ScheduleView, _ *http.Request) apitype.ScheduleView { s.State = "active"; return *s })
	f.on(apitype.TriggerSchedule, f.findSchedule, func(s *apitype.ScheduleView, _ *http.Request) apitype.SubmitReply {
		j := f.add(task.Spec{Name: s.Name, Stages: []task.StageSpec{{Name: "main", Shards: 1}}})
		j.view.State = task.JobSucceeded
		return apitype.SubmitReply{ID: j.view.ID, Name: s.Name, Schedule: s.Name, Note: f.note}
	})
	f.Reply(apitype.ListQueues, func(*http.Request) apitype.List[apitype.QueueView] {
		return screen.List("QueueList", f.view.Index, f.queues)
	})
	f.on(apitype.GetQueue, f.findQueue, func(q *apitype.QueueView, _ *http.Request) apitype.QueueView { return *q })
	f.on(apitype.PauseQueue, f.findQueue, func(q *apitype.QueueView, _ *http.Request) apitype.QueueView { q.State = "paused"; return *q })
	f.on(apitype.ResumeQueue, f.findQueue, func(q *apitype.QueueView, _ *http.Request) apitype.QueueView { q.State = "open"; return *q })
	f.on(apitype.DeleteQueue, f.findQueue, func(q *apitype.QueueView, _ *http.Request) apitype.QueueView {
		gone := *q
		f.queues = slices.DeleteFunc(f.queues, func(o apitype.QueueView) bool { return o.Name == gone.Name })
		return gone
	})
	f.Reply(apitype.SetQueue, func(r *http.Request) apitype.QueueView {
		i := slices.IndexFunc(f.queues, func(q apitype.QueueView) bool { return q.Name == r.PathValue("ref") })
		if i < 0 {
			i = len(f.queues)
			f.queues = append(f.queues, apitype.QueueView{Name: r.PathValue("ref"), State: "open", Balance: task.BalanceLeastLoaded})
		}
		b := apitest.BodyOf(apitype.SetQueue, r)
		q := &f.queues[i]
		if b.Max != nil {
			q.Max = *b.Max
		}
		if b.Balance != nil {
			q.Balance = *b.Balance
		}
		return *q
	})
}

func (f *fakeAPI) findSchedule(name string) (*apitype.ScheduleView, error) {
	if i := slices.IndexFunc(f.schedules, func(v apitype.ScheduleView) bool { return v.Name == name }); i >= 0 {
		return &f.schedules[i], nil
	}
	return nil, task.NewProblem(task.ErrNotFound, fmt.Sprintf("no schedule %q.", name), "All schedules: lanjobs schedule ls")
}

func (f *fakeAPI) findQueue(name string) (*apitype.QueueView, error) {
	if i := slices.IndexFunc(f.queues, func(v apitype.QueueView) bool { return v.Name == name }); i >= 0 {
		return &f.queues[i], nil
	}
	return nil, task.NewProblem(task.ErrNotFound, fmt.Sprintf("no queue %q.", name), "Queues: default")
}

// submitLines accepts a request with several jobs. It refuses those called "bad".
func (f *fakeAPI) submitLines(w http.ResponseWriter, r *http.Request) {
	f.Lock()
	defer f.Unlock()
	e := json.NewEncoder(w)
	for d := json.NewDecoder(r.Body); d.More(); {
		var l apitype.SubmitLine
		var spec task.Spec
		if err := d.Decode(&l); err != nil || json.Unmarshal(l.Spec, &spec) != nil || l.RequestID == "" || f.writes[string(l.RequestID)] {
			f.t.Errorf("a line of a submit: %+v %v", l, err)
		}
		f.writes[string(l.RequestID)] = true
		if spec.Name == "bad" {
			_ = e.Encode(apitype.SubmitAnswer{Problem: task.NewProblem(task.ErrConflict, "the idempotency key was used.", "Take another.")})
			continue
		}
		r := f.submitted(spec)
		if j := f.find(string(r.ID)); j != nil && f.onSubmit != nil {
			go f.onSubmit(j)
		}
		_ = e.Encode(apitype.SubmitAnswer{SubmitReply: r})
	}
}

// submitted returns the reply for an accepted job. A file with a schedule creates no job yet.
func (f *fakeAPI) submitted(spec task.Spec) *apitype.SubmitReply {
	if spec.Schedule == nil {
		return &apitype.SubmitReply{ID: f.add(spec).view.ID, Name: spec.Name, Note: f.note}
	}
	view := apitype.ScheduleView{Name: spec.Name, State: "active", By: "bob"}
	if spec.IsLauncher() {
		view.Folder, _ = task.Literal(spec.Stages[0].Workdir)
	}
	f.schedules = append(f.schedules, view)
	f.specs[spec.Name] = spec
	return &apitype.SubmitReply{Name: spec.Name, Schedule: spec.Name, Note: f.note, NoChannel: f.noChannel,
		Next: &apitype.OccurrenceView{Name: "x", Local: "Mon 2026-11-30 03:00:00 CET", Due: time.Date(2026, 11, 30, 2, 0, 0, 0, time.UTC)}}
}

// calendar adds schedules, queues and failed shards to the fake cluster that the function home sets up.
func calendar(b *fakeMachine) {
	at := func(ago time.Duration) time.Time { return b.w.Clock.Wall().Add(-ago).UTC() }
	night := time.Date(2026, 11, 30, 2, 0, 0, 0, time.UTC)
	next := func(days int) apitype.OccurrenceView {
		day := night.AddDate(0, 0, days)
		return apitype.OccurrenceView{Name: day.Format("2006-01-02") + "T03:00[Europe/Berlin]", Local: day.Format("Mon 2006-01-02") + " 03:00:00 CET", Due: day}
	}
	b.api.schedules = []apitype.ScheduleView{
		{Name: "nightly-backup", State: "active", When: "every day at 03:00 Europe/Berlin", Queue: "default", Priority: 50, By: "anna", Created: at(72 * time.Hour),
			Machine: "nas", Command: "restic backup …", Steps: []apitype.StepView{{Stage: "main", Script: "restic backup\nrestic forget"}},
			Schedule: legacy.ShowSchedule(&task.Schedule{Cron: "0 3 * * *", Timezone: "Europe/Berlin", Overlap: task.OverlapSkip, Missed: task.MissedOnce, MissedWithin: 6 * task.Hour}),
			Next:     []apitype.OccurrenceView{next(0), next(1)}, Last: new(next(-1)), Fired: 2, Missed: 1,
			Runs: []apitype.RunView{{ID: "j7jw01", State: task.JobPending, ScheduledFor: new(night.AddDate(0, 0, -1))},
				{ID: "j7hz00", State: task.JobSucceeded, ScheduledFor: new(night.AddDate(0, 0, -2)), Started: new(night.AddDate(0, 0, -2)), Ended: new(night.AddDate(0, 0, -2).Add(250 * time.Second))}}},
		{Name: "once", State: "over", When: "once at 2026-11-28 12:00:00 UTC", Queue: "default", Priority: 50, Created: at(72 * time.Hour), Fired: 1,
			Schedule: legacy.ShowSchedule(&task.Schedule{At: "2026-11-28T12:00:00", Timezone: "UTC", Overlap: task.OverlapSkip, Missed: task.MissedSkip}), Next: []apitype.OccurrenceView{}, Runs: []apitype.RunView{},
			Note: "has no further runs"},
		{Name: "weekly-report", State: "paused", When: "every Monday at 06:00 Europe/Berlin", Queue: "video", Priority: 60, Created: at(72 * time.Hour), Skipped: 3,
			Labels: []task.KV{{Name: "team", Value: "a"}}, Next: []apitype.OccurrenceView{next(7)}, Note: "lanjobs schedule resume weekly-report"},
	}
	b.api.queues = []apitype.QueueView{
		{Name: "default", State: "open", Balance: task.BalanceLeastLoaded, Active: 2, Jobs: 1},
		{Name: "video", State: "full", Max: 6, Balance: task.BalanceConsistentHash, Active: 6, Pending: 3, Backoff: 1, Jobs: 1, OldestSeconds: new(252.0), By: "anna"},
		{Name: "low", State: "paused", Max: 1, Balance: task.BalanceRoundRobin, Note: "lanjobs queue resume low"},
	}
	b.api.dead = []apitype.DeadGroup{
		{Job: "j7k2xz", Name: "score", Stage: "main", Error: "exit 1", Count: 2, Shards: "17,40", Example: 17, Node: "nas", Tail: "Traceback\nKeyError: 'a'\n", Retry: "lanjobs retry j7k2xz/main/17,40"},
		{Job: "j7k2xz", Name: "score", Stage: "main", Error: "timed out", Count: 1, Shards: "99", Example: 99, Node: "mini-1", Retry: "lanjobs retry j7k2xz/main/99"},
	}
	score := b.api.find("score")
	score.view.Schedule, score.view.ScheduledFor = "weekly-score", new(at(time.Hour))
	score.view.P50Seconds, score.view.P99Seconds, score.view.SuggestedTimeout = new(42.0), new(65.0), new(150.0)
	score.view.Stages[0].TimeoutSeconds = 86400
	score.view.Stages[0].P50Seconds, score.view.Stages[0].P99Seconds, score.view.Stages[0].SuggestedTimeout = new(42.0), new(65.0), new(150.0)
	video := b.api.find("transcode")
	video.view.P50Seconds, video.view.P99Seconds, video.view.SuggestedTimeout = new(42.0), new(65.0), new(150.0)
	video.view.Stages[1].P50Seconds, video.view.Stages[1].P99Seconds, video.view.Stages[1].SuggestedTimeout = new(42.0), new(65.0), new(150.0)
	video.view.Stages[1].TimeoutSeconds = 3 * 3600
	video.view.Ahead, video.view.Beside = new(2), new(1)
	video.shards[0].Skipped = "j7h2aa"
	for i := range video.shards {
		video.shards[i].Range = &task.ShardRange{Start: int64(i) * 100, End: int64(i+1) * 100}
	}
	b.api.find("nightly-backup").view.Paused = true
}
