package fsm

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// ended adds finished jobs of one name.
func (l *ledger) ended(name string, n int) {
	data, _ := json.Marshal(task.Spec{Name: name, Retain: 30 * task.Day, Stages: []task.StageSpec{stage("main", 1)}})
	b := &Entry{}
	for range n {
		id := task.JobID("j" + itoa(l.s.Jobs.NextSeq()+len(b.Commands)/2))
		b.Commands = append(b.Commands, &SubmitJob{Job: id, Spec: data}, &CancelJob{Job: id})
	}
	l.s.ApplyEntry(l.s.Index+1, b)
}

func TestNameWithTheMostFinishedJobsIsEvictedFirst(t *testing.T) {
	tier.Slow(t)
	for _, c := range []struct {
		name            string
		fresh           bool // the frequent jobs are too new to be deleted
		nightly, minute int
	}{
		{"all are old enough", false, 30, task.MaxFinishedJobs - 30},
		{"a burst", true, 30, task.MaxFinishedJobs + 500},
	} {
		l := newLedger(t)
		l.ok(0, nodeAt("a", 1, Level))
		l.ended("nightly", 30)
		l.idle(task.Hour)
		if l.ended("minute", task.MaxFinishedJobs+500); !c.fresh {
			l.idle(task.Hour)
		}
		for collect := l.s.NextCollectJobs(l.s.Uptime, 200); len(collect.Jobs) > 0; collect = l.s.NextCollectJobs(l.s.Uptime, 200) {
			before := len(l.s.Jobs.at)
			if l.ok(0, collect); len(l.s.Jobs.at) != before-len(collect.Jobs) {
				t.Fatalf("%s: Apply keeps jobs that the leader chose", c.name)
			}
		}
		left := map[string]int{}
		for j := range l.s.Jobs.Each {
			left[j.Spec.Name]++
		}
		if left["nightly"] != c.nightly || left["minute"] != c.minute {
			t.Errorf("%s: %v are left", c.name, left)
		}
	}
}

func (l *ledger) wantKept(id task.JobID, after task.Millis, want task.KeepReason) {
	l.t.Helper()
	if got := l.s.WhyKeep(l.s.Jobs.Get(id), l.s.Uptime+after); got != want {
		l.t.Errorf("%s stays for %q, want %q", id, got, want)
	}
}

func TestOldJobStaysUntilItsResultsAreFetched(t *testing.T) {
	l, st := newLedger(t), stage("main", 1)
	st.Results = []string{"*"}
	l.ok(0, nodeAt("a", 1, Level), submit("j1", st))
	l.wantKept("j1", task.Day, task.KeepUnfinished)
	l.leave(0, 0, file("b", "1"))
	l.wantKept("j1", task.Day, task.KeepUnfetched)
	l.ok(0, &Deliver{Job: "j1", To: "a:/out", Results: []task.ResultRef{{Stage: "main", Name: "b", Sum: file("b", "1").Sum}}})
	l.wantKept("j1", task.Day, "")
}

func TestOldJobStaysWhileItsKeysCount(t *testing.T) {
	l, st := newLedger(t), stage("main", 1)
	st.ShardKey = "bill"
	byShard := edited(submit("shard", st), func(s *task.Spec) { s.KeyWindow = task.Day })
	byJob := edited(submit("job", stage("main", 1)), func(s *task.Spec) { s.IdempotencyKey, s.KeyWindow = "once", task.Day })
	l.ok(0, nodeAt("a", 1, Level), byShard, byJob)
	for _, id := range []task.JobID{"shard", "job"} {
		l.run(id)
		l.wantKept(id, task.Hour, task.KeepKey)
		l.wantKept(id, task.Day, "")
	}
}

func TestLatestRunStaysWithItsWork(t *testing.T) {
	l := withLauncher(t)
	p := l.launch("run")
	l.ok(0, childOf(p, "work"))
	l.run("work")
	l.wantKept("work", task.Day, task.KeepUnfinished)
	l.ok(0, exit("run", 0, 0, p.Fence, 0))
	l.wantKept("run", task.Day, task.KeepLatestRun)
	l.wantKept("work", task.Day, task.KeepLatestRun)
	l.launch("next")
	l.wantKept("run", task.Day, "")
	l.wantKept("work", task.Day, "")
}

