package fsm

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// edited returns a submit whose spec has been changed.
func edited(c *SubmitJob, change func(*task.Spec)) *SubmitJob {
	var spec task.Spec
	if err := json.Unmarshal(c.Spec, &spec); err != nil {
		panic(err)
	}
	change(&spec)
	data, _ := json.Marshal(spec)
	return &SubmitJob{RequestID: c.RequestID.Of(data), Job: c.Job, Spec: data, Digest: data, By: c.By}
}

// after returns the submit of a schedule that follows the jobs of a name.
func after(name, first string, overlap task.Overlap, stages ...task.StageSpec) *SubmitJob {
	if len(stages) == 0 {
		stages = []task.StageSpec{stage("main", 1)}
	}
	return edited(scheduled(name, overlap, stages...), func(s *task.Spec) { s.Schedule.Cron, s.Schedule.After = "", first })
}

// anImport returns the submit of a job with the name import.
func anImport(id string, st task.StageSpec) *SubmitJob {
	return edited(submit(id, st), func(s *task.Spec) { s.Name = "import" })
}

// withFollower returns a ledger in which report runs after import.
func withFollower(t *testing.T, overlap task.Overlap) *ledger {
	l, a := newLedger(t), node("a", 1)
	a.Info.Level, a.Info.Slots = Level, 16
	l.ok(0, a, after("report", "import", overlap))
	return l
}

func (l *ledger) imports(ids ...string) {
	l.t.Helper()
	for _, id := range ids {
		l.ok(0, anImport(id, stage("main", 1)))
		l.run(task.JobID(id))
	}
}

// wantRuns checks which jobs have caused the runs of a schedule, and returns the runs.
func (l *ledger) wantRuns(schedule string, causes ...task.JobID) (runs []*Job) {
	l.t.Helper()
	for j := range l.s.Jobs.Each {
		if j.Schedule == schedule {
			runs = append(runs, j)
		}
	}
	if got := task.Map(runs, func(j *Job) task.JobID { return j.After }); !slices.Equal(got, causes) {
		l.t.Fatalf("%s has runs after %v, want %v", schedule, got, causes)
	}
	return runs
}

func TestOnlyASuccessStartsAFollower(t *testing.T) {
	l, st := withFollower(t, task.OverlapAllow), stage("main", 2)
	st.Retry.Attempts, st.Success = 1, task.Success{Count: 1}
	end := func(job string, shard, code int) *Report {
		c := exit(job, 0, shard, l.one(job, 0, shard), code)
		l.ok(0, c)
		return c
	}
	l.ok(0, anImport("cancelled", st), &CancelJob{Job: "cancelled"}, anImport("j1", st))
	end("j1", 0, 1)
	end("j1", 1, 1)
	l.wantRuns("report")

	l.ok(0, &RetryJob{Job: "j1"})
	end("j1", 0, 1)
	last := end("j1", 1, 0) // partial
	run, first := l.wantRuns("report", "j1")[0], l.s.Jobs.Get("j1")
	if first.State != task.JobPartial || run.Index != l.i || run.ScheduledFor != first.Ended {
		t.Errorf("%+v after %+v", run, first)
	}
	l.ok(0, last, &Elected{Node: "a", Term: 2}, last)
	l.wantRuns("report", "j1")

	l.ok(0, &RetryJob{Job: "j1"})
	end("j1", 0, 0)
	l.wantRuns("report", "j1", "j1")
}

func TestFollowersAndKeys(t *testing.T) {
	l, st := withFollower(t, task.OverlapAllow), stage("main", 1)
	st.ShardKey = "today"
	keyed := func(id, key string) *SubmitJob {
		return edited(anImport(id, st), func(s *task.Spec) { s.IdempotencyKey, s.KeyWindow = key, task.Day })
	}
	l.ok(0, keyed("j1", "k"))
	l.run("j1")
	l.ok(0, keyed("j2", "k")) // creates no job
	l.ok(0, keyed("j3", "other"))
	l.wantRuns("report", "j1", "j3") // j3 had nothing to do, and has succeeded
}

