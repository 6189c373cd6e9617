package fsm

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/paste"
)

func states(j *Job) (s string) {
	for i := range j.Stages {
		s += j.Stages[i].State.String() + " "
	}
	return s + string(j.State)
}

func TestNoStageStartsWhileJobIsCancelled(t *testing.T) {
	always := stage("after", 1, "main")
	always.When = task.WhenAlways
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 2), stage("next", 1, "main"), always))
	_, events := l.do(0, &CancelJob{Job: "j1"})
	for _, e := range events {
		if e.Kind == task.EventStageState && e.To != "cancelled" {
			t.Errorf("stage %s became %s", e.Stage, e.To)
		}
	}
	if got := states(l.s.Jobs.Get("j1")); got != "cancelled cancelled cancelled cancelled" {
		t.Fatal(got)
	}
}

func TestManualRetrySkipsBackoff(t *testing.T) {
	slow := stage("main", 2)
	slow.Retry.Attempts, slow.Retry.Initial = 3, task.Hour
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", slow))
	l.ok(0, exit("j1", 0, 1, l.one("j1", 0, 1), 1))
	if l.s.Jobs.Get("j1").NextReady(0, 1) >= 0 {
		t.Fatal("the shard does not wait")
	}
	l.ok(0, &RetryJob{Job: "j1", RequestID: "r1"})
	if l.s.Jobs.Get("j1").NextReady(0, 1) != 1 {
		t.Error("the shard still waits")
	}
	if sh := l.shard("j1", 0, 1); sh.Fails != 1 {
		t.Errorf("%d of its attempts are used, want 1", sh.Fails)
	}
	if r, _ := l.do(0, &RetryJob{Job: "j1", RequestID: "r2"}); r[0].Err == nil {
		t.Error("a shard that waits for nothing was retried")
	}
}

func TestRetryRerunsDependentStages(t *testing.T) {
	half := stage("work", 2)
	half.Retry.Attempts, half.Success = 1, task.Success{Percent: 50}
	merge := stage("merge", 2, "work")
	merge.Retry.Attempts = 1
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", half, merge))
	l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), 0))
	l.ok(0, exit("j1", 0, 1, l.one("j1", 0, 1), 1))
	tok := l.one("j1", 1, 0)
	if r, _ := l.do(0, &RetryJob{Job: "j1", RequestID: "r1"}); r[0].Err == nil {
		t.Fatal("a shard was retried while a stage runs on what it left")
	}
	l.ok(0, &PutOutput{Ref: task.ShardRef{Job: "j1", Stage: 1}, Fence: tok, Output: task.KV{Name: "out", Value: "old"}}, exit("j1", 1, 0, tok, 0))
	l.ok(0, exit("j1", 1, 1, l.one("j1", 1, 1), 1))
	if got := states(l.s.Jobs.Get("j1")); got != "partial failed failed" {
		t.Fatal(got)
	}
	l.ok(0, &RetryJob{Job: "j1", RequestID: "r2"})
	if got := states(l.s.Jobs.Get("j1")); got != "open waiting running" {
		t.Fatal(got)
	}
	if sh := l.shard("j1", 1, 0); sh.State != task.ShardPending || sh.Outputs() != nil {
		t.Fatalf("a shard that read the old data keeps its result: %+v", sh)
	}
	l.ok(0, exit("j1", 0, 1, l.one("j1", 0, 1), 0))
	if got := states(l.s.Jobs.Get("j1")); got != "succeeded open running" {
		t.Fatal(got)
	}
}

func TestARetryOfOneStageAloneIsRefusedWhereItWouldBeSkipped(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("first", 1), stage("second", 1, "first")), &CancelJob{Job: "j1"})
	if r, ev := l.do(0, &RetryJob{Job: "j1", Stage: "second", RequestID: "r"}); r[0].Err == nil || len(ev) != 0 {
		t.Fatalf("%+v: a stage would run on what was cancelled: %s", r[0], states(l.s.Jobs.Get("j1")))
	}
	l.ok(0, &RetryJob{Job: "j1", RequestID: "r"})
	if got := states(l.s.Jobs.Get("j1")); got != "open waiting running" {
		t.Fatal(got)
	}
}