func TestOnlyAFinishedJobIsRemoved(t *testing.T) {
	l, remove := newLedger(t), &RemoveJob{Job: "j1", By: "anna", RequestID: "rm"}
	l.ok(0, nodeAt("a", 1, Level), submit("j1", stage("main", 1)))
	l.refused("conflict", remove)
	l.run("j1")
	if _, events := l.do(0, remove); len(events) != 1 || events[0].Kind != task.EventJobRemove || events[0].By != "anna" {
		t.Errorf("%+v", events)
	}
	l.s = reread(t, l.s)
	l.ok(task.Minute, remove, submit("j1", stage("main", 1))) // both are repeated requests
	l.wantJobs("")
	l.refused("not_found", &RemoveJob{Job: "j1", RequestID: "another"})
	l.refused("conflict", nodeAt("old", 1, 5))
}

func TestAnOldMemberKeepsJobsFromBeingRemoved(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, 5), submit("j1", stage("main", 1)), &CancelJob{Job: "j1"})
	l.refused("conflict", &RemoveJob{Job: "j1"})
}

func TestShardKeysOutliveARemovedJob(t *testing.T) {
	l, st := newLedger(t), stage("main", 1)
	st.ShardKey = "bill"
	l.ok(0, nodeAt("a", 1, Level), submit("j1", st))
	l.run("j1")
	if l.ok(0, &RemoveJob{Job: "j1"}, submit("j2", st)); l.shard("j2", 0, 0).Skipped() != "j1" {
		t.Error("the work is done twice")
	}
}

func TestRemovedFilesAreThoseOfNoOtherJob(t *testing.T) {
	l, other := filmJob(t), stage("main", 1)
	other.Files = []task.File{file("same film", "0")}
	l.leave(0, 0, file("b", "1"))
	l.ok(0, submit("j2", other))
	l.run("j2")
	first, second := l.shard("j1", 0, 0).Fence, l.shard("j2", 0, 0).Fence
	want := func(since uint64, digits string, forgotten ...task.Fence) {
		t.Helper()
		s, got := reread(t, l.s), ""
		for _, f := range s.RemovedFiles(since) {
			got += string(f.Sum[:1])
		}
		if fences := s.ForgottenFences([]task.Fence{first, second, second + 1}); got != digits || fmt.Sprint(fences) != fmt.Sprint(forgotten) {
			t.Errorf("since %d: files %q and attempts %v, want %q and %v", since, got, fences, digits, forgotten)
		}
	}
	l.ok(0, &CancelJob{Job: "j1"}, &RemoveJob{Job: "j1"})
	want(0, "1", first)
	l.ok(0, &RemoveJob{Job: "j2"})
	want(1, "0", first, second)
	want(0, "10", first, second)
	want(2, "", first, second)
}

// removal removes a job with a file.
func (w laterWork) removal() {
	st := stage("main", 1)
	st.Files = []task.File{file("film", "0")}
	w.must(submit("jremoved", st), &CancelJob{Job: "jremoved"}, &RemoveJob{Job: "jremoved", By: "anna", RequestID: "rm"})
}

func TestOrphansAreFilesOfNoStoredJob(t *testing.T) {
	l := filmJob(t)
	l.leave(0, 0, file("b", "1"))
	input, result, stranger := file("", "0").Sum, file("", "1").Sum, file("", "9").Sum
	all := []task.Sum{input, result, stranger}
	l.ok(0, &CancelJob{Job: "j1"}, &SetJob{Job: "j1", Action: JobFetched})
	if got := l.s.Orphans(all); !slices.Equal(got, all[2:]) {
		t.Errorf("a finished job may be retried or fetched again, but the orphans are %v", got)
	}
	before := l.s.Jobs.Deleted()
	l.ok(0, &RemoveJob{Job: "j1"})
	if got := l.s.Orphans(all); !slices.Equal(got, all) || l.s.Jobs.Deleted() == before {
		t.Errorf("the job is gone, but the orphans are %v", got)
	}
}

func TestShardThatARetryKeepsIsNotForgotten(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", stage("main", 1)))
	l.run("j1")
	fence := l.shard("j1", 0, 0).Fence
	l.s.edit(l.s.Jobs.Get("j1").Seq).stage(0).setAside([]string{"item"})
	if got := l.s.ForgottenFences([]task.Fence{fence}); len(got) > 0 {
		t.Error("the shard would come back without its output")
	}
}
