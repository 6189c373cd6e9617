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

// nightly is a schedule whose runs are on all of the machines a, b and laptop.
func nightly(t *testing.T, overlap task.Overlap, change func(*task.StageSpec), later ...task.StageSpec) *ledger {
	l := newLedger(t)
	st := everywhere()
	if change != nil {
		change(&st)
	}
	l.ok(0, node("a", 1), node("b", 1), node("laptop", 1), scheduled("s", overlap, append([]task.StageSpec{st}, later...)...))
	return l
}

// at grants a shard of the first stage to its machine.
func (l *ledger) at(job, node string, shard int) task.Fence {
	l.t.Helper()
	return l.ok(0, &Grant{Node: task.NodeID(node), Incarnation: 1, Job: task.JobID(job), Shards: []int{shard}})[0].Fences[0]
}

// others lets the machines a and b finish their shards of a run.
func (l *ledger) others(job string, codes ...int) {
	l.t.Helper()
	for i, id := range []string{"a", "b"} {
		r := exit(job, 0, i, l.at(job, id, i), codes[i])
		r.Node = task.NodeID(id)
		l.ok(0, r)
	}
}

func TestAbsentMachineDoesNotBlockASchedule(t *testing.T) {
	for name, away := range map[string]Command{
		"offline": &SetOnline{Node: "laptop"},
		"drained": &SetNode{Node: "laptop", Action: NodeDrain},
	} {
		for _, overlap := range []task.Overlap{task.OverlapSkip, task.OverlapQueue, task.OverlapReplace, task.OverlapAllow} {
			l := nightly(t, overlap, nil)
			l.ok(0, away, due("s", 100))
			for _, run := range []string{"s-100", "s-200"} {
				l.others(run, 0, 0)
				if l.s.Jobs.Get(task.JobID(run)).State.Final() {
					t.Fatalf("%s, %s: %s does not wait for the laptop", name, overlap, run)
				}
				if run == "s-100" {
					l.ok(0, due("s", 200))
				}
				l.s = reread(t, l.s)
			}
			old, now := l.s.Jobs.Get("s-100"), l.s.Jobs.Get("s-200")
			if old.State != task.JobPartial || !strings.Contains(old.Stages[0].Reason, "2 of 3") || !strings.Contains(old.Stages[0].Reason, "laptop") {
				t.Errorf("%s, %s: the first run is %s: %q", name, overlap, old.State, old.Stages[0].Reason)
			}
			if now.Stages[0].Len() != 3 || now.PinnedTo(0, 2) != "laptop" || now.Stages[0].Counts[task.ShardPending] != 1 {
				t.Errorf("%s, %s: the second run has no shard for the laptop", name, overlap)
			}
			if sc := l.s.Schedules.Get("s"); sc.Skipped != 0 {
				t.Errorf("%s, %s: %d skipped", name, overlap, sc.Skipped)
			}
		}
	}
}

func TestRunWithoutItsAbsentMachine(t *testing.T) {
	half := func(st *task.StageSpec) { st.Success = task.Success{Percent: 50} }
	once := func(st *task.StageSpec) { st.Retry.Attempts = 1 }
	for name, c := range map[string]struct {
		change func(*task.StageSpec)
		codes  []int
		want   task.JobState
	}{
		"the others succeeded":     {once, []int{0, 0}, task.JobPartial},
		"one failed":               {once, []int{0, 1}, task.JobFailed},
		"one failed, half will do": {func(st *task.StageSpec) { once(st); half(st) }, []int{0, 1}, task.JobPartial},
		"nobody was there to do it": {func(st *task.StageSpec) {
			st.Require = []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{"laptop"}}}
		}, nil, task.JobCancelled},
	} {
		l := nightly(t, task.OverlapSkip, c.change)
		l.ok(0, &SetOnline{Node: "laptop"}, due("s", 100))
		if c.codes != nil {
			l.others("s-100", c.codes...)
		}
		l.ok(0, due("s", 200))
		if j := l.s.Jobs.Get("s-100"); j.State != c.want || l.s.Jobs.Get("s-200") == nil {
			t.Errorf("%s: %s, %s", name, j.State, j.Stages[0].Reason)
		}
	}
}

