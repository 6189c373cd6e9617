package fsm

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func from(name, source string, needs ...string) task.StageSpec {
	st := stage(name, 0, needs...)
	st.ShardsFrom = source
	return st
}

// finish runs a shard to success with the given outputs.
func (l *ledger) finish(job string, stage, shard int, outputs ...task.KV) {
	l.t.Helper()
	c := exit(job, stage, shard, l.one(job, stage, shard), 0)
	c.Ended[0].Outputs = outputs
	l.ok(0, c)
}

func TestAStageGetsItsShardsFromAnOutput(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("init", 2), from("work", "init.parts", "init"), from("more", "work.none", "work"), stage("merge", 1, "more")))
	l.finish("j1", 0, 1, task.KV{Name: "parts", Value: "c\r\n\n d \n"})
	if l.s.Jobs.Get("j1").Stages[1].Len() != 0 {
		t.Fatal("it has shards before it opens")
	}
	l.finish("j1", 0, 0, task.KV{Name: "parts", Value: "a\n\nb"}, task.KV{Name: "other", Value: "x"})
	j := l.s.Jobs.Get("j1")
	got := ""
	for k := range j.Stages[1].Len() {
		got += j.Item(1, k) + "|"
	}
	if got != "a|b|c| d |" || j.Stages[1].State != task.StageOpen {
		t.Fatalf("%q, %s", got, j.Stages[1].State)
	}
	l.s = reread(t, l.s)
	for k := range 4 {
		l.finish("j1", 1, k, task.KV{Name: "none", Value: "\n\n"})
	}
	j = l.s.Jobs.Get("j1")
	if j.Stages[2].State != task.StageSucceeded || j.Stages[3].State != task.StageOpen { // a stage without shards succeeds
		t.Fatalf("%+v", j.Stages[2:])
	}
	l.finish("j1", 3, 0)
	if l.s.Jobs.Get("j1").State != task.JobSucceeded {
		t.Fatal(l.s.Jobs.Get("j1").State)
	}
	l.ok(0, &RetryJob{Job: "j1", Stage: "init", All: true}) // the retry may produce different items
	if j := l.s.Jobs.Get("j1"); j.Stages[1].Len() != 0 || j.Stages[1].State != task.StageWaiting {
		t.Fatalf("%+v", j.Stages[1])
	}
	l.finish("j1", 0, 0)
	l.finish("j1", 0, 1)
	if j := l.s.Jobs.Get("j1"); j.State != task.JobFailed || j.Stages[1].State != task.StageFailed || j.Stages[1].Reason != "no shard of init has an output parts" {
		t.Fatalf("%s, %+v", j.State, j.Stages[1])
	}
	l.ok(0, &RetryJob{Job: "j1"})
	if j := l.s.Jobs.Get("j1"); j.State != task.JobFailed {
		t.Fatal(j.State)
	}
}

func TestTooManyLinesFailTheJobAndSayWhy(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("init", 1), from("work", "init.parts", "init")))
	c := exit("j1", 0, 0, l.one("j1", 0, 0), 0)
	c.Ended[0].Outputs = []task.KV{{Name: "parts", Value: "a\nb\nc"}}
	l.s.Jobs.shards += maxTotalShards - 3
	_, events := l.s.ApplyEntry(9, &Entry{Commands: []Command{c}})
	l.s.Jobs.shards -= maxTotalShards - 3
	if j := l.s.Jobs.Get("j1"); j.State != task.JobFailed || !strings.Contains(j.Stages[1].Reason, "more than 2 lines") || events[len(events)-2].Reason != j.Stages[1].Reason {
		t.Fatalf("%+v, %+v", l.s.Jobs.Get("j1"), events)
	}
	if err := l.s.Check(); err != nil {
		t.Fatal(err)
	}
}

// A shard for a machine that refuses the queue would wait forever.
func TestBroadcastSkipsNodesThatRefuseQueue(t *testing.T) {
	st := stage("main", 0)
	st.Broadcast = true
	picky := node("b", 1)
	picky.Info.Refuses = []string{task.DefaultQueue}
	l := newLedger(t)
	l.ok(0, node("a", 1), picky, submit("j1", st))
	if got := fmt.Sprint(l.s.Jobs.Get("j1").Stages[0].Pins); got != "[a]" {
		t.Fatal(got)
	}
}