func TestDuplicateJobRequestsAreIgnored(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	cancel := &CancelJob{Job: "j1", RequestID: "c"}
	l.ok(0, cancel, &RetryJob{Job: "j1", RequestID: "r1"}, cancel)
	if got := states(l.s.Jobs.Get("j1")); got != "open running" {
		t.Fatalf("a repeated cancel stopped the retry: %s", got)
	}
	l.ok(0, &CancelJob{Job: "j1", RequestID: "c2"})
	if r := l.ok(0, &RetryJob{Job: "j1", RequestID: "r1"})[0]; !r.Existed || l.s.Jobs.Get("j1").State != task.JobCancelled {
		t.Fatal("a repeated retry was done again")
	}
	l.ok(0, &CancelJob{Job: "j1", RequestID: "c3"}, &RetryJob{Job: "j1", RequestID: "r2"}, &CancelJob{Job: "j1", RequestID: "c3"})
	if got := states(l.s.Jobs.Get("j1")); got != "open running" {
		t.Fatalf("a cancel that had found nothing to do stopped a later retry: %s", got)
	}
	for i := range 3 * requestMemory {
		l.ok(0, &CancelJob{Job: "j1", RequestID: task.RequestID(fmt.Sprint("x", i))})
	}
	if n := len(l.s.Jobs.Get("j1").recentRequests); n != requestMemory {
		t.Fatalf("%d requests are remembered", n)
	}
}

// The retry leaves one shard cancelled, and enough other shards succeed.
func TestRetryCanSucceedDespiteCancelledShard(t *testing.T) {
	work := stage("work", 3)
	work.Success = task.Success{Count: 2}
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", work, stage("merge", 1, "work")), &CancelJob{Job: "j1"}, &RetryJob{Job: "j1", Stage: "work", Shards: []task.Range{{First: 0, Last: 1}}})
	for k := range 2 {
		l.ok(0, exit("j1", 0, k, l.one("j1", 0, k), 0))
	}
	if got := states(l.s.Jobs.Get("j1")); got != "partial open running" {
		t.Fatal(got)
	}
}

func TestTheReadyQueueIsInOrder(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1))
	order := func() (ids string) {
		l.ready(func(j *Job) bool { ids += string(j.ID) + " "; return len(ids) < 200 })
		return ids
	}
	for i, priority := range []int{50, 100, 50, 0, 100} {
		c := submit(fmt.Sprint("j", i), stage("main", 1))
		c.Spec = []byte(strings.Replace(string(c.Spec), `"priority":50`, fmt.Sprint(`"priority":`, priority), 1))
		l.ok(0, c)
	}
	if got := order(); got != "j1 j4 j0 j2 j3 " {
		t.Fatal(got)
	}
	tok := l.one("j1", 0, 0)
	l.one("j0", 0, 0)
	l.ok(0, &CancelJob{Job: "j3"})
	if got := order(); got != "j4 j2 " {
		t.Fatal(got)
	}
	c := exit("j1", 0, 0, tok, 0)
	c.Ended[0].Outcome = task.Outcome{End: task.EndDrained}
	l.ok(0, c)
	if got := order(); got != "j1 j4 j2 " {
		t.Fatal(got)
	}
	for i := range 100 { // remove enough jobs to trigger a compaction of the list
		id := fmt.Sprint("x", i)
		l.ok(0, submit(id, stage("main", 1)), &CancelJob{Job: task.JobID(id)})
	}
	l.ok(0, submit("last", stage("main", 1)))
	if got := order(); got != "j1 j4 j2 last " {
		t.Fatal(got)
	}
	n := 0
	l.ready(func(*Job) bool { n++; return n < 2 })
	if n != 2 {
		t.Fatalf("%d after being told to stop at 2", n)
	}
}