// A run ends early only if all its remaining shards wait for absent machines.
func TestActiveRunIsNotEndedForAbsentMachines(t *testing.T) {
	one := func(st *task.StageSpec) { st.Parallelism = 1 }
	for name, then := range map[string]func(*ledger){
		"a machine has not begun": func(l *ledger) { l.ok(0, &SetOnline{Node: "laptop"}) },
		"a machine that restarts has its lease": func(l *ledger) {
			l.others("s-100", 0, 0)
			l.at("s-100", "laptop", 2)
			l.ok(0, &SetOnline{Node: "laptop"})
		},
		"a person has paused it": func(l *ledger) {
			l.others("s-100", 0, 0)
			l.ok(0, &SetOnline{Node: "laptop"}, &SetJob{Job: "s-100", Action: JobPause})
		},
	} {
		l := nightly(t, task.OverlapSkip, one)
		l.ok(0, due("s", 100))
		then(l)
		l.ok(0, due("s", 200))
		if sc := l.s.Schedules.Get("s"); l.s.Jobs.Get("s-100").State.Final() || sc.Skipped != 1 || !l.s.HasActiveRun("s") {
			t.Errorf("%s: %s, %+v", name, l.s.Jobs.Get("s-100").State, sc)
		}
	}
}

// Later stages run as after a success, and the next run waits for them.
func TestLaterStagesRunWithoutTheAbsentMachine(t *testing.T) {
	report := stage("report", 1)
	report.Needs = []string{"main"}
	l := nightly(t, task.OverlapSkip, nil, report)
	l.ok(0, &SetOnline{Node: "laptop"}, due("s", 100))
	l.others("s-100", 0, 0)
	l.ok(0, due("s", 200))
	if j := l.s.Jobs.Get("s-100"); j.Stages[1].State != task.StageOpen || l.s.Jobs.Get("s-200") != nil {
		t.Fatalf("the report is %s", j.Stages[1].State)
	}
	l.ok(0, due("s", 300)) // this run is skipped, because only one run may be queued
	tok := l.ok(0, &Grant{Node: "a", Incarnation: 1, Job: "s-100", Stage: 1, Shards: []int{0}})[0].Fences[0]
	l.ok(0, exit("s-100", 1, 0, tok, 0))
	if l.s.Jobs.Get("s-100").State != task.JobPartial || l.s.Jobs.Get("s-200") == nil || l.s.Jobs.Get("s-300") != nil {
		t.Errorf("the first run is %s, %+v", l.s.Jobs.Get("s-100").State, l.s.Schedules.Get("s"))
	}
}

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

