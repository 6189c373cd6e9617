package fsm

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

func cancelShards(job string, first, last int) *CancelShards {
	return &CancelShards{Job: task.JobID(job), Stage: "main", Shards: []task.Range{{First: first, Last: last}}, By: "anna@pc (c1f3)"}
}

// cancelledTasks adds a job with a task that was cancelled while it waited, and two that were stopped. The files of one have arrived.
func (w laterWork) cancelledTasks() {
	st := stage("main", 4)
	st.Results = []string{"*"}
	w.must(submit("jstopped", st))
	first, second := *w.lease("jstopped", 0), *w.lease("jstopped", 1)
	w.must(cancelShards("jstopped", 0, 2))
	w.must(cancelledWithFiles(&first), cancelledWithFiles(&second))
	w.must(&KeepFiles{Ref: first.Ref, Fence: first.Fence, Files: []task.File{file("log", "1")}, Problem: "no room"})
	w.must(&CancelJob{Job: "jstopped"})
	w.must(submit("jreplaced", st), &CancelJob{Job: "jreplaced", Automatic: true})
}

// withTasks returns a ledger in which the first shard of the job "j1" is assigned, and the fence of that lease.
func withTasks(t *testing.T, st task.StageSpec) (*ledger, task.Fence) {
	l := newLedger(t)
	l.ok(0, newest("a"), submit("j1", st))
	return l, l.one("j1", 0, 0)
}

func TestACancelledTaskFailsHoweverItsAttemptEnds(t *testing.T) {
	reported := func(o task.Outcome) func(*ledger, task.Fence) {
		return func(l *ledger, fence task.Fence) { l.endAs(fence, o) }
	}
	for name, end := range map[string]func(*ledger, task.Fence){
		"the cancel":   reported(task.Outcome{End: task.EndCancelled, Signal: 15}),
		"a drain":      reported(task.Outcome{End: task.EndDrained}),
		"a failure":    reported(task.Outcome{End: task.EndExited, ExitCode: 1}),
		"exit code 75": reported(task.Outcome{End: task.EndExited, ExitCode: task.TempFail}),
		"a lack":       reported(task.Outcome{End: task.EndUnmet, Lacks: task.Need{Kind: task.NeedDisk}}),
		"a give-back":  func(l *ledger, fence task.Fence) { l.ok(0, &GiveBack{Node: "a", Fences: []task.Fence{fence}}) },
		"a restart":    func(l *ledger, _ task.Fence) { l.ok(0, nodeAt("a", 2, Level)) },
		"an expiry": func(l *ledger, fence task.Fence) {
			for l.s.Leases.Get(fence) != nil {
				l.ok(MaxElapsed, &Expire{Fences: []task.Fence{fence}})
			}
		},
	} {
		l, fence := withTasks(t, stage("main", 2))
		l.ok(0, cancelShards("j1", 0, 0))
		if l.s.Leases.Get(fence) == nil {
			t.Fatalf("%s: the lease has ended before the task", name)
		}
		end(l, fence)
		sh, st := l.shard("j1", 0, 0), &l.s.Jobs.Get("j1").Stages[0]
		if sh.State != task.ShardFailed || !sh.WasCancelled() || sh.Fails+sh.Losses > 0 || len(st.Failures) > 0 {
			t.Errorf("%s: %+v, failures %+v", name, sh, st.Failures)
		}
		if other := l.shard("j1", 0, 1); other.State != task.ShardPending {
			t.Errorf("%s: the other task is %s", name, other.State)
		}
	}
}

func TestSuccessDuringACancelIsKept(t *testing.T) {
	l, fence := withTasks(t, stage("main", 1))
	l.ok(0, cancelShards("j1", 0, 0))
	l.ok(0, exit("j1", 0, 0, fence, 0))
	l.ok(0, cancelShards("j1", 0, 0))
	if sh := l.shard("j1", 0, 0); sh.State != task.ShardSucceeded || sh.WasCancelled() {
		t.Errorf("%+v", sh)
	}
}

