package fsm

import (
	"strings"
	"testing"

	"lanjobs/task"
)

// A broadcast task that reboots its machine succeeds even if the reboot outlasts the lease.
func TestBroadcastFinishedWhileItsMachineWasAway(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", everywhere()))
	tok := l.one("j1", 0, 0)
	l.lead(task.Hour)
	l.expire()
	if sh := l.shard("j1", 0, 0); sh.State != task.ShardPending {
		t.Fatal(sh.State)
	}
	report := exit("j1", 0, 0, tok, 0)
	report.Ended[0].Outputs = []task.KV{{Name: "version", Value: "2"}}
	l.ok(0, node("a", 2, tok))
	for range 2 { // a duplicate report changes nothing
		if r := l.ok(0, report)[0]; r.Codes[0] != "" {
			t.Fatal(r.Codes)
		}
		if sh := l.shard("j1", 0, 0); sh.State != task.ShardSucceeded || len(sh.Outputs()) != 1 || l.s.Jobs.Get("j1").State != task.JobSucceeded {
			t.Fatalf("%+v, job %s", sh, l.s.Jobs.Get("j1").State)
		}
	}
	l.s = reread(t, l.s)
}

// No snapshot with a success that has no fence can be read.
func TestSuccessOfABroadcastThatNeverStartedIsRefused(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", everywhere()))
	if r := l.ok(0, exit("j1", 0, 0, 0, 0))[0]; r.Codes[0] != "stale_token" {
		t.Errorf("a report without a fence gets %q, want stale_token", r.Codes)
	}
}

func TestOtherLateSuccessesAreRefused(t *testing.T) {
	for name, c := range map[string]struct {
		stage task.StageSpec
		code  int
		again bool
	}{
		"any machine may run it":  {stage("main", 1), 0, false},
		"it failed":               {everywhere(), 1, false},
		"it was granted meantime": {everywhere(), 0, true},
	} {
		l := newLedger(t)
		l.ok(0, node("a", 1), submit("j1", c.stage))
		tok := l.one("j1", 0, 0)
		l.lead(task.Hour)
		l.expire()
		if c.again {
			l.one("j1", 0, 0)
		}
		if r := l.ok(0, exit("j1", 0, 0, tok, c.code))[0]; r.Codes[0] != "stale_token" {
			t.Errorf("%s: %v", name, r.Codes)
		}
	}
}

// A stopping node shortens its leases to the time that a restart may take.
func TestLastRenewalShortensALease(t *testing.T) {
	l := newLedger(t)
	st := stage("main", 1)
	st.Lease = task.DefaultLease(task.Hour)
	l.ok(0, node("a", 1), submit("j1", st))
	tok := l.one("j1", 0, 0)
	l.ok(0, &Renew{Node: "a", Incarnation: 1, Fences: []task.Fence{tok}})
	if r := l.ok(0, &Renew{Node: "a", Incarnation: 1, Fences: []task.Fence{tok}, Most: task.Minute})[0]; r.TTLs[0] != task.Minute {
		t.Fatal(r.TTLs)
	}
	if at, ok := l.s.Due(); !ok || at.Sub(l.s.Clock) > task.Minute {
		t.Fatalf("no leader wakes for it: due in %s", at.Sub(l.s.Clock).Duration())
	}
	l.lead(task.Minute)
	l.expire()
	if sh := l.shard("j1", 0, 0); sh.State != task.ShardPending {
		t.Error(sh.State)
	}
}

// everywhere is a stage with a shard for each machine.
func everywhere() task.StageSpec {
	st := stage("main", 0)
	st.Broadcast = true
	return st
}

// crash registers a node again after its agent has crashed.
func crash(id string, incarnation uint64, held ...task.Fence) *RegisterNode {
	c := node(id, incarnation, held...)
	c.Crashes = 1
	return c
}

func ended(job string, t task.Fence, o task.Outcome) *Report {
	return &Report{Node: "a", Ended: []task.Report{{Job: task.JobID(job), Fence: t, Outcome: o}}}
}

