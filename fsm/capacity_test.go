package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// testBound has room for three jobs of wideJob, and not for four.
const testBound = 6 << 20

func wideJob(id string, change ...func(*task.StageSpec)) *SubmitJob {
	st := stage("main", 25_000)
	for _, f := range change {
		f(&st)
	}
	return submit(id, st)
}

// bounded applies a command in an entry with a bound, and checks the invariants. A refusal must change nothing.
func (l *ledger) bounded(bound int64, c Command) Result {
	l.t.Helper()
	l.do(task.Second)
	before := l.s.Digest()
	results, _, err := l.s.Apply(l.i, (&Entry{Wall: l.s.Wall, Bound: bound, Commands: []Command{c}}).Encode())
	if err != nil || l.s.Check() != nil || results[0].Err != nil && l.s.Digest() != before {
		l.t.Fatalf("%T: %v, %v, %v", c, err, l.s.Check(), results)
	}
	return results[0]
}

func (l *ledger) wantJobs(want string) {
	l.t.Helper()
	var ids []string
	for j := range reread(l.t, l.s).Jobs.Each {
		ids = append(ids, string(j.ID))
	}
	if got := strings.Join(ids, " "); got != want {
		l.t.Fatalf("the ledger has %q, want %q", got, want)
	}
}

func TestOldFinishedJobsAreEvictedOrTheSubmitIsRefused(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), wideJob("j1"), wideJob("j2"), wideJob("j3"))
	if p := l.bounded(testBound, wideJob("j4")).Err; p == nil || p.Code != "too_large" || !strings.Contains(p.Hint, "lanjobs cancel j1") {
		t.Fatalf("%+v", p)
	}
	l.ok(task.Second, &CancelJob{Job: "j3"})
	l.ok(task.Second, &CancelJob{Job: "j1"})
	if l.bounded(testBound, submit("huge", stage("main", 75_000))).Err == nil {
		t.Fatal("a job is accepted that does not fit even without the finished ones")
	}
	if r := l.bounded(testBound, wideJob("j4")); r.Err != nil || fmt.Sprint(r.Deleted) != "[j3]" {
		t.Fatalf("%+v", r)
	}
	if r := l.bounded(testBound, wideJob("j3")); r.Job != "j3" || !r.Existed {
		t.Errorf("the repeated submit of a deleted job: %+v", r)
	}
	l.wantJobs("j1 j2 j4")
}

func TestNoMoreJobsAreEvictedThanNeeded(t *testing.T) {
	for _, c := range []struct {
		level, shards int
		deleted       string
	}{
		{Level, 20_000, "[j1]"},
		{Level, 48_000, "[j3]"},
		{Level, 60_000, "[j1 j3]"},
		{Level, 80_000, "[j1 j2 j3]"},
		{6, 48_000, "[j1 j2 j3]"},
	} {
		l := newLedger(t)
		l.ok(0, nodeAt("b", 1, c.level), newest("a"))
		for i, shards := range []int{15_000, 15_000, 45_000} {
			id := fmt.Sprint("j", i+1)
			l.ok(task.Second, submit(id, stage("main", shards)), &CancelJob{Job: task.JobID(id)})
		}
		if r := l.bounded(testBound, submit("j4", stage("main", c.shards))); fmt.Sprint(r.Deleted) != c.deleted || l.s.Size() > limitForNewJobs(testBound) {
			t.Errorf("%+v: %+v, and the ledger has %d bytes", c, r, l.s.Size())
		}
	}
}

func TestJobsThatShareASpecAreEvictedTogether(t *testing.T) {
	l, first, second := newLedger(t), submit("j2", batchStage(70_000, 5000)), submit("j3", stage("main", 1))
	second.Spec, second.Digest = first.Spec, first.Digest
	l.ok(0, newest("a"), submit("j1", stage("main", 15_000)), first, second)
	l.ok(0, &CancelJob{Job: "j1"}, &CancelJob{Job: "j2"}, &CancelJob{Job: "j3"})
	l.bounded(l.s.Size(), submit("j4", stage("main", 20_000)))
	l.wantJobs("j1 j4")
}

func TestUnfetchedResultsAreNeverEvicted(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), wideJob("j1", func(st *task.StageSpec) { st.Results = []string{"*"} }), wideJob("j2"), wideJob("j3"))
	l.leave(0, 0, file("a", "1"))
	l.ok(0, &CancelJob{Job: "j1"})
	if p := l.bounded(testBound, wideJob("j4")).Err; p == nil || !strings.Contains(p.Hint, "lanjobs get j1") {
		t.Fatalf("%+v", p)
	}
	l.needs("1")
	l.ok(0, &SetJob{Job: "j1", Action: JobFetched})
	l.bounded(testBound, wideJob("j4"))
	l.wantJobs("j2 j3 j4")
}