func TestOnlyARetryStartsACancelledTask(t *testing.T) {
	l, _ := withTasks(t, stage("main", 3))
	cancel := cancelShards("j1", 1, 2)
	cancel.RequestID = "first"
	if _, events := l.do(0, cancel); !hasReason(events, "cancelled by anna@pc") {
		t.Errorf("%+v", events)
	}
	if fences := l.ok(0, grant("j1", 0, 1))[0].Fences; fences[0] != 0 {
		t.Fatal("it starts")
	}
	l.ok(0, &RetryJob{Job: "j1", Stage: "main", Shards: []task.Range{{First: 1, Last: 1}}})
	l.ok(0, cancel) // a delayed duplicate
	l.endAs(l.one("j1", 0, 1), task.Outcome{End: task.EndDrained})
	if retried, other := l.shard("j1", 0, 1), l.shard("j1", 0, 2); retried.State != task.ShardPending || other.State != task.ShardFailed {
		t.Errorf("the retried task is %s, the other %s", retried.State, other.State)
	}
}

func TestARefusedCancelStopsNothing(t *testing.T) {
	l := newLedger(t)
	l.ok(0, newest("a"), submit("j1", stage("main", 2), stage("later", 1, "main")))
	old := l.one("j1", 0, 0)
	l.endAs(old, task.Outcome{End: task.EndDrained})
	l.one("j1", 0, 0)
	stale, unopened := cancelShards("j1", 0, 0), cancelShards("j1", 0, 0)
	stale.Fence = old
	unopened.Stage = "later"
	for c, want := range map[*CancelShards]error{
		stale: task.ErrConflict, unopened: task.ErrConflict, cancelShards("j1", 0, 2): task.ErrInvalid, {Job: "j1", Stage: "main"}: task.ErrInvalid,
	} {
		before := l.s.Jobs.Get("j1").Stages[0].Counts
		results, _ := l.do(0, c)
		if results[0].Err == nil || !errors.Is(results[0].Err, want) || l.shard("j1", 0, 0).WasCancelled() || l.s.Jobs.Get("j1").Stages[0].Counts != before {
			t.Errorf("%+v: %v", c, results[0].Err)
		}
	}
}

func TestCancelledTasksNeverSetOffFailFast(t *testing.T) {
	st := stage("main", 10)
	st.Retry.Attempts = 1
	st.Success = task.Success{Count: 9, FailFast: true}
	l, fence := withTasks(t, st)
	l.ok(0, cancelShards("j1", 8, 9))
	l.ok(0, exit("j1", 0, 0, fence, 1))
	if got := l.shard("j1", 0, 1).State; got != task.ShardPending {
		t.Fatalf("after a tolerated failure, the next task is %s", got)
	}
	l.ok(0, exit("j1", 0, 1, l.one("j1", 0, 1), 1))
	if got := l.shard("j1", 0, 2).State; got != task.ShardCancelled {
		t.Errorf("after two failures, the next task is %s", got)
	}
}

