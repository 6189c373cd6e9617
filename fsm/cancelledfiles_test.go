package fsm

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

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

func TestAMachineThatStartsAgainGoesOnStoring(t *testing.T) {
	l, fence := withTasks(t, stageWithResults(1))
	l.ok(0, &CancelJob{Job: "j1"})
	report := cancelledWithFiles(l.s.Leases.Get(fence))
	expect := func(when string, stores, isAway bool) {
		t.Helper()
		storing := l.s.StoringNode(l.s.Jobs.Get("j1"), 0, 0, l.s.Clock)
		away := l.s.AwayWithFiles(l.shard("j1", 0, 0))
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