func TestFollowerCycleIsRefusedAndNamed(t *testing.T) {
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

func broadcastStage(name string, needs ...string) task.StageSpec {
	st := stage(name, 0, needs...)
	st.Broadcast = true
	return st
}

func requiring(label, value string) []task.Requirement {
	return []task.Requirement{{Label: label, Op: task.OpEqual, Values: []string{value}}}
}

func onlyOn(machine string, st task.StageSpec) task.StageSpec {
	st.Require = requiring("host", machine)
	return st
}

// awayRun is the first run of a schedule on the machines a, b and c, of which c is drained. The reference model checks each step.
type awayRun struct {
	laterWork
}

const awayJob = "s-100"

func newAwayRun(t *testing.T, level int, stages ...task.StageSpec) awayRun {
	m := newMachine(t, seeded(1))
	m.upgraded = level == Level
	r := awayRun{laterWork{t, m.s, func(cs ...Command) []Result { return m.step(&Entry{Wall: 1, Commands: cs}) }}}
	for _, name := range []string{"a", "b", "c"} {
		register := nodeAt(name, 1, level)
		register.Info.Labels = []task.KV{{Name: "host", Value: name}}
		r.must(register)
	}
	r.must(&SetNode{Node: "c", Action: NodeDrain})
	r.must(scheduled("s", task.OverlapAllow, stages...))
	r.fire(100)
	return r
}

func (r awayRun) job() *Job { return r.s.Jobs.Get(awayJob) }

func (r awayRun) fire(at int64) {
	run := due("s", at)
	run.RequestID = task.RequestID(run.Job)
	r.must(run)
}

func (r awayRun) finish(stage int, shards ...int) {
	for _, k := range shards {
		r.exit(r.leaseIn(awayJob, stage, k), 0)
	}
}

// dropAbsent lets a and b do the first stage, and then makes the next run due.
func (r awayRun) dropAbsent() {
	r.finish(0, 0, 1)
	r.fire(200)
}

func (r awayRun) wantMachines(stage int, want string) {
	r.t.Helper()
	if got := fmt.Sprint(r.job().Stages[stage].Pins); got != want {
		r.t.Fatalf("stage %d runs on %s, want %s", stage, got, want)
	}
}

func TestDroppedMachineIsExcludedFromDependentStages(t *testing.T) {
	r := newAwayRun(t, Level, broadcastStage("save"), broadcastStage("prune", "save"), stage("verify", 1, "prune"), broadcastStage("clear", "verify"))
	r.dropAbsent()
	r.wantMachines(1, "[a b]")
	r.must(&SetNode{Node: "c", Action: NodeResume})
	r.finish(1, 0, 1)
	r.finish(2, 0)
	r.wantMachines(3, "[a b]")
	r.finish(3, 0, 1)
	if r.job().State != task.JobPartial {
		t.Errorf("the run is %s", r.job().State)
	}
}

func TestDroppedMachineGetsLaterStagesBelowLevel12(t *testing.T) {
	r := newAwayRun(t, 11, broadcastStage("save"), broadcastStage("clear", "save"))
	r.dropAbsent()
	r.wantMachines(1, "[a b c]")
}

func TestDroppedMachineGetsTheCleanupButNothingBehindIt(t *testing.T) {
	start := broadcastStage("start", "save")
	start.When = task.WhenAlways
	r := newAwayRun(t, Level, broadcastStage("save"), start, broadcastStage("clear", "start"))
	r.dropAbsent()
	r.wantMachines(1, "[a b c]")
	r.must(&SetNode{Node: "c", Action: NodeResume})
	r.finish(1, 0, 1, 2)
	r.wantMachines(2, "[a b]")
}

func TestDroppedMachineReturnsOnlyWithARetryOfItsOwnShard(t *testing.T) {
	save := broadcastStage("save")
	save.Success.Count = 1
	save.Retry.Attempts = 1
	r := newAwayRun(t, Level, save, broadcastStage("clear", "save"))
	r.finish(0, 0)
	r.exit(r.leaseIn(awayJob, 0, 1), 1)
	r.fire(200)
	r.wantMachines(1, "[a b]") // the failure of b is tolerated
	r.finish(1, 0, 1)
	r.must(&SetNode{Node: "c", Action: NodeResume})

	r.must(&RetryJob{RequestID: "b", Job: awayJob, Stage: "save", Shards: []task.Range{{First: 1, Last: 1}}})
	r.finish(0, 1)
	r.wantMachines(1, "[a b]")
	r.finish(1, 0, 1)

	r.must(&RetryJob{RequestID: "c", Job: awayJob})
	r.finish(0, 2)
	r.wantMachines(1, "[a b c]")
}

func TestDroppedMachineGetsWhatDoesNotNeedTheStage(t *testing.T) {
	r := newAwayRun(t, Level, broadcastStage("save"), onlyOn("a", broadcastStage("build")), broadcastStage("install", "build"))
	r.finish(1, 0)
	r.finish(2, 0, 1)
	r.dropAbsent()
	r.must(&RetryJob{RequestID: "again", Job: awayJob, Stage: "build", All: true})
	r.finish(1, 0)
	r.wantMachines(2, "[a b c]")
}

func TestDroppedMachineHidesNoFailure(t *testing.T) {
	upload := stage("upload", 1, "save")
	upload.Retry.Attempts = 1
	r := newAwayRun(t, Level, broadcastStage("save"), onlyOn("c", broadcastStage("clear", "save")), upload)
	r.dropAbsent()
	r.exit(r.leaseIn(awayJob, 2, 0), 3)
	if j := r.job(); j.State != task.JobFailed || j.CancelReason != "" {
		t.Fatalf("the run is %s: %s", j.State, j.CancelReason)
	}
}

func TestDroppedMachineAloneCancelsTheRunAfterItsOtherWork(t *testing.T) {
	tell := stage("tell", 1, "clear")
	tell.When = task.WhenAlways
	r := newAwayRun(t, Level, broadcastStage("save"), onlyOn("c", broadcastStage("clear", "save")), stage("upload", 1, "save"), stage("next", 1, "clear"), tell)
	r.dropAbsent()
	r.finish(2, 0)
	r.finish(4, 0)
	if j := r.job(); j.State != task.JobCancelled || j.CancelReason != cancelAllAway([]string{"c"}) {
		t.Fatalf("the run is %s: %s", j.State, j.CancelReason)
	}
	r.must(&RetryJob{RequestID: "clear", Job: awayJob, Stage: "clear"})
	r.wantMachines(1, "[]")
}

// absent adds a run whose first broadcast drops a machine. One later broadcast has other machines, and one has none.
func (w laterWork) absent() {
	for _, name := range []string{"desk", "laptop"} {
		register := nodeAt(name, 1, Level)
		register.Info.Labels = []task.KV{{Name: "archive", Value: "yes"}, {Name: "host", Value: name}}
		w.must(&AdmitNode{Node: task.NodeID(name), Name: name}, register)
	}
	save, prune := broadcastStage("save"), broadcastStage("prune", "save")
	save.Require = requiring("archive", "yes")
	prune.Require = save.Require
	first := due("archive", w.s.Wall+1)
	w.must(&SetNode{Node: "laptop", Action: NodeDrain})
	w.must(scheduled("archive", task.OverlapSkip, save, prune, onlyOn("laptop", broadcastStage("clear", "save"))), first)
	w.exit(w.lease(string(first.Job), 0), 0)
	w.must(due("archive", w.s.Wall+2))
	if pins := w.s.Jobs.Get(first.Job).Stages[1].Pins; !slices.Equal(pins, []task.NodeID{"desk"}) {
		w.t.Fatalf("prune runs on %s", pins)
	}
}

// withValue returns the command for a manual run of a schedule whose parameter has another value.
func (l *ledger) withValue(name string, job task.JobID, change func(*task.Spec)) *FireSchedule {
	spec := l.s.Schedules.Get(name).Spec.Spec
	spec.Params = []task.Param{{Name: "keep", Type: task.ParamText, Value: "7", Given: true}}
	change(&spec)
	data, _ := json.Marshal(spec)
	return &FireSchedule{Name: name, Job: job, Manual: true, RequestID: task.RequestID(job), Spec: data, Digest: []byte(job)}
}

func TestARunWithOtherValuesLeavesItsScheduleAlone(t *testing.T) {
	l, a, same := newLedger(t), node("a", 1), func(*task.Spec) {}
	a.Info.Level = task.Parameters.Level
	l.ok(0, a, scheduled("s", task.OverlapQueue, stage("main", 1)))
	planned := l.withValue("s", "j0", same)
	planned.Manual, planned.Due = false, 100
	l.refused("invalid", planned, l.withValue("s", "j0", func(s *task.Spec) { s.Name = "other" }), l.withValue("s", "j0", func(s *task.Spec) { s.Queue = "other" }))

	l.ok(0, l.withValue("s", "j1", same))
	if j := l.s.Jobs.Get("j1"); j.Schedule != "s" || len(j.Spec.Params) != 1 || len(l.s.Schedules.Get("s").Spec.Params) != 0 || l.s.NeededLevel() != task.Parameters.Level {
		t.Fatalf("%+v at level %d", j.Spec.Spec, l.s.NeededLevel())
	}
	if r := l.ok(0, l.withValue("s", "j1", same))[0]; !r.Existed || r.Job != "j1" {
		t.Errorf("a repeated request: %+v", r)
	}
	l.refused("conflict", l.withValue("s", "j2", same)) // it would lose its values while it waits

	l.ok(0, due("s", 100))
	l.run("j1")
	if next := l.s.Jobs.Get("s-100"); next == nil || len(next.Spec.Params) != 0 {
		t.Errorf("the next run: %+v", next)
	}
}

func TestARunWithOtherValuesNeedsItsLevel(t *testing.T) {
	l, old := newLedger(t), node("a", 1)
	old.Info.Level = task.Parameters.Level - 1
	l.ok(0, old, scheduled("s", task.OverlapAllow, stage("main", 1)))
	l.refused("conflict", l.withValue("s", "j1", func(s *task.Spec) { s.Params = nil }))
}