func TestABroadcastRunsOnceOnEveryMemberThatFits(t *testing.T) {
	st := stage("main", 0)
	st.Broadcast = true
	st.Require = []task.Requirement{{Label: "node", Op: task.OpNotEqual, Values: []string{"c"}}}
	l := newLedger(t)
	l.ok(0, node("a", 1), node("b", 1), node("c", 1), node("d", 1), &SetOnline{Node: "d"}, submit("j1", st))
	j := l.s.Jobs.Get("j1")
	if got := fmt.Sprint(j.Stages[0].Pins); got != "[a b d]" { // the offline machine d gets a shard too
		t.Fatal(got)
	}
	on := func(id string, shards ...int) int {
		t.Helper()
		return granted2(l.ok(0, &Grant{Node: task.NodeID(id), Incarnation: 1, Job: "j1", Shards: shards})[0])
	}
	if on("b", 0, 2) != 0 || on("c", 0, 1, 2) != 0 || on("a", 0, 1, 2) != 1 || on("b", 0, 1, 2) != 1 {
		t.Fatal("a shard went to another machine than its own")
	}
	l.ok(0, exit("j1", 0, 0, l.shard("j1", 0, 0).Fence, 0))
	_, events := l.do(0, &SetNode{Node: "d", Action: NodeRemove})
	if sh := l.shard("j1", 0, 2); sh.State != task.ShardFailed || events[1].Reason != "its machine d is no longer a member" {
		t.Fatalf("%+v, %+v", sh, events)
	}
	l.ok(0, &SetNode{Node: "b", Action: NodeLeave}) // the shard is still running on that node
	if sh := l.shard("j1", 0, 1); sh.State != task.ShardAssigned {
		t.Fatalf("%+v", sh)
	}
	l.lead(task.AssignTTL)
	l.expire()
	if j := l.s.Jobs.Get("j1"); j.State != task.JobFailed || l.shard("j1", 0, 1).State != task.ShardFailed {
		t.Fatalf("%+v", j)
	}
	l.ok(0, &RetryJob{Job: "j1"})
	if j := l.s.Jobs.Get("j1"); j.State != task.JobFailed {
		t.Fatalf("%s: it waits for machines that are gone", j.State)
	}
	st.Require[0].Op, st.Require[0].Values = task.OpEqual, []string{"nowhere"}
	l.ok(0, submit("j2", st))
	if j := l.s.Jobs.Get("j2"); j.State != task.JobFailed || j.Stages[0].Reason != "no machine fits" {
		t.Fatalf("%+v", j)
	}
}

func TestTheHeavierShardGoesFirst(t *testing.T) {
	st := stage("main", 5)
	st.Weights = []int{1, 9, 1, 9, 5}
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", st))
	order := func(want string) {
		t.Helper()
		got := ""
		j := l.s.Jobs.Get("j1")
		for k, next := j.NextToGrant(0, 0); k >= 0; k, next = j.NextToGrant(0, next) {
			got += fmt.Sprint(k)
		}
		if got != want {
			t.Fatalf("%q, want %q", got, want)
		}
	}
	order("13402")
	l.finish("j1", 0, 3)
	order("1402")
	l.s = reread(t, l.s)
	order("1402")
	if j := l.s.Jobs.Get("j1"); j.NextReady(0, 0) != 0 || j.NextReady(0, 3) != 4 {
		t.Fatal(j.NextReady(0, 0), j.NextReady(0, 3))
	}
}

func ranged(start, end, size int64) task.StageSpec {
	r := &task.RangeSpec{Start: start, End: end, Size: size}
	st := stage("main", int(r.Shards()))
	st.Range = r
	return st
}