func TestACancelHitsOnlyTheCurrentItemOfABatch(t *testing.T) {
	l, fence := startBatch(t, batchStage(9, 9), 3)
	l.ok(0, cancelShards("j1", 0, 0))
	j := l.s.Jobs.Get("j1")
	if most, needed := j.BestOutcome(0); j.CancelledItems(0, 0) != 1 || most != 8 || needed != 9 {
		t.Errorf("%d items are hit; %d of %d can succeed", j.CancelledItems(0, 0), most, needed)
	}
	if item := l.ok(0, next(0, 0, fence, 4))[0].Item; l.s.Jobs.Get("j1").CurrentPosition(0, 0) != 3 {
		t.Errorf("the cancelled task has taken %s", item)
	}
	l.endAs(fence, task.Outcome{End: task.EndCancelled})
	if got, want := l.parts(0), "0-2 succeeded 0, 3-3 failed 0, 4-8 pending 0"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestCancelledTasksAloneDoNotMarkAJobAsFailing(t *testing.T) {
	for code, want := range map[int]int{0: 0, 1: 1} {
		st := stage("main", 2)
		st.Retry.Attempts = 1
		l, fence := withTasks(t, st)
		l.ok(0, cancelShards("j1", 1, 1))
		l.ok(0, exit("j1", 0, 0, fence, code))
		if state := l.s.Jobs.Get("j1").State; state != task.JobFailed || len(l.s.Alerts.Failing) != want {
			t.Errorf("exit %d: the job is %s; failing: %+v", code, state, l.s.Alerts.Failing)
		}
	}
}

func TestCancellingALauncherTaskCancelsItsChild(t *testing.T) {
	l := withLauncher(t)
	l.ok(0, &SetQueue{Name: task.DefaultQueue, Max: new(0), PerMachine: new(0)})
	p := l.launch("run")
	l.ok(0, childOf(p, "work"))
	c := cancelShards("run", 0, 0)
	c.Stage = l.s.Jobs.Get("run").Spec.Stages[0].Name
	l.ok(0, c)
	l.endAs(p.Fence, task.Outcome{End: task.EndCancelled})
	if child := l.s.Jobs.Get("work"); child.State != task.JobCancelled || child.CancelledBy != c.By {
		t.Errorf("the child is %s, by %q", child.State, child.CancelledBy)
	}
}

func TestRetryOfAStoppingTaskIsRefusedWithTheReason(t *testing.T) {
	l, _ := withTasks(t, stage("main", 3))
	l.ok(0, cancelShards("j1", 0, 0))
	results, _ := l.do(0, &RetryJob{Job: "j1", Stage: "main", Shards: []task.Range{{First: 0, Last: 0}}})
	if err := results[0].Err; err == nil || !strings.Contains(err.Detail, "j1/main/0 was cancelled, and is still stopping") {
		t.Errorf("the retry answers %v", err)
	}
}

func TestOnlyATaskWithoutAFailedAttemptWasOnlyStopped(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", stage("main", 4)))
	l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), task.DataError))
	l.ok(0, exit("j1", 0, 1, l.one("j1", 0, 1), 1)) // it waits for its next attempt
	alone, withJob := l.one("j1", 0, 2), l.one("j1", 0, 3)
	l.ok(0, cancelShards("j1", 2, 2))
	l.endAs(alone, task.Outcome{End: task.EndCancelled})
	l.ok(0, &CancelJob{Job: "j1"})
	l.endAs(withJob, task.Outcome{End: task.EndCancelled})
	for k, want := range []bool{false, false, true, true} {
		if got := l.s.Jobs.Get("j1").Shard(0, k).WasOnlyStopped(); got != want {
			t.Errorf("task %d: got %t, want %t", k, got, want)
		}
	}
}

func cancelledWithFiles(l *Lease) *Report {
	r := task.Report{Job: l.Ref.Job, Stage: l.Ref.Stage, Shard: l.Ref.Shard, Fence: l.Fence, Outcome: task.Outcome{End: task.EndCancelled}, FilesFollow: true}
	return &Report{Node: l.Node, Ended: []task.Report{r}}
}

func stageWithResults(shards int) task.StageSpec {
	st := stage("main", shards)
	st.Results = []string{"*"}
	return st
}

var firstShard = task.ShardRef{Job: "j1"}