func TestARetriedSuccessKeepsItsPlaceInTheHistory(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	tok := l.one("j1", 0, 0)
	l.ok(0, &Checkpoint{Ref: task.ShardRef{Job: "j1"}, Fence: tok, Seq: 1, Data: []byte("x")})
	l.ok(500, exit("j1", 0, 0, tok, 0))
	ended := l.s.Clock
	l.ok(5000, &RetryJob{Job: "j1", All: true})
	sh := l.shard("j1", 0, 0)
	if h := sh.History(); len(h) != 1 || h[0].Ended != ended || h[0].Fence != tok || sh.Checkpoint() != nil {
		t.Fatalf("%+v", sh.Extra)
	}
	if r := l.ok(0, exit("j1", 0, 0, tok, 0))[0]; r.Codes[0] != "" {
		t.Fatalf("a repeat of its report is answered %v", r.Codes)
	}
	if next := l.one("j1", 0, 0); next <= tok || l.shard("j1", 0, 0).Tries != 2 {
		t.Fatalf("token %d, %+v", next, sh)
	}
}

func TestUnrequestedCancelCountsAsLeaseLoss(t *testing.T) {
	st := stage("main", 1)
	st.Retry.LeaseLosses = 3
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", st))
	for n := 1; n <= 3; n++ {
		c := exit("j1", 0, 0, l.one("j1", 0, 0), 0)
		c.Ended[0].Outcome = task.Outcome{End: task.EndCancelled}
		l.ok(0, c)
	}
	if got := states(l.s.Jobs.Get("j1")); got != "failed failed" {
		t.Fatalf("a machine that stops its task each time goes on for ever: %s", got)
	}
}

// A repeated write gets its original version, even though another attempt has written the key since.
func TestARepeatedWriteIsAnsweredWithItsVersion(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 2)))
	toks := l.ok(0, grant("j1", 0, 0, 1))[0].Fences
	zero, one := uint64(0), uint64(1)
	first := &PutState{Ref: task.ShardRef{Job: "j1"}, Fence: toks[0], RequestID: "r1", Key: "k", Value: []byte("a"), IfVersion: &zero}
	second := &PutState{Ref: task.ShardRef{Job: "j1", Shard: 1}, Fence: toks[1], RequestID: "r2", Key: "k", Value: []byte("b"), IfVersion: &one}
	l.ok(0, first, second)
	l.s = reread(t, l.s)
	if r, ev := l.do(0, first); r[0].Err != nil || r[0].Version != 1 || len(ev) != 0 {
		t.Fatalf("%+v, %+v", r[0], ev)
	}
	if v, n := l.s.Jobs.Get("j1").StateValue("k"); string(v) != "b" || n != 2 {
		t.Fatalf("%q at %d", v, n)
	}
	other := *first
	other.RequestID = "r3"
	if r, _ := l.do(0, &other); r[0].Err == nil || r[0].Version != 2 {
		t.Fatalf("%+v", r[0])
	}
}

func TestLateDuplicateOutputDoesNotRestoreOldValue(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	put := func(r task.RequestID, v string) Command {
		return &PutOutput{Ref: task.ShardRef{Job: "j1"}, Fence: 1, Output: task.KV{Name: "a", Value: v}, RequestID: r}
	}
	l.one("j1", 0, 0)
	l.ok(0, put("r1", "old"), put("r2", "new"), put("r1", "old"))
	if got := l.shard("j1", 0, 0).Outputs(); len(got) != 1 || got[0].Value != "new" {
		t.Fatalf("%v", got)
	}
}

// A shard has a retry delay of one minute. It is then cancelled, retried, and delayed by three minutes.
func TestObsoleteRetryTimerDoesNotShortenNewDelay(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)), submit("j2", stage("main", 1)))
	postpone := func(job string, m task.Millis) {
		c := exit(job, 0, 0, l.one(job, 0, 0), 0)
		c.Ended[0].Outcome = task.Outcome{End: task.EndDeferred, Wait: m}
		l.ok(0, c)
	}
	postpone("j2", 30*task.Second) // an earlier timer keeps the obsolete one in the heap
	postpone("j1", task.Minute)
	l.ok(0, &CancelJob{Job: "j1"}, &RetryJob{Job: "j1"})
	postpone("j1", 3*task.Minute)
	l.lead(2 * task.Minute)
	if n := l.s.Jobs.Get("j1").Grantable(0); n != 0 {
		t.Fatal("it may be granted at the time of its old wait")
	}
	if at, _ := l.s.Due(); at != task.Instant(3*task.Minute) {
		t.Fatalf("due %d", at)
	}
	l.lead(task.Minute)
	if n := l.s.Jobs.Get("j1").Grantable(0); n != 1 {
		t.Fatal("it is not ready at its time")
	}
}