func TestAChainKeepsItsPlannedTime(t *testing.T) {
	l, idle := withFollower(t, task.OverlapAllow), stage("main", 1)
	idle.When = task.WhenFailure // such a job succeeds at once
	l.ok(0, scheduled("import", task.OverlapSkip, stage("main", 1)), after("check", "report", task.OverlapSkip, idle), after("mail", "check", task.OverlapSkip))
	l.ok(0, due("import", 5000))
	l.run("import-5000")
	report := l.wantRuns("report", "import-5000")[0].ID
	l.run(report)
	if mail := l.wantRuns("mail", l.wantRuns("check", report)[0].ID)[0]; mail.ScheduledFor != 5000 || mail.Index != l.i {
		t.Errorf("%+v", mail)
	}
}

func TestOverlapOfFollowers(t *testing.T) {
	for overlap, want := range map[task.Overlap][]task.JobID{
		task.OverlapAllow: {"j1", "j2", "j3"}, task.OverlapSkip: {"j1"}, task.OverlapQueue: {"j1", "j2"}, task.OverlapReplace: {"j1", "j3"},
	} {
		l := withFollower(t, overlap)
		l.imports("j1")
		first := string(l.wantRuns("report", "j1")[0].ID)
		fence := l.one(first, 0, 0)
		l.imports("j2", "j3")
		l.s = reread(t, l.s)
		l.ok(0, exit(first, 0, 0, fence, 0))
		l.wantRuns("report", want...)
		if sc := l.s.Schedules.Get("report"); int(sc.Skipped) != 3-len(want) {
			t.Errorf("%s: %d skipped", overlap, sc.Skipped)
		}
	}
}

func TestFollowerThatIsPausedChangedOrRemoved(t *testing.T) {
	l := withFollower(t, task.OverlapAllow)
	l.ok(0, &SetSchedule{Name: "report", Action: SchedulePause})
	l.imports("j1")
	l.ok(0, &SetSchedule{Name: "report", Action: ScheduleResume})
	if sc := l.s.Schedules.Get("report"); sc.Skipped != 1 || sc.SkipReason != "" {
		t.Errorf("%+v", sc)
	}
	l.imports("j2")
	l.ok(0, after("report", "other", task.OverlapAllow), after("mail", "import", task.OverlapAllow), &SetSchedule{Name: "mail", Action: ScheduleRemove})
	l.imports("j3")
	l.wantRuns("report", "j2")
	l.wantRuns("mail")
}

func TestFollowerWithoutRoomIsSkippedWithAReason(t *testing.T) {
	l := withFollower(t, task.OverlapAllow)
	l.ok(0, anImport("j1", stage("main", 1)))
	c := exit("j1", 0, 0, l.one("j1", 0, 0), 0)
	l.s.Jobs.shards = maxTotalShards
	l.s.ApplyEntry(l.i+1, &Entry{Commands: []Command{c}})
	l.wantRuns("report")
	if sc := l.s.Schedules.Get("report"); sc.Skipped != 1 || sc.SkipReason == "" || l.s.Jobs.Get("j1").State != task.JobSucceeded {
		t.Errorf("%+v", sc)
	}
}

func TestACircleIsRefusedAndNamed(t *testing.T) {
	l := withFollower(t, task.OverlapAllow)
	l.ok(0, after("mail", "report", task.OverlapAllow), scheduled("import", task.OverlapSkip, stage("main", 1)))
	l.refused("invalid", after("self", "self", task.OverlapAllow), after("import", "mail", task.OverlapAllow), after("report", "mail", task.OverlapAllow))
	if r, _ := l.do(0, after("import", "mail", task.OverlapAllow)); !strings.Contains(r[0].Err.Detail, "import after mail after report after import") {
		t.Error(r[0].Err)
	}
	for i := range 30 {
		l.ok(0, after(fmt.Sprint("s", i), fmt.Sprint("s", i+1), task.OverlapAllow))
	}
	if r, _ := l.do(0, after("s30", "s0", task.OverlapAllow)); r[0].Err == nil || !strings.Contains(r[0].Err.Detail, "s7 after … after s30") {
		t.Error(r[0].Err)
	}
}