func TestShardThatCrashesNodesFails(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	for n := uint64(1); n <= 3; n++ {
		if sh := l.shard("j1", 0, 0); sh.State != task.ShardPending {
			t.Fatalf("%s after %d crashes", sh.State, n-1)
		}
		tok := l.ok(0, &Grant{Node: "a", Incarnation: n, Job: "j1", Shards: []int{0}})[0].Fences[0]
		l.s = reread(t, l.s)
		_, events := l.do(0, crash("a", n+1))
		if n == 3 && !strings.Contains(reasonOf(events, task.EventShardState), "may be the cause") {
			t.Errorf("token %d: %+v", tok, events)
		}
	}
	if sh := l.shard("j1", 0, 0); sh.State != task.ShardFailed || !strings.Contains(sh.History()[2].Outcome.Message, "may be the cause") {
		t.Fatalf("%s after three crashes: %+v", sh.State, sh.History())
	}
	l.ok(0, &RetryJob{Job: "j1"})
	l.ok(0, &Grant{Node: "a", Incarnation: 4, Job: "j1", Shards: []int{0}})
	l.ok(0, crash("a", 5))
	if sh := l.shard("j1", 0, 0); sh.State != task.ShardPending {
		t.Errorf("%s: the crashes before a retry count", sh.State)
	}
}

func reasonOf(events []task.Event, kind task.EventKind) (reason string) {
	for _, e := range events {
		if e.Kind == kind {
			reason = e.Reason
		}
	}
	return reason
}

// Sleeps, network failures, and node crashes that the task survives are not blamed on the shard.
func TestLostMachinesAreNotTheShardsFault(t *testing.T) {
	for name, lose := range map[string]func(l *ledger, n uint64, t task.Fence){
		"lease ran out": func(l *ledger, n uint64, _ task.Fence) { l.lead(task.Hour); l.expire(); l.ok(0, node("a", n+1)) },
		"went to sleep": func(l *ledger, n uint64, t task.Fence) {
			l.ok(0, ended("j1", t, task.Outcome{End: task.EndDrained}), node("a", n+1))
		},
		"goes on under guard": func(l *ledger, n uint64, t task.Fence) {
			l.ok(0, crash("a", n+1, t), ended("j1", t, task.Outcome{End: task.EndDrained}))
		},
		"restarted in order": func(l *ledger, n uint64, _ task.Fence) { l.ok(0, node("a", n+1)) },
	} {
		l := newLedger(t)
		l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
		for n := uint64(1); n <= 5; n++ {
			lose(l, n, l.ok(0, &Grant{Node: "a", Incarnation: n, Job: "j1", Shards: []int{0}})[0].Fences[0])
		}
		if sh := l.shard("j1", 0, 0); sh.State != task.ShardPending {
			t.Errorf("%s: %s", name, sh.State)
		}
	}
}

func TestCheckpointResetsCrashCount(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	for n := uint64(1); n <= 6; n++ {
		tok := l.ok(0, &Grant{Node: "a", Incarnation: n, Job: "j1", Shards: []int{0}})[0].Fences[0]
		l.ok(0, &Checkpoint{Ref: task.ShardRef{Job: "j1"}, Fence: tok, Seq: n, Data: []byte{byte(n)}}, crash("a", n+1))
	}
	if sh := l.shard("j1", 0, 0); sh.State != task.ShardPending || sh.Losses != 6 {
		t.Errorf("%s, %d losses", sh.State, sh.Losses)
	}
}

// A shard that shuts its machine down each time it runs must fail: soon if no other machine may run it, after retry.lease_losses if it goes
// from one to the next. Shutdowns do not count for a shard that has a checkpoint or had not begun.
func TestRepeatedShutdownsFailShard(t *testing.T) {
	ran := task.Outcome{End: task.EndShutdown, Signal: 15, RunMillis: 5}
	for name, c := range map[string]struct {
		stage task.StageSpec
		saves bool
		o     task.Outcome
		ends  int
	}{
		"broadcast":             {everywhere(), false, ran, 3},
		"anywhere":              {stage("main", 1), false, ran, task.DefaultRetry().LeaseLosses},
		"with a checkpoint":     {stage("main", 1), true, ran, 0},
		"had not begun":         {stage("main", 1), false, task.Outcome{End: task.EndShutdown}, 0},
		"broadcast, not begun":  {everywhere(), false, task.Outcome{End: task.EndShutdown}, 0},
		"broadcast, getting on": {everywhere(), true, ran, 0},
	} {
		c.stage.Retry.LeaseLosses = task.DefaultRetry().LeaseLosses
		l := newLedger(t)
		l.ok(0, node("a", 1), submit("j1", c.stage))
		n := 0
		for ; n < 20 && l.shard("j1", 0, 0).State == task.ShardPending; n++ {
			tok := l.one("j1", 0, 0)
			if c.saves {
				l.ok(0, &Checkpoint{Ref: task.ShardRef{Job: "j1"}, Fence: tok, Seq: uint64(n + 1)})
			}
			l.ok(0, ended("j1", tok, c.o))
		}
		if failed := l.shard("j1", 0, 0).State == task.ShardFailed; failed != (c.ends > 0) || failed && n != c.ends {
			t.Errorf("%s: failed %v after %d", name, failed, n)
		}
	}
}