// After a retry, a stage may have fewer shards than before. An old retry timer then names a shard that no longer exists.
func TestRetryTimerOfDroppedShardIsIgnored(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("init", 1), from("work", "init.parts", "init")), submit("j2", stage("main", 1)))
	postpone := func(job string, stage, shard int, wait task.Millis) {
		c := exit(job, stage, shard, l.one(job, stage, shard), 0)
		c.Ended[0].Outcome = task.Outcome{End: task.EndDeferred, Wait: wait}
		l.ok(0, c)
	}
	postpone("j2", 0, 0, 30*task.Second) // an earlier timer keeps the obsolete one in the heap
	l.finish("j1", 0, 0, task.KV{Name: "parts", Value: "a\nb"})
	postpone("j1", 1, 1, task.Minute)
	l.ok(0, &CancelJob{Job: "j1"}, &RetryJob{Job: "j1", All: true})
	l.finish("j1", 0, 0, task.KV{Name: "parts", Value: "a"})
	l.lead(2 * task.Minute)
	if n := l.s.Jobs.Get("j1").Grantable(1); n != 1 {
		t.Fatalf("%d shards are ready, want 1", n)
	}
}

func TestWhenConditionSelectsStages(t *testing.T) {
	for _, c := range []struct {
		first     int // exit code of the first stage
		when      task.When
		last      task.When // the `when` condition of the last stage
		want, end string
	}{
		{0, task.WhenSuccess, task.WhenSuccess, "open", "open"},
		{0, task.WhenFailure, task.WhenSuccess, "skipped", "open"}, // skipping a failure handler does not fail the job
		{0, task.WhenAlways, task.WhenSuccess, "open", "open"},
		{1, task.WhenSuccess, task.WhenSuccess, "skipped", "skipped"},
		{1, task.WhenSuccess, task.WhenFailure, "skipped", "open"},
		{1, task.WhenFailure, task.WhenSuccess, "open", "open"},
		{1, task.WhenAlways, task.WhenFailure, "open", "skipped"},
	} {
		first, mid, last := stage("first", 1), stage("mid", 1, "first"), stage("last", 1, "mid")
		first.Retry.Attempts, mid.When, last.When = 1, c.when, c.last
		l := newLedger(t)
		l.ok(0, node("a", 1), submit("j1", first, mid, last))
		l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), c.first))
		if got := l.s.Jobs.Get("j1").Stages[1].State.String(); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
		if c.want == "open" {
			l.ok(0, exit("j1", 1, 0, l.one("j1", 1, 0), 0))
		}
		if got := l.s.Jobs.Get("j1").Stages[2].State.String(); got != c.end {
			t.Errorf("%+v: last is %s", c, got)
		}
	}
}

// The shard of a removed machine fails again at once, even while other shards of the stage are running.
func TestARetryDoesNotWaitForAMachineThatIsGone(t *testing.T) {
	st := stage("main", 0)
	st.Broadcast = true
	l := newLedger(t)
	l.ok(0, node("a", 1), node("b", 1), submit("j1", st, stage("next", 1, "main")))
	tok := l.one("j1", 0, 0)
	l.ok(0, &SetNode{Node: "b", Action: NodeRemove})
	l.ok(0, &RetryJob{Job: "j1"})
	if sh := l.shard("j1", 0, 1); sh.State != task.ShardFailed {
		t.Errorf("the shard of a machine that is gone is %s after a retry", sh.State)
	}
	l.ok(0, exit("j1", 0, 0, tok, 0))
	if j := l.s.Jobs.Get("j1"); j.State != task.JobFailed {
		t.Fatalf("%s: it waits for a machine that is gone", j.State)
	}
}