func TestFollowersNeedTheirLevel(t *testing.T) {
	l, old := newLedger(t), node("a", 1)
	old.Info.Level = task.After.Level - 1
	l.ok(0, old, scheduled("report", task.OverlapAllow, stage("main", 1)))
	l.refused("conflict", after("report", "import", task.OverlapAllow), &FireSchedule{Name: "report", Job: "j1", Manual: true, After: "j0"})

	// The cause of a run stays in the state after its spec has lost the schedule.
	l = withFollower(t, task.OverlapAllow)
	l.imports("j1")
	plain := submit("report", stage("main", 1))
	plain = edited(plain, func(s *task.Spec) { s.Priority, s.Retain = 0, task.Hour })
	l.ok(0, &RetryJob{Job: l.wantRuns("report", "j1")[0].ID, Spec: plain.Spec, Digest: plain.Digest}, &SetSchedule{Name: "report", Action: ScheduleRemove})
	if level := l.s.NeededLevel(); level != task.After.Level {
		t.Errorf("level %d", level)
	}
}

// followers adds a run after a job, a manual one, and one that waits.
func (w laterWork) followers() {
	w.must(after("follower", "import", task.OverlapQueue), anImport("jimport", stage("main", 1)))
	w.must(&FireSchedule{Name: "follower", Nominal: "manual", Due: 1, Job: "jmanual", Manual: true, After: "jearlier"})
	w.end(w.lease("jimport", 0), task.Outcome{End: task.EndExited})
}

// followerModel is the reference model of schedules that run after other jobs. It knows only commands and the audit log.
type followerModel struct {
	schedules map[string]task.Schedule
	succeeded map[task.JobID]bool
}

func (m *followerModel) circle(name, first string) bool {
	for ; first != ""; first = m.schedules[first].After {
		if first == name {
			return true
		}
	}
	return false
}

// learn follows a command. It returns the name of the schedule that the command is about, and an error if a circle was accepted.
func (m *followerModel) learn(c Command, r Result) (about string, err error) {
	switch c := c.(type) {
	case *SubmitJob:
		var spec task.Spec
		if json.Unmarshal(c.Spec, &spec) != nil || spec.Schedule == nil || r.Err != nil || r.Repeated || r.Schedule == "" {
			return "", nil
		}
		if m.circle(spec.Name, spec.Schedule.After) {
			return "", fmt.Errorf("%s closes a circle", spec.Name)
		}
		m.schedules[spec.Name] = *spec.Schedule
		return spec.Name, nil
	case *SetSchedule:
		if r.Err == nil && !r.Existed && c.Action == ScheduleRemove {
			delete(m.schedules, c.Name)
		}
		return c.Name, nil
	case *FireSchedule:
		m.succeeded[c.After] = true // a person may name any job
		return c.Name, nil
	}
	return "", nil
}

// owed returns for each schedule the jobs after which it must run, given the events of one entry.
func (m *followerModel) owed(events []task.Event) map[string][]task.JobID {
	out := map[string][]task.JobID{}
	for _, e := range events {
		if e.Kind != task.EventJobState || e.To != string(task.JobSucceeded) && e.To != string(task.JobPartial) {
			continue
		}
		m.succeeded[e.Job] = true
		for name, s := range m.schedules {
			if s.After == e.JobName {
				out[name] = append(out[name], e.Job)
			}
		}
	}
	return out
}

// progress returns a command that brings jobs nearer to their success, which random commands seldom reach.
func (w *world) progress() Command {
	for _, n := range w.s.Nodes.Members() {
		report := &Report{Node: n.Info.ID}
		for _, l := range w.s.Leases.Of(n.Info.ID) {
			report.Ended = append(report.Ended, exit(string(l.Ref.Job), l.Ref.Stage, l.Ref.Shard, l.Fence, 0).Ended...)
		}
		if len(report.Ended) > 0 {
			return report
		}
	}
	id := w.node()
	for j := range w.s.Jobs.NewestFirst {
		for i := range j.Stages {
			if j.Grantable(i) > 0 && !w.one(4) {
				return &Grant{Node: id, Incarnation: w.incarnation(id), Job: j.ID, Stage: i, Shards: []int{j.NextReady(i, 0)}}
			}
		}
	}
	return w.submit()
}

