package fsm

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"lanjobs/fsm/cow"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// scheduled returns a command that submits a schedule with the given name.
func scheduled(name string, overlap task.Overlap, stages ...task.StageSpec) *SubmitJob {
	spec := task.Spec{Name: name, Queue: "default", Retain: task.Hour, Stages: stages,
		Schedule: &task.Schedule{Cron: "* * * * *", Timezone: "UTC", Overlap: overlap, Missed: task.MissedOnce}}
	data, _ := json.Marshal(spec)
	return &SubmitJob{RequestID: task.RequestID("r-" + name + string(overlap)), Job: task.JobID("unused-" + name), Spec: data, Digest: data}
}

// due returns the command that starts a schedule's run for the given time.
func due(name string, at int64) *FireSchedule {
	return &FireSchedule{Name: name, Nominal: fmt.Sprint("t", at), Due: at, Job: task.JobID(fmt.Sprint(name, "-", at))}
}

// refused checks that each command is refused and leaves the state unchanged.
func (l *ledger) refused(code string, cs ...Command) {
	l.t.Helper()
	for _, c := range cs {
		before := l.s.Digest()
		r, _ := l.s.ApplyEntry(l.s.Index, &Entry{Wall: l.s.Wall, Leader: "n1", Commands: []Command{c}})
		if r[0].Err == nil || r[0].Err.Code != code || l.s.Digest() != before {
			l.t.Fatalf("%T %+v is answered %+v, want %s", c, c, r[0].Err, code)
		}
	}
}

// run does a job's only shard.
func (l *ledger) run(job task.JobID) {
	l.t.Helper()
	l.ok(0, exit(string(job), 0, 0, l.one(string(job), 0, 0), 0))
}

func TestScheduledRunStartsOnce(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1))
	r := l.ok(0, scheduled("s", task.OverlapAllow, stage("main", 1)))[0]
	if sc := l.s.Schedules.Get("s"); r.Schedule != "s" || r.Existed || r.Job != "" || sc.LastDue != 2 || l.s.Jobs.NextSeq() != 0 { // the wall clock of entry 2
		t.Fatalf("%+v, %+v", r, sc)
	}
	if r := l.ok(0, scheduled("s", task.OverlapAllow, stage("main", 1)))[0]; r.Schedule != "s" || !r.Existed {
		t.Fatalf("%+v", r)
	}
	l.refused("conflict", due("s", 2), due("s", 1))
	l.refused("not_found", due("other", 9), &SkipSchedule{Name: "other", Due: 9}, &SetSchedule{Name: "other", Action: SchedulePause})
	if r := l.ok(0, due("s", 100))[0]; r.Job != "s-100" {
		t.Fatalf("%+v", r)
	}
	again := due("s", 100) // another leader starts the same run with a different job id
	again.Job = "other"
	l.refused("conflict", again, due("s", 99), &SkipSchedule{Name: "s", Due: 100})
	sameName := due("s", 150) // different time zone data maps the same local time to another instant
	sameName.Nominal = "t100"
	l.refused("conflict", sameName)
	l.s = reread(t, l.s)
	l.refused("conflict", again)
	l.ok(0, &SkipSchedule{Name: "s", Nominal: "t300", Due: 300, Missed: 3, Reason: "older than missed_within"})
	l.refused("conflict", due("s", 300))
	l.one("s-100", 0, 0)
	l.ok(0, scheduled("s", task.OverlapSkip, stage("main", 1))) // changing the job file does not repeat past runs
	l.refused("conflict", due("s", 300))
	j, sc := l.s.Jobs.Get("s-100"), l.s.Schedules.Get("s")
	if j.Schedule != "s" || j.ScheduledFor != 100 || sc.Fired != 1 || sc.Missed != 3 || sc.LastJob != "s-100" || sc.LastDue != 300 {
		t.Fatalf("%+v, %+v", j, sc)
	}
}