// The stage has no shards yet that a user could select for the retry.
func TestACancelledStageThatNeverOpenedRunsAgain(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("init", 1), stage("slow", 1), from("work", "init.parts", "init", "slow")))
	init, slow := l.one("j1", 0, 0), l.one("j1", 1, 0)
	c := exit("j1", 0, 0, init, 0)
	c.Ended[0].Outputs = []task.KV{{Name: "parts", Value: "x\ny"}}
	l.ok(0, c, &CancelJob{Job: "j1"}, exit("j1", 1, 0, slow, 0)) // the shard succeeds despite the cancel
	if got := states(l.s.Jobs.Get("j1")); got != "succeeded succeeded cancelled cancelled" {
		t.Fatal(got)
	}
	if r, _ := l.do(0, &RetryJob{Job: "j1"}); r[0].Err != nil {
		t.Fatal(r[0].Err)
	}
	if got := states(l.s.Jobs.Get("j1")); got != "succeeded succeeded open running" {
		t.Fatal(got)
	}
}

func TestRetryBeginsANewRound(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j", stage("main", 1)))
	first := l.s.Jobs.Get("j").Round()
	l.ok(0, leaving(l.s.Leases.Get(l.one("j", 0, 0)), ""))
	ended := l.s.Jobs.Get("j").Round()
	l.ok(0, &RetryJob{Job: "j", All: true, RequestID: "again"})
	if retried := l.s.Jobs.Get("j").Round(); ended != first || retried == first {
		t.Errorf("the round is %q at first, %q at the end, and %q after the retry", first, ended, retried)
	}
}

func (l *ledger) plan(c *RetryJob) *RetryPlan {
	l.t.Helper()
	plan, problem := c.Plan(l.s, l.s.Jobs.Get(c.Job))
	if problem != nil {
		l.t.Fatal(problem)
	}
	return plan
}

// refuses checks that a retry is refused with a text, and has no effect.
func (l *ledger) refuses(c *RetryJob, text string) {
	l.t.Helper()
	results, events := l.do(0, c)
	if err := results[0].Err; err == nil || !strings.Contains(err.Detail, text) || len(events) > 0 {
		l.t.Errorf("the answer is %v with %d events, want a refusal with %q", err, len(events), text)
	}
}

// wantShards checks the states of the shards of a stage of the job j1.
func (l *ledger) wantShards(stage int, want string) {
	l.t.Helper()
	st := &l.s.Jobs.Get("j1").Stages[stage]
	var got []string
	for k := range st.Len() {
		got = append(got, st.At(k).State.String())
	}
	if strings.Join(got, " ") != want {
		l.t.Errorf("the shards are %v, want %s", got, want)
	}
}

// runShards runs the first shards of a stage of the job j1, which end with these exit codes.
func (l *ledger) runShards(stage int, codes ...int) {
	l.t.Helper()
	for k, code := range codes {
		l.ok(0, exit("j1", stage, k, l.one("j1", stage, k), code))
	}
}

func rerunOf(first, last int) *RetryJob {
	return &RetryJob{Job: "j1", Stage: "main", Shards: []task.Range{{First: first, Last: last}}, All: true}
}

func TestSuccessfulShardsRunAgainByNumberWhileTheJobRuns(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", stage("main", 5), stage("next", 1, "main")))
	l.runShards(0, 0, 0, 0)
	l.one("j1", 0, 3)
	l.refuses(&RetryJob{Job: "j1", All: true}, "is still running")
	l.refuses(&RetryJob{Job: "j1", Stage: "main", Shards: rerunOf(1, 2).Shards}, "no failed task")
	l.refuses(rerunOf(3, 4), "still run")
	want := &NamedShards{Succeeded: []int{1, 2}, Unfinished: []int{3, 4}}
	if got := l.plan(rerunOf(1, 4)).Named(); !reflect.DeepEqual(got, want) {
		t.Errorf("the plan names %+v", got)
	}
	l.ok(0, rerunOf(1, 4))
	l.wantShards(0, "succeeded pending pending assigned pending")
	l.one("j1", 0, 2)
}

func TestNoShardRunsAgainUnderAnOpenLaterStage(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", stage("main", 2), stage("next", 1, "main")))
	l.runShards(0, 0, 0)
	l.refuses(rerunOf(0, 1), "stage next of job j1 is still using")
}

func TestAnOlderMemberPreventsARerunByNumberOnlyWhileTheJobRuns(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), nodeAt("old", 1, task.RerunByNumber.Level-1), submit("j1", stage("main", 2)))
	l.runShards(0, 0)
	l.refuses(rerunOf(0, 0), "needs a newer lanjobs")
	l.ok(0, exit("j1", 0, 1, l.one("j1", 0, 1), 0), rerunOf(0, 0))
	l.wantShards(0, "pending succeeded")
}