func TestWhichCancelsKeepFiles(t *testing.T) {
	killTask := cancelShards("j1", 0, 0)
	killTask.Grace = task.NoGrace
	for name, c := range map[string]struct {
		level int
		stop  []Command
		want  bool
	}{
		"of the job":      {Level, []Command{&CancelJob{Job: "j1"}}, true},
		"of the task":     {Level, []Command{cancelShards("j1", 0, 0)}, true},
		"a deadline":      {Level, []Command{&ExpireJob{Job: "j1"}}, true},
		"none":            {Level, nil, false},
		"no grace":        {Level, []Command{&CancelJob{Job: "j1", Grace: task.NoGrace}}, false},
		"a hurried job":   {Level, []Command{&CancelJob{Job: "j1"}, &CancelJob{Job: "j1", Grace: task.NoGrace}}, false},
		"a hurried task":  {Level, []Command{cancelShards("j1", 0, 0), killTask}, false},
		"automatic":       {Level, []Command{&CancelJob{Job: "j1", Automatic: true}}, false},
		"an older member": {task.CancelledFiles.Level - 1, []Command{&CancelJob{Job: "j1"}}, false},
	} {
		l := newLedger(t)
		l.ok(0, nodeAt("a", 1, c.level), edited(submit("j1", stageWithResults(1)), func(s *task.Spec) { s.Deadline = task.Second }))
		fence := l.one("j1", 0, 0)
		l.ok(task.Second, c.stop...)
		report := cancelledWithFiles(l.s.Leases.Get(fence))
		report.Ended[0].FilesFollow = c.level == Level // the leader clears it otherwise
		l.ok(0, report)
		results, _ := l.do(0, &KeepFiles{Ref: firstShard, Fence: fence, Files: []task.File{file("model", "1")}})
		kept := l.shard("j1", 0, 0).FailedFiles()
		if (results[0].Err == nil) != c.want || (len(kept) == 1) != c.want {
			t.Errorf("%s: %v, kept %v", name, results[0].Err, kept)
		}
	}
}

func TestFailFastKeepsNoFiles(t *testing.T) {
	st := stageWithResults(2)
	st.Retry.Attempts = 1
	st.Success.FailFast = true
	l, fence := withTasks(t, st)
	l.ok(0, exit("j1", 0, 1, l.one("j1", 0, 1), 1))
	l.ok(0, cancelledWithFiles(l.s.Leases.Get(fence)))
	if l.s.WantsFiles(firstShard, fence) {
		t.Error("they are wanted")
	}
}

func TestFilesOfACancelledAttemptReplaceNoEarlierOnes(t *testing.T) {
	st := stageWithResults(1)
	st.Retry.Initial = 0
	l, fence := withTasks(t, st)
	l.ok(0, failedFiles(0, fence, file("log", "1"), file("same", "1"), file("out", "1"), file("dir/a", "1")), exit("j1", 0, 0, fence, 1))
	fence = l.one("j1", 0, 0)
	l.ok(0, &CancelJob{Job: "j1"})
	l.ok(0, cancelledWithFiles(l.s.Leases.Get(fence)))
	if state := l.s.Jobs.Get("j1").State; state != task.JobCancelled {
		t.Fatalf("the job waits for the files: %s", state)
	}
	files := []task.File{file("log", "2"), file("same", "1"), file("model", "2"), file("out/a", "2"), file("dir", "2")}
	l.ok(0, &KeepFiles{Ref: firstShard, Fence: fence, Files: files, Problem: "no room"})
	sh := l.shard("j1", 0, 0)
	got := task.Map(sh.FailedFiles(), func(f task.File) string { return f.Name + " " + string(f.Sum[:1]) })
	want := []string{"cancelled-attempt-2/dir 2", "cancelled-attempt-2/log 2", "cancelled-attempt-2/out/a 2", "dir/a 1", "log 1", "model 2", "out 1", "same 1"}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	if message := sh.History()[1].Outcome.Message; !strings.Contains(message, "no room") {
		t.Errorf("the attempt says %q", message)
	}
}

func TestNobodyWaitsForFilesThatCannotCome(t *testing.T) {
	for name, c := range map[string]struct {
		then  Command
		later task.Millis
		want  bool
	}{
		"it copies":        {&SetOnline{Node: "a", Online: true}, 0, true},
		"a retry":          {&RetryJob{Job: "j1"}, 0, true},
		"it takes long":    {&SetOnline{Node: "a", Online: true}, task.MaxKeepTime + 1, false},
		"it is away":       {&SetOnline{Node: "a"}, 0, false},
		"it has lost them": {nodeAt("a", 2, Level), 0, false},
		"a fresh start":    {&RetryJob{Job: "j1", FromStart: true}, 0, false},
	} {
		l, fence := withTasks(t, stageWithResults(1))
		l.ok(0, cancelShards("j1", 0, 0))
		l.ok(0, cancelledWithFiles(l.s.Leases.Get(fence)), c.then)
		if n := l.s.StoringNode(l.s.Jobs.Get("j1"), 0, 0, l.s.Clock.Add(c.later)); (n != nil) != c.want {
			t.Errorf("%s: waits for %+v", name, n)
		}
	}
}