func TestOverlap(t *testing.T) {
	for _, c := range []struct {
		overlap       task.Overlap
		jobs, skipped int // expected counts after four runs were due, with the first still running
		later         string
	}{
		{task.OverlapAllow, 4, 0, ""},
		{task.OverlapSkip, 1, 3, ""},
		{task.OverlapQueue, 1, 2, "s-200"},
		{task.OverlapReplace, 1, 2, "s-400"},
	} {
		l := newLedger(t)
		l.ok(0, node("a", 1), scheduled("s", c.overlap, stage("main", 1)), due("s", 100))
		tok := l.one("s-100", 0, 0)
		for _, at := range []int64{200, 300, 400} {
			l.ok(0, due("s", at))
			l.s = reread(t, l.s)
		}
		if sc := l.s.Schedules.Get("s"); l.s.Jobs.NextSeq() != c.jobs || sc.Skipped != uint64(c.skipped) || (sc.Waiting != nil) != (c.later != "") || sc.LastDue != 400 {
			t.Errorf("%s: %d jobs, %+v", c.overlap, l.s.Jobs.NextSeq(), sc)
		}
		if cancelling := l.s.Jobs.Get("s-100").Cancelling; cancelling != (c.overlap == task.OverlapReplace) {
			t.Errorf("%s: cancelling %v", c.overlap, cancelling)
		}
		if c.overlap == task.OverlapReplace { // the old run must stop before the new run starts
			l.ok(0, &Report{Node: "a", Ended: []task.Report{{Job: "s-100", Fence: tok, Outcome: task.Outcome{End: task.EndCancelled}}}})
		} else {
			l.ok(0, exit("s-100", 0, 0, tok, 0))
		}
		if j := l.s.Jobs.Get(task.JobID(c.later)); c.later != "" && (j == nil || j.State.Final()) {
			t.Errorf("%s: %s did not start when the one before had ended", c.overlap, c.later)
		}
		if n := l.s.Jobs.NextSeq(); c.later != "" && n != c.jobs+1 || c.later == "" && n != c.jobs {
			t.Errorf("%s: %d jobs at the end", c.overlap, n)
		}
	}
}

// A run that was lost with its machine does not block its schedule for ever.
func TestALostRunDoesNotBlockItsSchedule(t *testing.T) {
	st := stage("main", 1)
	st.Retry.LeaseLosses = 1
	l := newLedger(t)
	l.ok(0, node("a", 1), scheduled("s", task.OverlapSkip, st), due("s", 100))
	l.one("s-100", 0, 0)
	l.ok(0, due("s", 200))
	l.lead(task.AssignTTL)
	l.expire()
	if r := l.ok(0, due("s", 300))[0]; r.Job != "s-300" {
		t.Fatalf("%+v, %+v", r, l.s.Schedules.Get("s"))
	}
}

func TestRunNow(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), scheduled("s", task.OverlapSkip, stage("main", 1)), &SetSchedule{Name: "s", Action: SchedulePause})
	l.refused("conflict", due("s", 100))
	now := due("s", 1)
	now.Manual, now.RequestID, now.By = true, "m1", "anna"
	if r := l.ok(0, now)[0]; r.Job != "s-1" || l.s.Schedules.Get("s").LastDue != 1 {
		t.Fatalf("%+v, %+v", r, l.s.Schedules.Get("s"))
	}
	if r := l.ok(0, now)[0]; r.Job != "s-1" || !r.Existed {
		t.Fatalf("a repeat made %+v", r)
	}
	second := due("s", 2)
	second.Manual, second.RequestID = true, "m2"
	l.refused("conflict", second)
	l.run("s-1")
	if r := l.ok(0, second)[0]; r.Job != "s-2" {
		t.Fatalf("%+v", r)
	}
	if r := l.ok(0, &SetSchedule{Name: "s", Action: ScheduleResume})[0]; r.Existed || l.s.Schedules.Get("s").LastDue != int64(l.i) {
		t.Fatalf("%+v: what lay in the pause counts as missed", l.s.Schedules.Get("s"))
	}
}