func TestNoShardRunsAgainWhileAnotherJobHasItsItems(t *testing.T) {
	in := newInbox(t, Level, sendStage())
	in.runJob("j1", "x", "x x1 x2", task.JobFailed, "x2")
	in.submit("j2", "x")
	rerun := &RetryJob{Job: "j1", Stage: "find", Shards: []task.Range{{}}, All: true}
	in.refuses(rerun, "twice at once")
	in.finishJob("j2", "x2", task.JobSucceeded)
	in.ok(0, rerun)
}

func TestARetryResetsNoSuccessThatItHasNotSeen(t *testing.T) {
	l := finishedPages(t, Level)
	asked := l.s.Clock
	l.ok(task.Second, rerunOf(1, 1))
	l.leave(0, 1, file("b", "3"))
	answered := rerunOf(0, 1)
	answered.Seen = asked
	l.refuses(answered, "j1/main/1 has succeeded since")
	answered.Shards = []task.Range{{First: 0, Last: 0}}
	l.ok(0, answered)
}

func TestTheHintOfAnEmptyRetryRepeatsOnlyWhatWasNamed(t *testing.T) {
	l := finishedPages(t, Level)
	for want, c := range map[string]*RetryJob{
		"lanjobs retry j1/main/0,1 --all": {Job: "j1", Stage: "main", Shards: []task.Range{{First: 0, Last: 0}, {First: 1, Last: 1}}},
		"lanjobs retry j1/main/0-1 --all": {Job: "j1", Shards: []task.Range{{First: 0, Last: 1}}},
		"lanjobs retry j1/main --all":     {Job: "j1", Stage: "main"},
		"lanjobs retry j1 --all":          {Job: "j1"},
	} {
		results, _ := l.do(0, c)
		if err := results[0].Err; err == nil || !strings.Contains(paste.Plain(err.Hint), want) {
			t.Errorf("%+v is answered %+v, want the hint %q", c, err, want)
		}
	}
}

var oneAtATime = []task.Overlap{task.OverlapSkip, task.OverlapQueue, task.OverlapReplace}

// badNights returns a ledger in which the runs s-100 to s-300 of a schedule were cancelled.
func badNights(t *testing.T, level int, schedule *SubmitJob) *ledger {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, level), schedule)
	for _, at := range []int64{100, 200, 300} {
		run := due("s", at)
		l.ok(0, run, &CancelJob{Job: run.Job})
	}
	return l
}

// wantStartable checks which jobs may start a shard, also after a snapshot.
func (l *ledger) wantStartable(want ...task.JobID) {
	l.t.Helper()
	for _, s := range []*State{l.s, reread(l.t, l.s)} {
		var got []task.JobID
		for j := range s.Jobs.Each {
			if j.hasReadyShard() {
				got = append(got, j.ID)
			}
		}
		if !slices.Equal(got, want) {
			l.t.Fatalf("%v may start, want %v", got, want)
		}
	}
}

// runInOrder checks that exactly these jobs may start, one after the other, and runs them.
func (l *ledger) runInOrder(jobs ...task.JobID) {
	l.t.Helper()
	for _, id := range jobs {
		l.wantStartable(id)
		l.run(id)
	}
	l.wantStartable()
}

func TestRetryOfAScheduledRunObeysOverlap(t *testing.T) {
	for _, overlap := range oneAtATime {
		l := badNights(t, Level, scheduled("s", overlap, stage("main", 1)))
		l.ok(0, &RetryJob{Job: "s-300"}, &RetryJob{Job: "s-200"}, &RetryJob{Job: "s-100"})
		if got := l.s.NeededLevel(); got != retriesWait.Level {
			t.Errorf("%s: retries that wait need level %d", overlap, got)
		}
		l.runInOrder("s-300", "s-100", "s-200")
		if got := l.s.NeededLevel(); got >= retriesWait.Level {
			t.Errorf("%s: the finished retries need level %d", overlap, got)
		}
	}
	l := badNights(t, Level, scheduled("s", task.OverlapAllow, stage("main", 1)))
	l.ok(0, &RetryJob{Job: "s-100"}, &RetryJob{Job: "s-200"})
	l.wantStartable("s-100", "s-200")
}