func TestRestartedNodeResumesStoringCancelledFiles(t *testing.T) {
	l, fence := withTasks(t, stageWithResults(1))
	l.ok(0, &CancelJob{Job: "j1"})
	report := cancelledWithFiles(l.s.Leases.Get(fence))
	expect := func(when string, stores, isAway bool) {
		t.Helper()
		storing := l.s.StoringNode(l.s.Jobs.Get("j1"), 0, 0, l.s.Clock)
		away := l.s.OfflineNodeWithFiles(l.shard("j1", 0, 0))
		if (storing != nil) != stores || (away != nil) != isAway {
			t.Errorf("%s: stores %t, is away %t", when, storing != nil, away != nil)
		}
	}
	l.ok(0, report, &SetOnline{Node: "a"})
	expect("it is off", false, true)

	start := nodeAt("a", 2, Level)
	start.Held = []task.Fence{fence}
	l.ok(task.MaxKeepTime+1, start)
	expect("it has started", true, false)
	l.ok(0, report)
	expect("it has repeated the report", true, false)

	report.Ended[0].FilesFollow = false
	l.ok(0, report)
	expect("it has found no files", false, false)
}

func TestOnlyAShorterGraceChangesACancel(t *testing.T) {
	const own = 20 * task.Second
	for name, c := range map[string]struct {
		level               int
		first, second, want task.Millis
	}{
		"shorter than the job's": {Level, 0, 1, 1},
		"shorter than the first": {Level, task.Hour, task.Minute, task.Minute},
		"longer than the job's":  {Level, 0, own + 1, 0},
		"longer than the first":  {Level, task.Second, 2 * task.Second, task.Second},
		"a plain second cancel":  {Level, task.Hour, 0, task.Hour},
		"with an older member":   {shorteningGrace.Level - 1, 0, 1, 0},
	} {
		l := newLedger(t)
		st := stage("main", 1)
		st.Lease.StopGrace = own
		l.ok(0, nodeAt("a", 1, c.level), submit("j", st))
		l.one("j", 0, 0)
		l.ok(0, &CancelJob{Job: "j", Grace: c.first})
		results, _ := l.do(0, &CancelJob{Job: "j", Grace: c.second})
		if got := l.s.Jobs.Get("j").CancelGrace; got != c.want || results[0].Existed != (c.want == c.first) {
			t.Errorf("%s: the grace is %d, want %d; result %+v", name, got, c.want, results[0])
		}
	}
}

func TestAShorterGraceReachesTheChildOfALauncher(t *testing.T) {
	l := withLauncher(t)
	l.ok(0, &SetQueue{Name: task.DefaultQueue, Max: new(0), PerMachine: new(0)})
	p := l.launch("run")
	l.ok(0, childOf(p, "work"))
	l.one("work", 0, 0)
	l.ok(0, &CancelJob{Job: p.Job})
	l.ok(0, &CancelJob{Job: p.Job, Grace: 1})
	if got := l.s.Jobs.Get("work").CancelGrace; got != 1 {
		t.Errorf("the child's grace is %d", got)
	}
}

// hurried adds a job that was cancelled twice, the second time with a shorter grace period.
func (w laterWork) hurried() {
	w.must(submit("jhurried", stage("main", 1)))
	lease := w.lease("jhurried", 0)
	w.must(&CancelJob{Job: "jhurried"})
	w.must(&CancelJob{Job: "jhurried", Grace: 1})
	w.end(lease, task.Outcome{End: task.EndCancelled})
}

// hurry applies a further cancel of a job whose tasks are still stopping.
func (j *mJob) hurry(grace task.Millis) {
	for _, st := range j.spec.Stages {
		current := j.grace
		if current == 0 {
			current = st.Lease.StopGrace
		}
		if j.orderly && grace > 0 && grace < current {
			j.grace = grace
		}
	}
}