// An old run may wait for a machine that does not exist, and must not block the corrected schedule.
func TestScheduleUpdateReplacesUnstartedRun(t *testing.T) {
	version := func(n string, overlap task.Overlap) *SubmitJob {
		st := stage("main", 1)
		st.Run = "version " + n
		c := scheduled("s", overlap, st)
		c.RequestID, c.Job = task.RequestID("submit "+n), task.JobID("new"+n)
		return c
	}
	for _, overlap := range []task.Overlap{task.OverlapSkip, task.OverlapQueue, task.OverlapReplace} {
		l := newLedger(t)
		l.ok(0, node("a", 1), version("1", overlap), due("s", 100))
		l.ok(0, version("2", overlap))
		old, now := l.s.Jobs.Get("s-100"), l.s.Jobs.Get("new2")
		if old.State != task.JobCancelled || now == nil || now.Spec.Stages[0].Run != "version 2" || now.ScheduledFor != 100 {
			t.Fatalf("%s: old %+v, new %+v", overlap, old, now)
		}
		l.one("new2", 0, 0) // a run that has started is not replaced
		if l.ok(0, version("3", overlap)); l.s.Jobs.Get("new2").Cancelling {
			t.Errorf("%s: a run that has begun was replaced", overlap)
		}
	}
	l := newLedger(t)
	l.ok(0, node("a", 1), version("1", task.OverlapAllow), due("s", 100))
	if l.ok(0, version("2", task.OverlapAllow)); l.s.Jobs.Get("s-100").State.Final() {
		t.Error("allow: a run that holds nobody back was replaced")
	}
}

func TestARemovedScheduleLeavesItsJobs(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), &SetQueue{Name: "q"})
	c := scheduled("s", task.OverlapQueue, stage("main", 1))
	c.Spec = []byte(strings.Replace(string(c.Spec), `"queue":"default"`, `"queue":"q"`, 1))
	l.ok(0, c, due("s", 100), due("s", 200))
	l.refused("conflict", &SetQueue{Name: "q", Remove: true})
	l.ok(0, &SetSchedule{Name: "s", Action: ScheduleRemove, RequestID: "x"})
	l.ok(0, &SetSchedule{Name: "s", Action: ScheduleRemove, RequestID: "x"})
	if r := l.ok(0, c)[0]; !r.Existed || l.s.Schedules.Get("s") != nil {
		t.Fatal("a late repeat of its submit brought it back")
	}
	l.refused("conflict", &SetQueue{Name: "q", Remove: true})
	l.run("s-100")
	if l.s.Jobs.NextSeq() != 1 {
		t.Fatal("an occurrence of a removed schedule fired")
	}
	l.ok(0, &SetQueue{Name: "q", Remove: true})
	l.refused("conflict", &RetryJob{Job: "s-100", All: true})
	l.s.ApplyEntry(9, &Entry{Idle: task.Day})
	l.ok(0, &CollectJobs{Jobs: []task.JobID{"s-100"}})
	if len(l.s.specs.byJSON) != 0 || l.s.weight() != 0 {
		t.Fatalf("%d specs, %d bytes are left", len(l.s.specs.byJSON), l.s.weight())
	}
}

func TestFullLedgerSkipsScheduledRun(t *testing.T) {
	l := newLedger(t)
	l.ok(0, scheduled("s", task.OverlapAllow, stage("main", 1)))
	l.s.Jobs.shards = maxTotalShards
	r, _ := l.s.ApplyEntry(9, &Entry{Commands: []Command{due("s", 100)}})
	l.s.Jobs.shards = 0
	if sc := l.s.Schedules.Get("s"); r[0].Err != nil || r[0].Job != "" || sc.Skipped != 1 || sc.LastDue != 100 {
		t.Fatalf("%+v, %+v", r, sc)
	}
}