func TestRetryWaitsOnlyIfAllMachinesSupportIt(t *testing.T) {
	l := badNights(t, 9, scheduled("s", task.OverlapSkip, stage("main", 1)))
	l.ok(0, &RetryJob{Job: "s-100"})
	l.refused("conflict", &RetryJob{Job: "s-200"})

	l = badNights(t, 8, scheduled("s", task.OverlapSkip, stage("main", 1)))
	l.ok(0, &RetryJob{Job: "s-100"}, &RetryJob{Job: "s-200"})
	l.wantStartable("s-100", "s-200")
}

func TestOneDueRunGoesBeforeEachRetry(t *testing.T) {
	l := badNights(t, Level, scheduled("s", task.OverlapQueue, stage("main", 1)))
	l.ok(0, due("s", 400), &RetryJob{Job: "s-100"}, &RetryJob{Job: "s-200"}, due("s", 500))
	l.run("s-400")
	l.wantStartable("s-500")
	l.ok(0, due("s", 600))
	l.runInOrder("s-500", "s-100", "s-600", "s-200")
}

func TestDelayedRetryDoesNotSkipADueRun(t *testing.T) {
	for _, overlap := range oneAtATime {
		l := badNights(t, Level, scheduled("s", overlap, stage("main", 1)))
		l.ok(0, &RetryJob{Job: "s-100"}, &RetryJob{Job: "s-200"}, &RetryJob{Job: "s-300"})
		l.run("s-100")
		l.ok(0, due("s", 400))
		l.runInOrder("s-200", "s-400", "s-300")
	}
}

func TestReplaceSparesAWaitingRetryButNotOneThatHangs(t *testing.T) {
	l := badNights(t, Level, scheduled("s", task.OverlapReplace, stage("main", 1)))
	l.ok(0, due("s", 400), &RetryJob{Job: "s-100"}, due("s", 500))
	l.wantStartable("s-500")
	l.run("s-500")
	l.ok(0, due("s", 600))
	l.wantStartable("s-100")
	l.ok(0, due("s", 700))
	l.runInOrder("s-700")
}

func TestRunThatWaitsForAnAbsentMachineDoesNotStarveARetry(t *testing.T) {
	l := badNights(t, Level, scheduled("s", task.OverlapSkip, everywhere()))
	l.ok(0, &SetOnline{Node: "a"}, due("s", 400), &RetryJob{Job: "s-100"}, due("s", 500))
	l.wantStartable("s-500")
	l.ok(0, due("s", 600))
	l.wantStartable("s-100")
}

func TestWaitingRetrySurvivesChangesOfItsSchedule(t *testing.T) {
	waiting := func(change Command) *ledger {
		l := badNights(t, Level, scheduled("s", task.OverlapSkip, stage("main", 1)))
		l.ok(0, &RetryJob{Job: "s-100"}, &RetryJob{Job: "s-200"}, &RetryJob{Job: "s-300"}, change)
		return l
	}
	waiting(&SetSchedule{Name: "s", Action: SchedulePause}).runInOrder("s-100", "s-200", "s-300")
	waiting(&SetSchedule{Name: "s", Action: ScheduleRemove}).runInOrder("s-100", "s-200", "s-300")
	waiting(scheduled("s", task.OverlapQueue, stage("main", 1))).runInOrder("s-100", "s-200", "s-300")
	waiting(scheduled("s", task.OverlapAllow, stage("main", 1))).wantStartable("s-100", "s-200", "s-300")
}

func TestPausedRetryLetsOthersGoFirst(t *testing.T) {
	l := badNights(t, Level, scheduled("s", task.OverlapSkip, stage("main", 1)))
	l.ok(0, due("s", 400), &RetryJob{Job: "s-100"}, &RetryJob{Job: "s-200"}, &SetJob{Job: "s-100", Action: JobPause})
	l.runInOrder("s-400", "s-200")
	l.ok(0, due("s", 500))
	l.runInOrder("s-500")
	l.ok(0, &SetJob{Job: "s-100", Action: JobResume})
	l.runInOrder("s-100")
}