// withFollowers returns a random command. Its jobs are small, and some are schedules that follow other jobs.
func (w *world) withFollowers() Command {
	c := pick(w, w.command, w.progress)()
	if fire, ok := c.(*FireSchedule); ok && fire.Manual {
		fire.After = w.job()
	}
	submit, ok := c.(*SubmitJob)
	if !ok {
		return c
	}
	return edited(submit, func(s *task.Spec) {
		s.Stages = s.Stages[:1]
		s.Stages[0].Shards, s.Stages[0].Results = min(s.Stages[0].Shards, 2), nil
		if s.Name = fmt.Sprint("name", w.Intn(4)); w.one(3) {
			s.IdempotencyKey = ""
			s.Schedule = &task.Schedule{After: fmt.Sprint("name", w.Intn(4)), Overlap: pick(w, append(overlaps, task.OverlapAllow, task.OverlapAllow)...)}
		}
	})
}

// decided counts the runs of a schedule that were started or skipped, or that wait.
func decided(sc *Schedule) int {
	if sc.Waiting != nil {
		return int(sc.Fired+sc.Skipped) + 1
	}
	return int(sc.Fired + sc.Skipped)
}

// In random histories with elections, repeated commands and restarts from snapshots, each success gives each follower exactly one run, in
// the same entry. Only a pause or the follower's overlap setting may skip or delay it, and that is counted.
func TestEachSuccessHasOneRun(t *testing.T) {
	tier.Slow(t)
	started, held := 0, 0
	for seed := range int64(10) {
		w, twin := &world{chooser: seeded(seed), s: New(), upgraded: true}, New()
		m := &followerModel{map[string]task.Schedule{}, map[task.JobID]bool{}}
		for i := range uint64(600) {
			b := w.entry(w.withFollowers())
			before, next := &Schedules{list: slices.Clone(w.s.Schedules.list)}, w.s.Jobs.NextSeq()
			results, events, err := w.s.Apply(i+1, b.Encode())
			if _, _, twinErr := twin.Apply(i+1, b.Encode()); err != nil || twinErr != nil {
				t.Fatal(err, twinErr)
			}
			w.learn(b, results)
			about, err := m.learn(b.Commands[0], results[0])
			if err != nil {
				t.Fatalf("seed %d, entry %d: %v", seed, i+1, err)
			}
			owed, runs := m.owed(events), map[string][]task.JobID{}
			for seq := next; seq < w.s.Jobs.NextSeq(); seq++ {
				if j := w.s.Jobs.BySeq(seq); j.After != "" {
					if runs[j.Schedule] = append(runs[j.Schedule], j.After); !m.succeeded[j.After] {
						t.Fatalf("seed %d, entry %d: %s runs after %s, which never succeeded", seed, i+1, j.ID, j.After)
					}
				}
			}
			for name, s := range m.schedules {
				if name == about {
					continue // the command itself may start or skip a run
				}
				was, is := before.Get(name), w.s.Schedules.Get(name)
				free := s.Overlap == task.OverlapAllow && !was.Paused && was.Waiting == nil
				if n := decided(is) - decided(was); n != len(owed[name]) || free && !slices.Equal(runs[name], owed[name]) {
					t.Fatalf("seed %d, entry %d: %s has decided %d runs and started %v after %v", seed, i+1, name, n, runs[name], owed[name])
				}
				if free {
					started += len(owed[name])
				} else {
					held += len(owed[name])
				}
			}
			if w.one(20) {
				twin = reread(t, twin)
				if err := w.s.Check(); err != nil || twin.Digest() != w.s.Digest() {
					t.Fatalf("seed %d, entry %d: %v; or the twins differ", seed, i+1, err)
				}
			}
		}
	}
	if t.Logf("%d runs started freely, %d under a rule", started, held); started < 50 || held < 50 {
		t.Error("too little happened")
	}
}