// Only what grows deletes jobs, so that an upgrade deletes none.
func TestALedgerBeyondTheBoundStaysWholeUntilItGrows(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), wideJob("j1"), wideJob("j2"), wideJob("j3"), wideJob("j4"), wideJob("j5"), &CancelJob{Job: "j1"}, &CancelJob{Job: "j2"})
	l.bounded(testBound, nodeAt("a", 2, Level))
	l.bounded(testBound, &CancelJob{Job: "j3"})
	l.wantJobs("j1 j2 j3 j4 j5")
	l.bounded(testBound, submit("j6", stage("main", 1)))
	l.wantJobs("j3 j4 j5 j6")
}

func TestRunningWorkHasRoomInAFullLedger(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), wideJob("j1"))
	bound, tok := l.s.Size()+l.s.Size()/50, l.one("j1", 0, 0)
	write := func(size int) *task.Problem {
		return l.bounded(bound, &PutOutput{Ref: task.ShardRef{Job: "j1"}, Fence: tok, Output: task.KV{Name: "o", Value: strings.Repeat("x", size)}}).Err
	}
	if l.bounded(bound, submit("j2", stage("main", 1))).Err == nil || write(1000) != nil || write(60_000) == nil {
		t.Error("want room for a small output, but for no large one and no new job")
	}
}

func TestFailuresThatFillTheLedgerPauseTheirJob(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), wideJob("j1"))
	const bound = 4 << 20
	for k := 0; !l.s.Jobs.Get("j1").Paused; k++ {
		results, _ := l.s.ApplyEntry(1, &Entry{Bound: bound, Commands: []Command{grant("j1", 0, k)}})
		l.s.ApplyEntry(1, &Entry{Bound: bound, Commands: []Command{exit("j1", 0, k, results[0].Fences[0], 1)}})
		if l.s.Size() > bound+1000 {
			t.Fatalf("after %d failures the ledger has %d bytes", k, l.s.Size())
		}
	}
	if l.do(0); l.s.Size() < bound-1000 {
		t.Errorf("the job is paused at %d bytes", l.s.Size())
	}
}

func TestOnlyALargeLedgerHasABound(t *testing.T) {
	s, spec := New(), &task.Spec{Stages: []task.StageSpec{stage("main", task.MaxShards)}}
	one := []Command{new(NewSubmitJob(spec, nil, nil))}
	commit(t, s, nodeAt("a", 1, Level))
	if s.BoundFor(one) != 0 || s.BoundFor(slices.Repeat(one, 5)) != Bound {
		t.Error("want a bound for five jobs of a million shards, and none for one")
	}
}

func TestFiveLongListsFit(t *testing.T) {
	tier.Slow(t)
	st := stage("main", task.MaxShards)
	st.Items = slices.Repeat([]string{strings.Repeat("x", 27)}, st.Shards)
	spec, _ := newSpec(string(submit("j1", st).Spec), "")
	if five := 5 * (spec.size + newJobSize(&spec.Spec)); five > limitForNewJobs(Bound) {
		t.Errorf("they take %d bytes", five)
	}
}

// anyLevel is a RemoveJob that the old members of a random history do not refuse.
type anyLevel struct{ c RemoveJob }

func (a *anyLevel) apply(s *State) Result { return a.c.apply(s) }

func TestReplicasAgreeWhileJobsAreDeletedEarly(t *testing.T) {
	tier.Slow(t)
	deleted, removed := 0, 0
	for seed := range int64(12) {
		w := &world{chooser: seeded(seed), s: New()}
		for i := range uint64(300) {
			b, restarted := w.entry(), reread(t, w.s)
			b.Bound = 20 << 10
			if j := w.s.Jobs.BySeq(w.Intn(w.s.Jobs.NextSeq() + 1)); j != nil && i%4 == 0 {
				b.Commands = append(b.Commands, &anyLevel{RemoveJob{Job: j.ID}})
			}
			results, _ := w.s.ApplyEntry(i+1, b)
			w.learn(b, results)
			if restarted.ApplyEntry(i+1, b); w.s.Check() != nil || restarted.Digest() != w.s.Digest() {
				t.Fatalf("seed %d, entry %d: %v, or a restarted member differs", seed, i+1, w.s.Check())
			}
			for _, r := range results {
				deleted += len(r.Deleted)
			}
		}
		removed += int(w.s.Removals.Count)
	}
	if deleted == 0 || removed == 0 {
		t.Errorf("%d jobs made room, and %d were removed", deleted, removed)
	}
}

// bound lets a finished job make room for another, and refuses a third.
func (w laterWork) bound(apply func(*Entry) []Result) {
	w.must(wideJob("jfirst"), &CancelJob{Job: "jfirst"})
	results := apply(&Entry{Elapsed: task.Second, Wall: w.s.Wall, Bound: w.s.Size() + 1<<20, Commands: []Command{wideJob("jsecond"), wideJob("jthird")}})
	if !slices.Contains(results[0].Deleted, "jfirst") || results[1].Err == nil {
		w.t.Fatalf("%+v", results)
	}
}