func TestSplitMovesOnlyUnstartedNumbers(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", ranged(0, 100, 50)))
	tok := l.one("j1", 0, 0)
	ref := task.ShardRef{Job: "j1"}
	cursor := func(at int64) task.ShardRange {
		t.Helper()
		return l.ok(0, &Cursor{Ref: ref, Fence: tok, Cursor: at})[0].Range
	}
	want := &SplitShard{Ref: ref, Fence: tok}
	l.refused("conflict", want) // the task has not reported its progress
	if r := cursor(10); r != (task.ShardRange{Start: 0, End: 50}) {
		t.Fatal(r)
	}
	if left, ok := l.s.Jobs.Get("j1").Splittable(0, 0); left != 40 || !ok {
		t.Fatal(left, ok)
	}
	l.ok(0, want, want)
	if r := cursor(10); r.End != 50 { // a late repeat: the task may have gone on since
		t.Fatal(r)
	}
	l.s = reread(t, l.s)
	r := cursor(21)
	if r != (task.ShardRange{Start: 0, End: 36}) || l.s.Jobs.Get("j1").Stages[0].Len() != 3 {
		t.Fatal(r)
	}
	if part, _ := l.s.Jobs.Get("j1").RangeOf(0, 2); part != (task.ShardRange{Start: 36, End: 50}) {
		t.Fatal(part)
	}
	if again := cursor(21); again != r || l.s.Jobs.Get("j1").Stages[0].Len() != 3 {
		t.Fatal(again)
	}
	l.refused("invalid", &Cursor{Ref: ref, Fence: tok, Cursor: 37}, &Cursor{Ref: ref, Fence: tok, Cursor: -1})
	if r, ev := l.do(0, &Cursor{Ref: ref, Fence: tok + 9, Cursor: 30}); r[0].Err == nil || ev[0].Kind != task.EventLeaseRefuse {
		t.Fatalf("%+v", r)
	}
	l.ok(0, exit("j1", 0, 0, tok, 1)) // the next attempt starts at the beginning of the shard's range
	l.lead(task.Minute)
	tok = l.one("j1", 0, 0)
	if part, _ := l.s.Jobs.Get("j1").RangeOf(0, 0); part != r {
		t.Fatal(part)
	}
	l.refused("conflict", &SplitShard{Ref: ref, Fence: tok})
	cursor(35)
	l.refused("conflict", &SplitShard{Ref: ref, Fence: tok}) // one number is left
	for k := range 3 {
		if k > 0 {
			tok = l.one("j1", 0, k)
		}
		l.ok(0, exit("j1", 0, k, tok, 0))
	}
	if j := l.s.Jobs.Get("j1"); j.State != task.JobSucceeded {
		t.Fatal(j.State)
	}
}

// Workers crash and restart, and their shards are split at random times. In the end, exactly one successful shard has done each number.
func TestEveryNumberOfARangeIsDone(t *testing.T) {
	tier.Slow(t)
	const numbers = 300
	for seed := range int64(40) {
		r := rand.New(rand.NewSource(seed))
		st := ranged(0, numbers, 100)
		st.Retry.Attempts, st.Retry.LeaseLosses, st.Retry.Initial = maxRetries, maxRetries, 0
		l := newLedger(t)
		l.ok(0, node("a", 1), submit("j1", st))
		type work struct {
			fence task.Fence
			at    int64
			part  task.ShardRange
		}
		running, done := map[int]*work{}, make([]int, numbers)
		splits := 0
		for step := 0; l.s.Jobs.Get("j1").State != task.JobSucceeded; step++ {
			if step > 5000 {
				t.Fatalf("seed %d does not end", seed)
			}
			if r.Intn(50) == 0 {
				l.s = reread(t, l.s)
			}
			j := l.s.Jobs.Get("j1")
			k := r.Intn(j.Stages[0].Len())
			w, ref := running[k], task.ShardRef{Job: "j1", Shard: k}
			if w == nil {
				if tok := l.ok(1, grant("j1", 0, k))[0].Fences[0]; tok != 0 {
					part, _ := j.RangeOf(0, k)
					running[k] = &work{tok, part.Start, part}
				}
				continue
			}
			switch n := r.Intn(10); {
			case n == 0: // the worker crashes
				l.ok(1, &Report{Node: "a", Ended: []task.Report{{Job: "j1", Shard: k, Fence: w.fence, Outcome: task.Outcome{End: task.EndSignal, Signal: 9}}}})
				delete(running, k)
			case n < 4:
				if _, ok := j.Splittable(0, k); ok {
					l.ok(1, &SplitShard{Ref: ref, Fence: w.fence})
				}
			case w.at < w.part.End:
				before := j.Stages[0].Len()
				cursor := &Cursor{Ref: ref, Fence: w.fence, Cursor: w.at}
				w.part = l.ok(1, cursor)[0].Range
				if r.Intn(4) == 0 { // a delayed duplicate must not split off numbers that are already started
					w.at = min(w.at+1+int64(r.Intn(9)), w.part.End)
					if again := l.ok(1, cursor)[0].Range; again != w.part {
						t.Fatalf("seed %d: a repeat took %v of %v", seed, again, w.part)
					}
				} else {
					w.at = min(w.at+1+int64(r.Intn(9)), w.part.End)
				}
				splits += l.s.Jobs.Get("j1").Stages[0].Len() - before
			default:
				l.ok(1, exit("j1", 0, k, w.fence, 0))
				for x := w.part.Start; x < w.part.End; x++ {
					done[x]++
				}
				delete(running, k)
			}
		}
		for x, n := range done {
			if n != 1 {
				t.Fatalf("seed %d: number %d was done %d times", seed, x, n)
			}
		}
		if splits == 0 {
			t.Errorf("seed %d: nothing was split", seed)
		}
	}
}

