package fsm

import (
	"encoding/json"
	"fmt"
	"testing"

	"lanjobs/task"
)

// ledger is a state and the index of its newest entry.
type ledger struct {
	t *testing.T
	s *State
	i uint64
}

func newLedger(t *testing.T) *ledger { return &ledger{t: t, s: New()} }

// ready calls f for each job that has something to grant and whose queue has room, until f gives false.
func (l *ledger) ready(f func(*Job) bool) {
	l.s.EachReady(f)
}

// do advances the clock by elapsed, applies the commands as one entry, and checks the invariants.
func (l *ledger) do(elapsed task.Millis, cs ...Command) ([]Result, []task.Event) {
	l.t.Helper()
	l.i++
	b := &Entry{Elapsed: elapsed, Wall: int64(l.i), Leader: "n1", Commands: cs}
	res, ev, err := l.s.Apply(l.i, b.Encode())
	if err != nil {
		l.t.Fatal(err)
	}
	if err := l.s.Check(); err != nil {
		l.t.Fatalf("after entry %d: %v", l.i, err)
	}
	return res, ev
}

func (l *ledger) ok(elapsed task.Millis, cs ...Command) []Result {
	l.t.Helper()
	res, _ := l.do(elapsed, cs...)
	for i, r := range res {
		if r.Err != nil {
			l.t.Fatalf("%T refused: %v", cs[i], r.Err)
		}
	}
	return res
}

func node(id string, inc uint64, held ...task.Fence) *RegisterNode {
	return &RegisterNode{Info: task.NodeInfo{ID: task.NodeID(id), Name: id, Slots: 4, CPUs: 4}, Incarnation: inc, Held: held}
}

func stage(name string, shards int, needs ...string) task.StageSpec {
	r := task.DefaultRetry()
	r.JitterPct = 0
	return task.StageSpec{Name: name, Shards: shards, Needs: needs, When: task.WhenSuccess, Run: "true", Lease: task.DefaultLease(task.DefaultTTL), Retry: r}
}

func submit(id string, stages ...task.StageSpec) *SubmitJob {
	spec := task.Spec{Name: id, Queue: "default", Priority: 50, Retain: task.Day, Stages: stages}
	data, _ := json.Marshal(spec)
	return &SubmitJob{RequestID: task.RequestID("r-" + id), Job: task.JobID(id), Spec: data, Digest: data}
}

func exit(job string, stage, shard int, t task.Fence, code int) *Report {
	return &Report{Node: "a", Ended: []task.Report{{Job: task.JobID(job), Stage: stage, Shard: shard, Fence: t, Outcome: task.Outcome{End: task.EndExited, ExitCode: code}}}}
}

func grant(job string, stage int, shards ...int) *Grant {
	return &Grant{Node: "a", Incarnation: 1, Job: task.JobID(job), Stage: stage, Shards: shards}
}

func TestStagesOpenInOrderAndTheJobEnds(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("init", 1), stage("work", 3, "init"), stage("merge", 1, "work")))
	run := func(st int, shards ...int) {
		toks := l.ok(10, grant("j1", st, shards...))[0].Fences
		for i, tok := range toks {
			if tok == 0 {
				t.Fatalf("stage %d shard %d was not granted", st, shards[i])
			}
			l.ok(10, exit("j1", st, shards[i], tok, 0))
		}
	}
	if toks := l.ok(1, grant("j1", 1, 0))[0].Fences; toks[0] != 0 {
		t.Fatal("a shard of a waiting stage was granted")
	}
	run(0, 0)
	run(1, 0, 1, 2)
	run(2, 0)
	if st := l.s.Jobs.Get("j1").State; st != task.JobSucceeded {
		t.Fatalf("job is %s", st)
	}
}