// TestAYearOfAScheduleEveryMinute keeps the state bounded, and each of its half a million runs is made once.
func TestAYearOfAScheduleEveryMinute(t *testing.T) {
	tier.Long(t)
	minutes := 365 * 24 * 60
	s := New()
	c := scheduled("s", task.OverlapSkip, stage("main", 1))
	c.Spec = []byte(strings.Replace(string(c.Spec), `"retain":3600000`, `"retain":2592000000`, 1)) // 30 days
	s.ApplyEntry(1, &Entry{Wall: 1, Commands: []Command{node("a", 1), c}})
	var report *Report
	largest := int64(0)
	for i := 1; i <= minutes; i++ {
		at := int64(i) * int64(task.Minute)
		f := &FireSchedule{Name: "s", Nominal: "", Due: at, Job: task.JobID("j" + itoa(i))}
		b := &Entry{Wall: at, Idle: task.Minute, Commands: []Command{f, &Grant{Node: "a", Incarnation: 1, Job: f.Job, Shards: []int{0}}}}
		if report != nil {
			b.Commands = append([]Command{report}, b.Commands...)
		}
		if i%200 == 0 {
			b.Commands = append(b.Commands, &CollectJobs{Jobs: s.Jobs.oldestCollectable(s.Uptime, 200, nil)})
		}
		r, _ := s.ApplyEntry(uint64(i), b)
		n := len(r) - 1
		if i%200 == 0 {
			n--
			if again, _ := s.ApplyEntry(uint64(i), &Entry{Wall: at, Commands: []Command{f}}); again[0].Err == nil {
				t.Fatalf("minute %d fired twice", i)
			}
		}
		if r[n-1].Job != f.Job || len(r[n].Fences) != 1 || r[n].Fences[0] == 0 {
			t.Fatalf("minute %d: %+v", i, r)
		}
		report = exit(string(f.Job), 0, 0, r[n].Fences[0], 0)
		largest = max(largest, int64(len(s.Jobs.at)))
	}
	if sc := s.Schedules.Get("s"); sc.Fired != uint64(minutes) || sc.Skipped != 0 || sc.Missed != 0 || len(sc.Recent) != recentRuns {
		t.Fatalf("%+v", sc)
	}
	if largest > task.MaxFinishedJobs+500 || s.Jobs.table.Span() > 60*cow.PageSize || s.weight() > 1<<20 || s.Jobs.expiries.Len()+s.retryTimers.Len()+len(s.acts) > 0 {
		t.Fatalf("%d jobs, room for %d, %d bytes", largest, s.Jobs.table.Span(), s.weight())
	}
	if err := s.Check(); err != nil {
		t.Fatal(err)
	}
}

func TestEditNeedsTheCurrentRevision(t *testing.T) {
	l := newLedger(t)
	a := node("a", 1)
	a.Info.Level = Level
	l.ok(0, a, scheduled("s", task.OverlapAllow, stage("main", 1)))
	edit := func(name string, overlap task.Overlap) *SubmitJob {
		c := scheduled(name, overlap, stage("main", 1))
		c.Replaces = l.s.Schedules.Get("s").Revision()
		return c
	}
	first, second := edit("s", task.OverlapSkip), edit("s", task.OverlapQueue)
	l.ok(0, &SetSchedule{Name: "s", Action: SchedulePause}, first)
	l.ok(0, first) // its reply was lost
	l.refused("conflict", second)
	l.refused("not_found", edit("removed", task.OverlapSkip))
	if sc := l.s.Schedules.Get("s"); !sc.Paused || sc.Spec.Schedule.Overlap != task.OverlapSkip {
		t.Errorf("%+v", sc)
	}
	if first.SameJob(scheduled("s", task.OverlapSkip, stage("main", 1))) {
		t.Error("the short form of a submit would lose the revision")
	}
}

// unwatched edits a schedule, lets a machine become unstable, and boots twice with an old date, of which the second lasts.
func (w laterWork) unwatched(apply func(*Entry) []Result) {
	w.must(scheduled("edited", task.OverlapAllow, stage("main", 1)))
	edit := scheduled("edited", task.OverlapSkip, stage("main", 1))
	edit.Replaces = w.s.Schedules.Get("edited").Revision()
	w.must(edit)

	member := w.s.Nodes.Members()[0]
	crashing := &RegisterNode{Info: member.Info, Incarnation: member.Incarnation + 1}
	crashing.Crashes = task.UnstableAfter
	crashing.Row = &CrashRow{Length: task.UnstableAfter}
	w.must(&SetNode{Node: member.Info.ID, Action: NodeClear}, crashing)

	for _, jump := range []task.Millis{task.Day, -3 * task.Day, 4 * task.Day, -6 * task.Day} {
		apply(&Entry{Elapsed: task.Second, Wall: w.s.Wall + int64(jump)})
	}
	if w.s.Cluster.Rewind == nil || w.s.Nodes.Get(member.Info.ID).Care.Marks != 1 {
		w.t.Fatalf("%+v, %+v", w.s.Cluster.Rewind, w.s.Nodes.Get(member.Info.ID).Care)
	}
}