// An attempt that is given back for a missing path or program has not started, so start_within still applies.
func TestStartWithinAppliesIfNoAttemptStarted(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), timed("j1", 20*task.Second, 30*task.Second, stage("main", 2)))
	unmet := func(shard int, tok task.Fence) *Report {
		return &Report{Node: "a", Ended: []task.Report{{Job: "j1", Shard: shard, Fence: tok, Outcome: task.Outcome{End: task.EndUnmet, Message: "no program gimp"}}}}
	}
	toks := l.ok(0, grant("j1", 0, 0, 1))[0].Fences
	l.ok(0, unmet(0, toks[0]))
	if j := l.s.Jobs.Get("j1"); j.State != task.JobRunning {
		t.Fatalf("%s while the other shard may start", j.State)
	}
	l.ok(0, unmet(1, toks[1]))
	l.s = reread(t, l.s)
	if j := l.s.Jobs.Get("j1"); j.State != task.JobPending || j.Started != 0 {
		t.Fatalf("%s, started %d", j.State, j.Started)
	}
	l.lead(20 * task.Second)
	if due := l.s.Jobs.Overdue(l.s.Uptime); len(due) != 1 {
		t.Fatalf("due: %v", due)
	}
	l.ok(0, unmet(0, l.one("j1", 0, 0)), &ExpireJob{Job: "j1"})
	if j := l.s.Jobs.Get("j1"); j.State != task.JobExpired || j.CancelReason != "not started within 20s" {
		t.Fatalf("%+v", j)
	}
	// A retry does not restart start_within, and a job that has run once counts as started.
	l.ok(0, &RetryJob{Job: "j1"})
	l.ok(0, unmet(0, l.one("j1", 0, 0)))
	if j := l.s.Jobs.Get("j1"); j.State != task.JobRunning {
		t.Fatalf("%s after a retry", j.State)
	}
	l.ok(0, timed("j2", 20*task.Second, 0, stage("main", 1)))
	r := exit("j2", 0, 0, l.one("j2", 0, 0), 0)
	r.Ended[0].Outcome = task.Outcome{End: task.EndDeferred, Wait: 1}
	l.ok(0, r)
	l.ok(task.Second)
	l.ok(0, &Report{Node: "a", Ended: []task.Report{{Job: "j2", Fence: l.one("j2", 0, 0), Outcome: task.Outcome{End: task.EndUnmet}}}})
	if j := l.s.Jobs.Get("j2"); j.State != task.JobRunning {
		t.Fatalf("%s, though it has run once", j.State)
	}
}

// Job.Started is 0 only for a job that has never started. The start_within limit relies on that.
func TestJobCountsAsStartedIfTheWallClockIsZero(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	l.s.ApplyEntry(l.i+1, &Entry{Commands: []Command{grant("j1", 0, 0)}})
	if j := l.s.Jobs.Get("j1"); j.State != task.JobRunning || j.Started == 0 {
		t.Errorf("the job is %s and started at %d", j.State, j.Started)
	}
}

// stops adds a job with on_stop, and one whose first task ran again after a stop, and then succeeded in doubt.
func (w laterWork) stops() {
	trusting := stage("main", 1)
	trusting.OnStop = task.OnStopTrust
	w.must(submit("jtrusting", trusting))
	w.must(submit("jdoubted", stage("main", 1)))
	w.end(w.lease("jdoubted", 0), unproven(task.StopDrain, task.Second))
	w.end(w.lease("jdoubted", 0), task.Outcome{End: task.EndExited, AfterStop: task.StopDrain})
}

// unproven is the outcome of a task that has exited with 0 after a stop.
func unproven(reason task.StopReason, ran task.Millis) task.Outcome {
	return task.Outcome{End: reason.End(), AfterStop: reason, RunMillis: ran}
}

func (l *ledger) endAs(fence task.Fence, o task.Outcome) []task.Event {
	l.t.Helper()
	lease := l.s.Leases.Get(fence)
	report := task.Report{Job: lease.Ref.Job, Stage: lease.Ref.Stage, Shard: lease.Ref.Shard, Fence: fence, Outcome: o}
	_, events := l.do(task.Second, &Report{Node: lease.Node, Ended: []task.Report{report}})
	return events
}

func hasReason(events []task.Event, text string) bool {
	for _, e := range events {
		if strings.Contains(e.Reason, text) {
			return true
		}
	}
	return false
}