func TestFencesGrowAndStaleFenceChangesNothing(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	old := l.ok(1, grant("j1", 0, 0))[0].Fences[0]
	l.ok(0, &Checkpoint{Ref: task.ShardRef{Job: "j1"}, Fence: old, Seq: 1, Data: []byte("one")})
	for range 4 {
		l.do(10 * task.Second)
	}
	l.ok(0, &Expire{Fences: []task.Fence{old}})
	neu := l.ok(0, grant("j1", 0, 0))[0].Fences[0]
	if neu <= old {
		t.Fatalf("token %d does not follow %d", neu, old)
	}
	ref := task.ShardRef{Job: "j1"}
	stale := []Command{
		&Checkpoint{Ref: ref, Fence: old, Seq: 9, Data: []byte("late")},
		&PutOutput{Ref: ref, Fence: old, Output: task.KV{Name: "a", Value: "b"}},
		&PutState{Ref: ref, Fence: old, Key: "k", Value: []byte("v")},
		exit("j1", 0, 0, old, 0),
		&Renew{Node: "a", Incarnation: 1, Fences: []task.Fence{old}},
		&Expire{Fences: []task.Fence{old}},
	}
	before := l.s.Jobs.Get("j1").Shard(0, 0)
	want := *before
	for _, c := range stale {
		res, ev := l.do(0, c)
		if sh := l.s.Jobs.Get("j1").Shard(0, 0); sh.Fence != want.Fence || sh.State != want.State || sh.Due != want.Due || string(sh.Checkpoint().Data) != "one" || sh.Outputs() != nil {
			t.Fatalf("%T with a stale token changed the shard: %+v", c, sh)
		}
		switch c.(type) {
		case *Renew:
			if res[0].TTLs[0] != 0 {
				t.Fatal("a stale token was renewed")
			}
		case *Expire:
		default:
			if len(ev) != 1 || ev[0].Kind != task.EventLeaseRefuse {
				t.Fatalf("%T: the refusal is not audited: %+v", c, ev)
			}
		}
	}
	if neu != l.s.Jobs.Get("j1").Shard(0, 0).Fence {
		t.Fatal("the new owner lost its lease")
	}
	if cp := l.s.Jobs.Get("j1").Shard(0, 0).Checkpoint(); cp == nil || string(cp.Data) != "one" {
		t.Fatal("the checkpoint did not survive the move")
	}
}

func TestARenewalBeforeTheExpiryWins(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	tok := l.ok(1, grant("j1", 0, 0))[0].Fences[0]
	for range 3 {
		l.do(10 * task.Second)
	}
	if got := l.s.Leases.Lapsed(l.s.Clock); len(got) != 1 {
		t.Fatalf("lapsed %v", got)
	}
	l.ok(0, &Renew{Node: "a", Incarnation: 1, Fences: []task.Fence{tok}}, &Expire{Fences: []task.Fence{tok}})
	if l.s.Leases.Get(tok) == nil {
		t.Fatal("an expiry took effect over a renewal committed before it")
	}
	if sh := l.s.Jobs.Get("j1").Shard(0, 0); sh.State != task.ShardRunning {
		t.Fatalf("first renewal did not confirm: %s", sh.State)
	}
}

func TestRetriesAreCountedAndDelayed(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	waits := []task.Millis{10 * task.Second, 20 * task.Second}
	for try := 1; try <= 3; try++ {
		tok := l.ok(0, grant("j1", 0, 0))[0].Fences[0]
		if tok == 0 {
			t.Fatalf("try %d was not granted", try)
		}
		l.ok(0, exit("j1", 0, 0, tok, 1))
		l.ok(0, exit("j1", 0, 0, tok, 1)) // a repeat is harmless
		if try == 3 {
			break
		}
		if got := l.s.Jobs.Get("j1").Shard(0, 0).Due.Sub(l.s.Clock); got != waits[try-1] {
			t.Fatalf("wait after failure %d is %d", try, got)
		}
		if l.ok(0, grant("j1", 0, 0))[0].Fences[0] != 0 {
			t.Fatal("granted before its time")
		}
		for range int(waits[try-1] / MaxElapsed) {
			l.do(MaxElapsed)
		}
	}
	j := l.s.Jobs.Get("j1")
	if j.State != task.JobFailed || len(j.Shard(0, 0).History()) != 3 {
		t.Fatalf("%s after %d attempts", j.State, len(j.Shard(0, 0).History()))
	}
}

func TestRegistrationReleasesLostLeases(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 2)))
	toks := l.ok(0, grant("j1", 0, 0, 1))[0].Fences
	res := l.ok(5, node("a", 2, toks[0]))
	if len(res[0].Fences) != 1 || res[0].Fences[0] != toks[0] {
		t.Fatalf("kept %v", res[0].Fences)
	}
	if sh := l.s.Jobs.Get("j1").Shard(0, 1); sh.State != task.ShardPending || sh.Losses != 1 || sh.Fails != 0 {
		t.Fatalf("%+v", sh)
	}
	if r, _ := l.do(0, &Renew{Node: "a", Incarnation: 1, Fences: toks}); r[0].Err == nil {
		t.Fatal("an old incarnation renewed")
	}
	if r, _ := l.do(0, node("a", 1)); r[0].Err == nil {
		t.Fatal("an old incarnation registered")
	}
}

func TestCancelWaitsForRunningShards(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 3), stage("after", 1, "main")))
	tok := l.ok(0, grant("j1", 0, 0))[0].Fences[0]
	l.ok(0, &CancelJob{Job: "j1", Reason: "no longer needed"})
	if st := l.s.Jobs.Get("j1").State; st.Final() {
		t.Fatalf("%s while a shard still runs", st)
	}
	l.ok(1, &Report{Node: "a", Ended: []task.Report{{Job: "j1", Fence: tok, Outcome: task.Outcome{End: task.EndCancelled}}}})
	if st := l.s.Jobs.Get("j1").State; st != task.JobCancelled {
		t.Fatal(st)
	}
	l.ok(0, &RetryJob{Job: "j1", RequestID: "x"})
	if n := l.s.Jobs.Get("j1").Grantable(0); n != 3 {
		t.Fatalf("%d shards are ready after retry", n)
	}
}