func TestDeadlineOfARetryCountsFromItsTurn(t *testing.T) {
	schedule := scheduled("s", task.OverlapSkip, stage("main", 1))
	var spec task.Spec
	if err := json.Unmarshal(schedule.Spec, &spec); err != nil {
		t.Fatal(err)
	}
	spec.Deadline = 5 * task.Second
	schedule.Spec, _ = json.Marshal(spec)
	l := badNights(t, Level, schedule)
	l.ok(0, due("s", 400), &RetryJob{Job: "s-100"})
	l.ok(10 * task.Second)
	l.refused("conflict", &ExpireJob{Job: "s-100"})
	l.run("s-400")
	l.refused("conflict", &ExpireJob{Job: "s-100"})
	l.ok(5 * task.Second)
	if got := l.s.Jobs.Overdue(l.s.Uptime); !slices.Equal(got, []task.JobID{"s-100"}) {
		t.Errorf("overdue: %v", got)
	}
}

func TestCancelledRetryRunsNoCleanupBesideAnotherRun(t *testing.T) {
	cleanup := stage("cleanup", 1, "main")
	cleanup.When = task.WhenAlways
	l := badNights(t, Level, scheduled("s", task.OverlapSkip, stage("main", 1), cleanup))
	l.ok(0, due("s", 400), &RetryJob{Job: "s-100"}, &CancelJob{Job: "s-100"})
	if got := l.s.Jobs.Get("s-100").State; got != task.JobCancelled {
		t.Errorf("the retry is %s", got)
	}
	l.wantStartable("s-400")
}

// The usual histories seldom retry a run beside another one.
func TestHistoriesOfRetriesAgreeWithTheModel(t *testing.T) {
	tier.Medium(t)
	seen := map[Turn]bool{}
	for seed := range int64(6) {
		m := newMachine(t, seeded(seed))
		m.upgraded = true
		w := m.world
		step := func(c Command) { m.step(&Entry{Elapsed: task.Second, Wall: w.s.Wall + 1000, Commands: []Command{c}}) }
		step(w.register())
		for i := range 250 {
			run := task.JobID(fmt.Sprint("s-", w.Intn(i/10+1)))
			change := scheduled("s", pick(w, append(oneAtATime, task.OverlapAllow)...), pick(w, stage("main", 1), everywhere()))
			change.RequestID = w.request()
			fire := due("s", w.s.Wall+1000)
			fire.Job = task.JobID(fmt.Sprint("s-", w.s.Jobs.NextSeq()))
			fire.RequestID = w.request()
			retry := &RetryJob{Job: run, All: true, RequestID: w.request()}
			hold := &SetJob{Job: run, Action: pick(w, JobPause, JobResume), RequestID: w.request()}
			step(pick[Command](w, hold, change, fire, fire, retry, retry, retry, &CancelJob{Job: run, RequestID: w.request()}, w.grant(), w.report(), w.command()))
			for j := range w.s.Jobs.Each {
				seen[j.Turn] = true
			}
		}
	}
	if !seen[TurnAwaited] || !seen[TurnOwed] || !seen[TurnTaken] {
		t.Errorf("the histories have only the turns %v", seen)
	}
}

// turns adds a retry that waits for another one.
func (w laterWork) turns() {
	schedule := scheduled("nights", task.OverlapSkip, stage("main", 1))
	w.must(schedule)
	var retries []Command
	for night := range int64(2) {
		run := due("nights", w.s.Wall+night+1)
		w.must(run, &CancelJob{Job: run.Job})
		retries = append(retries, &RetryJob{Job: run.Job})
	}
	w.must(retries...)
}

func TestRetryOfASuccessInARunningJobSuggestsAll(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", stage("main", 2)))
	l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), 0))
	j := l.s.Jobs.Get("j1")
	for shard, want := range []bool{true, false} {
		c := &RetryJob{Job: "j1", Stage: "main", Shards: []task.Range{{First: shard, Last: shard}}}
		if hint := c.nothingToRetry(j, j.Spec).Hint; strings.Contains(hint, "--all") != want {
			t.Errorf("the hint for shard %d is %q, want --all in it: %v", shard, hint, want)
		}
	}
}