func TestFailFastStopsStageThatCannotSucceed(t *testing.T) {
	st := stage("main", 5)
	st.Retry.Attempts = 1
	st.Success = task.Success{Count: 3, FailFast: true}
	after := stage("after", 1, "main")
	after.When = task.WhenFailure
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", st, after))
	toks := l.ok(0, grant("j1", 0, 0, 1, 2, 3))[0].Fences
	l.ok(0, exit("j1", 0, 0, toks[0], 1), exit("j1", 0, 1, toks[1], 1))
	if l.s.Jobs.Get("j1").Stages[0].Stopping { // three of the five shards may still succeed
		t.Fatal("it stops too early")
	}
	l.ok(0, exit("j1", 0, 2, toks[2], 1))
	j := l.s.Jobs.Get("j1")
	if st := j.Stages[0]; !st.Stopping || !strings.Contains(st.Reason, "3 of 5 failed") || l.shard("j1", 0, 4).State != task.ShardCancelled {
		t.Fatalf("%q %v", st.Reason, l.shard("j1", 0, 4).State)
	}
	l.refused("conflict", &RetryJob{Job: "j1"})
	l.s = reread(t, l.s)
	l.ok(0, &Report{Node: "a", Ended: []task.Report{{Job: "j1", Shard: 3, Fence: toks[3], Outcome: task.Outcome{End: task.EndCancelled}}}})
	if j := l.s.Jobs.Get("j1"); states(j) == "" || j.Stages[0].State != task.StageFailed || l.shard("j1", 0, 3).State != task.ShardCancelled || j.Stages[1].State != task.StageOpen || j.Cancelling {
		t.Fatalf("%+v", j)
	}
	st.Success.FailFast = false
	l.ok(0, submit("j2", st))
	toks = l.ok(0, grant("j2", 0, 0, 1, 2))[0].Fences
	for k, tok := range toks {
		l.ok(0, exit("j2", 0, k, tok, 1))
	}
	if l.shard("j2", 0, 4).State != task.ShardPending {
		t.Fatal("without fail_fast the others run as well")
	}
}

// timed is a submit with a start_within and a deadline.
func timed(id string, within, deadline task.Millis, st task.StageSpec) *SubmitJob {
	data, _ := json.Marshal(task.Spec{Name: id, Retain: task.Day, StartWithin: within, Deadline: deadline, Stages: []task.StageSpec{st}})
	return &SubmitJob{RequestID: task.RequestID("r-" + id), Job: task.JobID(id), Spec: data, Digest: data}
}