func TestFailureStagesAndRetry(t *testing.T) {
	l := newLedger(t)
	work := stage("work", 2)
	work.Retry.Attempts = 1
	notify := stage("notify", 1, "merge")
	notify.When = task.WhenFailure
	l.ok(0, node("a", 1), submit("j1", work, stage("merge", 1, "work"), notify))
	toks := l.ok(0, grant("j1", 0, 0, 1))[0].Fences
	l.ok(0, exit("j1", 0, 0, toks[0], 0), exit("j1", 0, 1, toks[1], 1))
	j := l.s.Jobs.Get("j1")
	if j.Stages[1].State != task.StageSkipped || j.Stages[2].State != task.StageOpen {
		t.Fatalf("merge %s, notify %s", j.Stages[1].State, j.Stages[2].State)
	}
	n := l.ok(0, grant("j1", 2, 0))[0].Fences[0]
	l.ok(0, exit("j1", 2, 0, n, 0))
	if j := l.s.Jobs.Get("j1"); j.State != task.JobFailed {
		t.Fatal(j.State)
	}
	l.ok(0, &RetryJob{Job: "j1", RequestID: "again"})
	if j := l.s.Jobs.Get("j1"); j.State != task.JobRunning || j.Grantable(0) != 1 || j.NextReady(0, 0) != 1 {
		t.Fatalf("%s, %d ready", j.State, j.Grantable(0))
	}
	tok := l.ok(0, grant("j1", 0, 1))[0].Fences[0]
	l.ok(0, exit("j1", 0, 1, tok, 0))
	tok = l.ok(0, grant("j1", 1, 0))[0].Fences[0]
	l.ok(0, exit("j1", 1, 0, tok, 0))
	if j := l.s.Jobs.Get("j1"); j.State != task.JobSucceeded || j.Stages[2].State != task.StageSkipped {
		t.Fatalf("%s, notify %s", j.State, j.Stages[2].State)
	}
}

func TestIdempotencyKeys(t *testing.T) {
	l := newLedger(t)
	keyed := func(id, cmd string) *SubmitJob {
		st := stage("main", 1)
		st.Run = cmd
		spec := task.Spec{Name: "x", Queue: "default", IdempotencyKey: "k", KeyWindow: task.Minute, Retain: task.Day, Stages: []task.StageSpec{st}}
		data, _ := json.Marshal(spec)
		return &SubmitJob{RequestID: task.RequestID(id), Job: task.JobID(id), Spec: data, Digest: data}
	}
	l.ok(0, keyed("j1", "a"))
	if r := l.ok(0, keyed("j2", "a"))[0]; r.Job != "j1" || !r.Existed {
		t.Fatalf("%+v", r)
	}
	if r, _ := l.do(0, keyed("j3", "b")); r[0].Err == nil || r[0].Err.Code != "conflict" {
		t.Fatalf("%+v", r[0])
	}
	for range 6 {
		l.do(10 * task.Second)
	}
	if r := l.ok(0, keyed("j4", "b"))[0]; r.Existed {
		t.Fatal("the window has no end")
	}
}

// Timers of ended jobs and cancelled shards must be dropped early. They may be a month away, and a busy cluster's memory would grow until
// then.
func TestObsoleteTimersAreDropped(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1))
	for i := range 3000 {
		id := fmt.Sprint("j", i)
		l.i++
		l.s.ApplyEntry(l.i, &Entry{Commands: []Command{
			timed(id, 29*task.Day, 30*task.Day, stage("main", 1)), grant(id, 0, 0)}})
		c := exit(id, 0, 0, l.s.Jobs.Get(task.JobID(id)).Shard(0, 0).Fence, 0)
		c.Ended[0].Outcome = task.Outcome{End: task.EndDeferred, Wait: 30 * task.Day}
		l.i++
		l.s.ApplyEntry(l.i, &Entry{Commands: []Command{c}})
		if i%100 > 0 {
			l.i++
			l.s.ApplyEntry(l.i, &Entry{Commands: []Command{&CancelJob{Job: task.JobID(id)}}})
		}
	}
	if live := l.s.Jobs.live; live != 30 || l.s.retryTimers.Len() > 1500 || l.s.Jobs.expiries.Len() > 1500 {
		t.Fatalf("%d jobs wait, with %d retries and %d deadlines", live, l.s.retryTimers.Len(), l.s.Jobs.expiries.Len())
	}
	if err := l.s.Check(); err != nil {
		t.Fatal(err)
	}
	if at, ok := l.s.Due(); !ok || at != task.Instant(30*task.Day) {
		t.Fatal(at, ok)
	}
}
