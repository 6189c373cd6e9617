package fsm

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// outdatedRevision is a revision that no job of a random history has. A job keeps its own, because its digest is the beginning of its spec.
const outdatedRevision = "outdated"

// correct returns a spec with some random changes, of which a job can take most.
func (w *world) correct(old *Spec) []byte {
	var spec task.Spec
	if err := json.Unmarshal([]byte(old.JSON), &spec); err != nil {
		panic(err)
	}
	if !w.one(10) {
		spec.Schedule = nil
	}
	st := &spec.Stages[w.Intn(len(spec.Stages))]
	for range w.Intn(3) {
		pick(w,
			func() { st.Run += "x" },
			func() { st.Timeout = task.Millis(w.Intn(3)) * task.Minute },
			func() { st.StallTimeout = task.Millis(w.Intn(3)) * task.Minute },
			func() { st.Success.Percent, st.Success.Count = pick(w, 1, 50, 100), 0 },
			func() { st.Success.Percent, st.Success.Count = 0, 1+w.Intn(2) },
			func() { st.Retry.Attempts = 1 + w.Intn(3) },
			func() { st.Parallelism = w.Intn(3) },
			func() { st.Resources.MemoryMB = w.Intn(2) * 100 },
			func() { st.Lease = task.DefaultLease(pick[task.Millis](w, 2, 60) * task.Second) },
			func() { spec.Deadline = task.Millis(w.Intn(60)) * task.Second },
			func() { spec.Retain = task.Millis(w.Intn(3)) * task.Minute },
			pick(w, func() { st.Shards++ }, func() { st.Name += "x" }, func() { st.Results = nil }, func() { st.ShardKey = "other" }, func() { spec.Queue = "q3" }),
		)()
	}
	data, err := json.Marshal(spec)
	if err != nil {
		panic(err)
	}
	return data
}

// takes reports whether a job of the model can go on with a spec.
func (j *mJob) takes(spec *task.Spec) bool {
	same := *spec
	same.Schedule, same.Deadline, same.Retain, same.Stages = j.spec.Schedule, j.spec.Deadline, j.spec.Retain, slices.Clone(spec.Stages)
	for i := range same.Stages {
		st, old := &same.Stages[i], &j.spec.Stages[i]
		st.Timeout, st.StallTimeout = old.Timeout, old.StallTimeout
		running := j.stages[i].count((*mShard).leased)
		if st.Run, st.Retry = old.Run, old.Retry; running == 0 {
			st.Resources, st.Lease = old.Resources, old.Lease
		}
		if st.Parallelism == 0 || st.Parallelism >= running {
			st.Parallelism = old.Parallelism
		}
	}
	return spec.Schedule == nil && reflect.DeepEqual(&same, j.spec)
}

// updateTo returns the command that retries the job j1 with other stages.
func updateTo(stages ...task.StageSpec) *RetryJob {
	c := submit("j1", stages...)
	return &RetryJob{Job: "j1", By: "anna", Spec: c.Spec, Digest: c.Digest}
}

func TestUpdateRunsWhatFailedWithTheNewSpec(t *testing.T) {
	l, st := newLedger(t), stage("main", 2)
	st.Retry.Attempts = 1
	other := submit("j1", st)
	other.Job, other.RequestID = "j2", "other"
	l.ok(0, nodeAt("a", 1, Level), submit("j1", st), other)
	l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), 0), exit("j1", 0, 1, l.one("j1", 0, 1), 1))
	st.Run = "corrected"
	r, events := l.do(0, updateTo(st))
	if r[0].Err != nil || events[0].Kind != task.EventJobRetry || events[0].By != "anna" || !strings.Contains(events[0].Reason, "updated") {
		t.Fatalf("%v, %+v", r[0].Err, events)
	}
	for _, s := range []*State{l.s, reread(t, l.s)} {
		j := s.Jobs.Get("j1")
		if j.Spec.Stages[0].Run != "corrected" || j.Shard(0, 0).State != task.ShardSucceeded || j.Shard(0, 1).State != task.ShardPending {
			t.Errorf("script %q, shards %v", j.Spec.Stages[0].Run, j.Stages[0].Counts)
		}
		if s.Jobs.Get("j2").Spec.Stages[0].Run == "corrected" {
			t.Error("another job of the same spec was changed too")
		}
	}
}

func TestUpdateOfARunningJob(t *testing.T) {
	l, st := newLedger(t), stage("main", 3)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", st))
	fence := l.one("j1", 0, 0)
	bigger := st
	bigger.Resources.MemoryMB = 100
	if r, _ := l.do(0, updateTo(bigger)); r[0].Err == nil || !strings.Contains(r[0].Err.Detail, "resources") {
		t.Errorf("the resources of a running shard: %v", r[0].Err)
	}
	st.Run = "corrected"
	l.ok(0, updateTo(st))
	if l.s.Leases.Get(fence) == nil || l.s.Jobs.Get("j1").Spec.Stages[0].Run != "corrected" || len(l.s.specs.byJSON) != 1 {
		t.Errorf("lease %v, %d specs", l.s.Leases.Get(fence), len(l.s.specs.byJSON))
	}
}

func TestUpdateWaitsForTheLastMachine(t *testing.T) {
	l, st := newLedger(t), stage("main", 1)
	l.ok(0, node("a", 1), submit("j1", st))
	st.Run = "corrected"
	if r, _ := l.do(0, updateTo(st)); r[0].Err == nil || !strings.Contains(r[0].Err.Detail, "retry --update needs a newer lanjobs") {
		t.Errorf("%v", r[0].Err)
	}
}

func TestAnUpdateOfAnOutdatedRevisionIsRefused(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", stage("main", 1)))
	update := func(script, revision string) *task.Problem {
		st := stage("main", 1)
		st.Run = script
		c := updateTo(st)
		c.Digest = []byte(script)
		c.Replaces = revision
		results, _ := l.do(0, c)
		return results[0].Err
	}
	read := l.s.Jobs.Get("j1").Revision()
	if err := update("first", read); err != nil {
		t.Fatal(err)
	}
	if err := update("second", read); err == nil || !errors.Is(err, task.ErrStaleFence) {
		t.Fatalf("a second update of the same revision is answered %v, want stale_token", err)
	}
	if err := update("second", l.s.Jobs.Get("j1").Revision()); err != nil {
		t.Errorf("an update of the new revision is refused: %v", err)
	}
}