func TestJobsExpire(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), timed("j1", 20*task.Second, 0, stage("main", 1)), timed("j2", 20*task.Second, 30*task.Second, stage("main", 2)))
	if at, ok := l.s.Jobs.NextExpiry(); !ok || at != l.s.Uptime+20*task.Second {
		t.Fatalf("due at %d, %v: no leader wakes for a start_within", at, ok)
	}
	l.refused("conflict", &ExpireJob{Job: "j1"})
	l.refused("not_found", &ExpireJob{Job: "j9"})
	tok := l.one("j2", 0, 0)
	l.lead(20 * task.Second)
	if due := l.s.Jobs.Overdue(l.s.Uptime); fmt.Sprint(due) != "[j1]" {
		t.Fatal(due)
	}
	l.refused("conflict", &ExpireJob{Job: "j2"}) // start_within no longer applies to a started job
	l.ok(0, &ExpireJob{Job: "j1"}, &ExpireJob{Job: "j1"})
	if j := l.s.Jobs.Get("j1"); j.State != task.JobExpired || j.CancelReason != "not started within 20s" {
		t.Fatalf("%+v", j)
	}
	l.s = reread(t, l.s)
	if at, ok := l.s.Jobs.NextExpiry(); !ok || at > l.s.Uptime+10*task.Second {
		t.Fatalf("due at %d of %d: no leader wakes for the deadline", at, l.s.Uptime)
	}
	l.ok(0, &Renew{Node: "a", Incarnation: 1, Fences: []task.Fence{tok}})
	l.s.ApplyEntry(9, &Entry{Idle: 10 * task.Second})
	if due := l.s.Jobs.Overdue(l.s.Uptime); fmt.Sprint(due) != "[j2]" {
		t.Fatal(due)
	}
	l.ok(0, &ExpireJob{Job: "j2"})
	if j := l.s.Jobs.Get("j2"); !j.Cancelling || j.State.Final() {
		t.Fatalf("%+v: what runs is told to stop first", j)
	}
	l.ok(0, &Report{Node: "a", Ended: []task.Report{{Job: "j2", Fence: tok, Outcome: task.Outcome{End: task.EndCancelled}}}})
	if j := l.s.Jobs.Get("j2"); j.State != task.JobExpired || j.CancelReason != "deadline of 30s passed" {
		t.Fatalf("%+v", j)
	}
	l.ok(0, &RetryJob{Job: "j2"}) // a retry restarts the deadline
	if due := l.s.Jobs.Overdue(l.s.Uptime + 29*task.Second); len(due) > 0 {
		t.Fatal(due)
	}
	l.one("j2", 0, 0)
	if _, ok := l.s.Jobs.NextExpiry(); !ok {
		t.Fatal("nothing is due")
	}
}

func TestUnstartedAttemptIsNeitherFailureNorLoss(t *testing.T) {
	st := stage("main", 1)
	st.Retry.Attempts, st.Retry.LeaseLosses = 2, 1
	st.Retry.Initial = 0
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", st))
	l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), 1))
	for range task.MaxHistory + 5 {
		l.ok(0, &Report{Node: "a", Ended: []task.Report{{Job: "j1", Fence: l.one("j1", 0, 0), Outcome: task.Outcome{End: task.EndUnmet, Message: "path /mnt/nas is not there"}}}})
	}
	sh := l.shard("j1", 0, 0)
	if sh.State != task.ShardPending || sh.Fails != 1 || sh.Losses != 0 || sh.Due != 0 || len(sh.History()) != 2 || sh.History()[0].Outcome.ExitCode != 1 {
		t.Fatalf("%+v, %+v", sh, sh.History())
	}
}

func TestOldestFinishedJobsAreDeletedAboveLimit(t *testing.T) {
	l := &ledger{t: t, s: New()}
	one := submit("x", stage("main", 1))
	l.s.ApplyEntry(1, &Entry{Commands: []Command{submit("old", stage("main", 1))}}) // the oldest job is unfinished, so it must be kept
	for i := range task.MaxFinishedJobs + 3 {
		id := task.JobID(fmt.Sprint("j", i))
		l.s.ApplyEntry(1, &Entry{Commands: []Command{&SubmitJob{Job: id, Spec: one.Spec, Digest: one.Digest}, &CancelJob{Job: id}}})
	}
	if ids := l.s.Jobs.oldestCollectable(l.s.Uptime, 9, nil); len(ids) != 0 {
		t.Fatalf("%v: a repeat of their submits may still come", ids)
	}
	l.s.ApplyEntry(2, &Entry{Idle: requestWindow})
	ids := l.s.Jobs.oldestCollectable(l.s.Uptime, 9, nil)
	if fmt.Sprint(ids) != "[j0 j1 j2]" {
		t.Fatal(ids)
	}
	l.s.ApplyEntry(2, &Entry{Commands: []Command{&CollectJobs{Jobs: append(ids, "j3", "old")}}})
	if l.s.Jobs.Get("j0") != nil || l.s.Jobs.Get("j2") != nil || l.s.Jobs.Get("j3") == nil || l.s.Jobs.Get("old") == nil || len(l.s.Jobs.oldestCollectable(l.s.Uptime, 9, nil)) != 0 {
		t.Fatal("not the three oldest finished ones were collected")
	}
}