func TestOnlyATaskThatSeemsToStopItselfFails(t *testing.T) {
	same := unproven(task.StopShutdown, 5*task.Second)
	killed := task.Outcome{End: task.EndDrained, Signal: 15, RunMillis: 5 * task.Second}
	after := func(ran task.Millis) task.Outcome { return unproven(task.StopSleep, ran) }
	for name, c := range map[string]struct {
		ends   []task.Outcome
		onStop task.OnStop
		saves  bool
		fails  bool
	}{
		"three alike":          {ends: []task.Outcome{same, same, same}, fails: true},
		"three long and alike": {ends: []task.Outcome{after(task.Hour), after(62 * task.Minute), after(58 * task.Minute)}, fails: true},
		"a laptop is closed":   {ends: []task.Outcome{after(task.Hour), after(task.Minute), after(20 * task.Minute), after(task.Hour)}},
		"another reason":       {ends: []task.Outcome{same, unproven(task.StopDrain, 5*task.Second), same, same}},
		"not in a row":         {ends: []task.Outcome{same, same, killed, same}},
		"with rerun":           {ends: []task.Outcome{same, same, same, same}, onStop: task.OnStopRerun},
		"with checkpoints":     {ends: []task.Outcome{same, same, same, same}, saves: true},
	} {
		l := newLedger(t)
		st := stage("main", 1)
		st.OnStop = c.onStop
		st.Retry.LeaseLosses = 10
		l.ok(0, nodeAt("a", 1, Level), submit("j", st))
		var events []task.Event
		for i, o := range c.ends {
			fence := l.one("j", 0, 0)
			if c.saves {
				l.ok(task.Second, &Checkpoint{Ref: l.s.Leases.Get(fence).Ref, Fence: fence, Seq: uint64(i + 1), Data: []byte("x")})
			}
			events = l.endAs(fence, o)
		}
		sh := l.shard("j", 0, 0)
		if hasFailed := sh.State == task.ShardFailed; hasFailed != c.fails || hasReason(events, "on_stop: trust") != c.fails {
			t.Errorf("%s: the shard is %s; events %+v", name, sh.State, events)
		}
		if !c.fails && sh.Fails != 0 {
			t.Errorf("%s: %d attempts were counted", name, sh.Fails)
		}
	}
}

// lostLeases adds a task that has lost its lease three times in the same way.
func (w laterWork) lostLeases() {
	st := stage("main", 1)
	st.Retry.LeaseLosses = 10
	w.must(submit("jwifi", st))
	for range maxOwnStops {
		w.end(w.lease("jwifi", 0), unproven(task.StopLeaseLost, task.Second))
	}
}

func TestOnlyLeaseLossesLimitsLostLeases(t *testing.T) {
	for level, want := range map[int]int32{Level: 10, sparingLostLeases.Level - 1: maxOwnStops} {
		l := newLedger(t)
		st := stage("main", 1)
		st.Retry.LeaseLosses = 10
		l.ok(0, nodeAt("a", 1, level), submit("j", st))
		var events []task.Event
		for l.shard("j", 0, 0).State == task.ShardPending {
			events = l.endAs(l.one("j", 0, 0), unproven(task.StopLeaseLost, 5*task.Second))
		}
		got := l.shard("j", 0, 0).Tries
		if got != want || hasReason(events, "retry.lease_losses") != (level == Level) {
			t.Errorf("level %d: it has failed after %d attempts, want %d; events %+v", level, got, want, events)
		}
	}
}

func TestSuccessAfterStopIsKeptWithAWarning(t *testing.T) {
	l := newLedger(t)
	second, beside := stage("second", 1), stage("beside", 1)
	second.Needs = []string{"first"}
	l.ok(0, nodeAt("a", 1, Level), submit("j", stage("first", 2), second, beside))
	l.endAs(l.one("j", 0, 0), task.Outcome{End: task.EndExited})
	events := l.endAs(l.one("j", 0, 1), task.Outcome{End: task.EndExited, AfterStop: task.StopSleep})
	if !hasReason(events, "in doubt") {
		t.Errorf("the events are %+v", events)
	}
	l.wantWarnings("j", Warning{Kind: WarnDoubt, Node: "a"})
	j := l.s.Jobs.Get("j")
	if first, count := j.FirstInDoubt(0); first != 1 || count != 1 || j.Shard(0, 1).AfterStop() != task.StopSleep {
		t.Errorf("%d shards are in doubt, from %d on", count, first)
	}
	for stage, want := range []task.StopReason{"", task.StopSleep, ""} {
		if got := j.InheritedDoubt(stage); got != want {
			t.Errorf("stage %d inherits %q, want %q", stage, got, want)
		}
	}
	if level := l.s.NeededLevel(); level != task.SuccessAfterStop.Level {
		t.Errorf("the state needs level %d", level)
	}
}
