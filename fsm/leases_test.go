package fsm

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"lanjobs/task"
)

// A late duplicate registration must not free leases granted since, or a second node would run the same shard.
func TestLateDuplicateRegistrationKeepsLeases(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	l.ok(0, node("a", 2))
	tok := l.ok(0, &Grant{Node: "a", Incarnation: 2, Job: "j1", Shards: []int{0}})[0].Fences[0]
	r, events := l.do(0, node("a", 2))
	if r[0].Err != nil || len(r[0].Fences) != 0 || len(events) != 0 {
		t.Fatalf("%+v, %+v", r, events)
	}
	if l.s.Leases.Get(tok) == nil {
		t.Fatal("a repeated registration freed a lease that was granted after it")
	}
	if r := l.ok(0, node("a", 2, tok)); len(r[0].Fences) != 1 {
		t.Fatalf("kept %v", r[0].Fences)
	}
	l.ok(0, node("a", 3))
	if l.s.Leases.Get(tok) != nil {
		t.Fatal("a new start does not hold it and did not free it")
	}
}

func TestOnlyLeaseHolderMayReport(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), node("b", 1), submit("j1", stage("main", 1)))
	tok := l.one("j1", 0, 0)
	forged := exit("j1", 0, 0, tok, 0)
	forged.Node = "b"
	if r, ev := l.do(0, forged); r[0].Codes[0] != "stale_token" || len(ev) != 1 || ev[0].Node != "b" {
		t.Fatalf("%+v, %+v", r, ev)
	}
	if r, ev := l.do(0, &Renew{Node: "b", Incarnation: 1, Fences: []task.Fence{tok}}); r[0].TTLs[0] != 0 || len(ev) != 1 || ev[0].Kind != task.EventLeaseRefuse {
		t.Fatalf("another node renewed: %+v, %+v", r, ev)
	}
	l.ok(0, exit("j1", 0, 0, tok, 0))
	if r, _ := l.do(0, forged); r[0].Codes[0] != "stale_token" {
		t.Fatalf("a repeat by another node was accepted: %+v", r)
	}
}

func TestWorkerCannotReportLeaseExpiry(t *testing.T) {
	for _, end := range clusterOnlyEnds {
		l := newLedger(t)
		l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
		c := exit("j1", 0, 0, l.one("j1", 0, 0), 0)
		c.Ended[0].Outcome.End = end
		if r := l.ok(0, c)[0]; r.Codes[0] != "invalid" {
			t.Fatalf("%s: %+v", end, r)
		}
	}
}

func TestFencingTokensGrowAcrossRecoveries(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 4)))
	last := l.one("j1", 0, 0)
	next := func(shard int) {
		t.Helper()
		l.s = reread(t, l.s)
		tok := l.one("j1", 0, shard)
		if tok <= last {
			t.Fatalf("token %x follows %x", tok, last)
		}
		last = tok
	}
	l.ok(0, &NewGeneration{Reason: "recovered"})
	next(1)
	l.ok(0, &NewGeneration{Reason: "an old backup", AtLeast: 7})
	if next(2); last.Generation() != 7 {
		t.Fatalf("generation %d", last.Generation())
	}
	l.s.Cluster.Fence = maxFence // 2^40 grants later
	if next(3); last.Generation() != 8 {
		t.Fatalf("a used-up generation is followed by %d", last.Generation())
	}
}

func TestNothingIsGrantedWhenFencesAreExhausted(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	if r, _ := l.do(0, &NewGeneration{AtLeast: maxGeneration + 1}); r[0].Err == nil {
		t.Fatal("a generation beyond the last was begun")
	}
	l.ok(0, &NewGeneration{AtLeast: maxGeneration})
	l.s.Cluster.Fence = maxFence
	if tok := l.ok(0, grant("j1", 0, 0))[0].Fences[0]; tok != 0 {
		t.Fatalf("granted %x", tok)
	}
	if r, _ := l.do(0, &NewGeneration{}); r[0].Err == nil {
		t.Fatal("a generation beyond the last was begun")
	}
}

func TestAnUnorderedGrantIsRefused(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 3)))
	for _, shards := range [][]int{{1, 0}, {1, 1}} {
		if r, ev := l.do(0, grant("j1", 0, shards...)); r[0].Err == nil || len(ev) != 0 {
			t.Fatalf("%v: %+v", shards, r[0])
		}
	}
}

func TestGrantSkipsUnavailableShards(t *testing.T) {
	st := stage("main", 9)
	st.Parallelism = 3
	l := newLedger(t)
	small := node("a", 1)
	small.Info.Slots = 2
	l.ok(0, small, node("b", 1), submit("j1", st))
	count := func(node task.NodeID, shards ...int) (n int) {
		for _, tok := range l.ok(0, &Grant{Node: node, Incarnation: 1, Job: "j1", Shards: shards})[0].Fences {
			if tok != 0 {
				n++
			}
		}
		return n
	}
	if n := count("a", -1, 0, 1, 2, 9); n != 2 {
		t.Fatalf("2 slots took %d", n)
	}
	if n := count("b", 0, 1, 2, 3, 4); n != 1 {
		t.Fatalf("parallelism 3 with 2 running let %d start", n)
	}
	for _, c := range []Command{&SetNode{Node: "b", Action: NodeDrain}, &SetOnline{Node: "b"}} {
		l.ok(0, &SetNode{Node: "b", Action: NodeResume}, &SetOnline{Node: "b", Online: true}, c)
		if r, _ := l.do(0, &Grant{Node: "b", Incarnation: 1, Job: "j1", Shards: []int{3}}); r[0].Err == nil {
			t.Fatalf("granted after %+v", c)
		}
	}
}

func TestARemovedNodeKeepsItsLeasesUntilTheyRunOut(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 2)))
	toks := l.ok(0, grant("j1", 0, 0, 1))[0].Fences
	l.ok(0, &Renew{Node: "a", Incarnation: 1, Fences: toks}, &SetNode{Node: "a", Action: NodeRemove})
	if l.s.Leases.Len() != 2 {
		t.Fatal("removing a node freed what it may still be running")
	}
	if r, _ := l.do(0, &Renew{Node: "a", Incarnation: 1, Fences: toks}); r[0].Err == nil {
		t.Fatal("a removed node renewed")
	}
	l.ok(0, exit("j1", 0, 0, toks[0], 0)) // the removed node's success still counts
	l.lead(task.DefaultTTL)
	l.expire()
	if l.s.Leases.Len() != 0 || l.shard("j1", 0, 0).State != task.ShardSucceeded {
		t.Fatal("the leases of a removed node do not end")
	}
}

// A leader sleeps until Due. So no lease may expire before Due, and Due must not be far in the past.
func TestNoLeaseExpiresBeforeDue(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 3)))
	toks := l.ok(0, grant("j1", 0, 0, 1, 2))[0].Fences
	first, _ := l.s.Due()
	if first != l.s.Clock.Add(task.AssignTTL) {
		t.Fatalf("due %d", first)
	}
	l.ok(0, &Renew{Node: "a", Incarnation: 1, Fences: toks})
	if got := l.s.Leases.Lapsed(first); len(got) != 0 {
		t.Fatalf("lapsed %v", got)
	}
	l.lead(task.AssignTTL)
	if at, _ := l.s.Due(); at != task.Instant(task.DefaultTTL) {
		t.Fatalf("due %d, after the first bound has passed", at)
	}
	for _, tok := range toks {
		l.ok(0, exit("j1", 0, int(tok-toks[0]), tok, 0))
	}
	if _, ok := l.s.Due(); ok {
		t.Fatal("something is due although nothing is left")
	}
}

// The retry time of a cancelled shard must not wake the leader or keep the disks awake.
func TestCancelDropsRetryTimer(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	c := exit("j1", 0, 0, l.one("j1", 0, 0), 0)
	c.Ended[0].Outcome = task.Outcome{End: task.EndDeferred, Wait: task.Hour}
	l.ok(0, c)
	if at, ok := l.s.Due(); !ok || at != l.s.Clock.Add(task.Hour) {
		t.Fatalf("due %d, %v", at, ok)
	}
	l.ok(0, &CancelJob{Job: "j1"})
	if at, ok := l.s.Due(); ok {
		t.Fatalf("a cancelled shard is due at %d", at)
	}
}

// A registration finds the leases to free in a map. The map's order must affect neither the state nor the events.
func TestRestartReleasesLeasesDeterministically(t *testing.T) {
	var want string
	for range 20 {
		l := newLedger(t)
		l.ok(0, node("a", 1), submit("j1", stage("main", 2)), submit("j2", stage("main", 2)))
		l.ok(0, grant("j1", 0, 0, 1), grant("j2", 0, 0, 1))
		_, events := l.do(5, node("a", 2))
		have := fmt.Sprintf("%x %s", l.s.Digest(), withoutPointers(fmt.Sprintf("%+v", events)))
		if want == "" {
			want = have
		}
		if have != want {
			t.Fatalf("two replicas differ:\n%s\n%s", want, have)
		}
	}
}

// The versions of a job's keys have no gaps, so that a replica that read a snapshot counts as the others do.
func TestARefusedWriteTakesNoVersion(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	tok := l.ok(0, grant("j1", 0, 0))[0].Fences[0]
	put := func(id string, ifVersion *uint64) *PutState {
		return &PutState{Ref: task.ShardRef{Job: "j1"}, Fence: tok, RequestID: task.RequestID(id), Key: "k", Value: []byte("v"), IfVersion: ifVersion}
	}
	wrong := uint64(7)
	l.ok(0, put("r1", nil))
	if r, _ := l.do(0, put("r2", &wrong)); r[0].Err == nil || r[0].Version != 1 {
		t.Fatalf("a write over version 7 of a key that has version 1: %+v", r[0])
	}
	if r := l.ok(0, put("r3", nil)); r[0].Version != 2 {
		t.Fatalf("the second write has version %d", r[0].Version)
	}
}

// autoLedger returns a ledger with one shard whose lease has "ttl: auto", and a function that waits and renews that lease.
func autoLedger(t *testing.T, st task.StageSpec) (l *ledger, fence task.Fence, renew func(after task.Millis, c Renew) task.Millis) {
	l, st.Lease = newLedger(t), task.AutoLease()
	l.ok(0, nodeAt("a", 1, Level), submit("j1", st))
	fence = l.one("j1", 0, 0)
	return l, fence, func(after task.Millis, c Renew) task.Millis {
		t.Helper()
		l.lead(after)
		c.Node, c.Incarnation, c.Fences = "a", 1, []task.Fence{fence}
		ttl := l.ok(0, &c)[0].TTLs[0]
		if left := l.s.Leases.Get(fence).Due.Sub(l.s.Clock); left != ttl {
			t.Fatalf("the holder is told %v, but the ledger counts %v", ttl, left)
		}
		return ttl
	}
}

func TestAutomaticLeaseFollowsTheWorkAtRisk(t *testing.T) {
	const s = task.Second
	l, fence, renew := autoLedger(t, stage("main", 1))
	for i, step := range []struct {
		checkpoint  bool
		after, want task.Millis
	}{
		{after: 6 * s, want: 30 * s},
		{after: 24 * s, want: 30 * s},
		{after: 20 * s, want: 50 * s},
		{after: 40 * s, want: 90 * s},
		{after: 80 * s, want: 170 * s},
		{after: 160 * s, want: 300 * s},
		{checkpoint: true, after: 10 * s, want: 290 * s}, // the deadline stays where it is
		{checkpoint: true, after: 100 * s, want: 190 * s},
		{after: 80 * s, want: 180 * s},
		{checkpoint: true, after: 80 * s, want: 100 * s},
		{checkpoint: true, after: 45 * s, want: 55 * s},
		{checkpoint: true, after: 27 * s, want: 30 * s},
	} {
		if step.checkpoint {
			l.ok(0, &Checkpoint{Ref: task.ShardRef{Job: "j1"}, Fence: fence, Seq: uint64(i)})
		}
		if got := renew(step.after, Renew{}); got != step.want {
			t.Fatalf("step %d: renewed for %v, want %v", i, got, step.want)
		}
	}
	if got := renew(s, Renew{Full: []task.Fence{fence}}); got != task.DefaultTTL {
		t.Errorf("a task that asks for a renewal gets %v", got)
	}
	if got := renew(s, Renew{Most: task.Minute}); got != task.Minute {
		t.Errorf("a node that stops gets %v", got)
	}
}

func TestBroadcastKeepsItsWholeAutomaticLease(t *testing.T) {
	st := stage("main", 0)
	st.Broadcast = true
	if _, _, renew := autoLedger(t, st); renew(task.Second, Renew{}) != task.DefaultTTL {
		t.Error("the lease is short, although no other machine can take the shard")
	}
}

func TestAutomaticLeaseIsShortOnlyIfAnotherMachineFits(t *testing.T) {
	st := stage("main", 1)
	st.Strict = true
	st.Require = []task.Requirement{{Label: "node", Op: task.OpNotEqual, Values: []string{"unfit"}}}
	l, _, renew := autoLedger(t, st)
	if got := renew(task.Second, Renew{}); got != task.DefaultTTL {
		t.Errorf("the only machine gets %v", got)
	}
	l.ok(0, nodeAt("unfit", 1, Level))
	if got := renew(task.Second, Renew{}); got != task.DefaultTTL {
		t.Errorf("the only machine that fits gets %v", got)
	}
	l.ok(0, nodeAt("b", 1, Level))
	if got, want := renew(task.Second, Renew{}), task.DefaultTTL-task.Second; got != want {
		t.Errorf("beside another machine that fits, it gets %v, want the %v that are left", got, want)
	}
}

func TestGrantsAheadAreLimitedAndGivenBackWithoutTrace(t *testing.T) {
	s, a := New(), nodeAt("a", 1, Level)
	a.Info.Slots = 1
	apply := func(c Command) Result {
		results, _ := s.ApplyEntry(s.Index+1, &Entry{Commands: []Command{c}})
		if err := s.Check(); err != nil {
			t.Fatal(err)
		}
		return results[0]
	}
	apply(a)
	apply(submit("j1", stage("main", 100)))
	all := grant("j1", 0)
	for k := range 100 {
		all.Shards, all.Ahead = append(all.Shards, k), true
	}
	fences := slices.DeleteFunc(apply(all).Fences, func(f task.Fence) bool { return f == 0 })
	if len(fences) != 1+task.MaxAhead(1) {
		t.Fatalf("a machine with one slot got %d leases", len(fences))
	}
	apply(&Renew{Node: "a", Incarnation: 1, Fences: fences[:1]})
	apply(&GiveBack{Node: "b", Fences: fences})
	if s.Leases.Len() != len(fences) {
		t.Error("one machine has given back the leases of another")
	}
	for range 2 {
		apply(&GiveBack{Node: "a", Fences: fences})
	}
	if j := s.Jobs.Get("j1"); s.Leases.Len() > 0 || j.Grantable(0) != 100 || j.Shard(0, 1).Tries != 0 || j.Shard(0, 0).Tries != 1 || j.Shard(0, 0).Losses != 0 {
		t.Errorf("%d leases, %d ready shards, %+v, %+v", s.Leases.Len(), j.Grantable(0), j.Shard(0, 0), j.Shard(0, 1))
	}
	if r := apply(&Checkpoint{Ref: task.ShardRef{Job: "j1", Shard: 1}, Fence: fences[1], Seq: 1}); !errors.Is(r.Err, task.ErrStaleFence) {
		t.Errorf("a fence that was given back: %v", r.Err)
	}
	last := apply(grant("j1", 0, 1)).Fences
	apply(&CancelJob{Job: "j1"})
	if apply(&GiveBack{Node: "a", Fences: last}); s.Jobs.Get("j1").State != task.JobCancelled {
		t.Errorf("the cancelled job is %s", s.Jobs.Get("j1").State)
	}
}

// ahead adds a shard that was handed out ahead of time and given back.
func (w laterWork) ahead() {
	w.must(submit("jahead", stage("main", 2)))
	l := w.lease("jahead", 0)
	fences := w.apply(&Grant{Node: l.Node, Incarnation: w.s.Nodes.Get(l.Node).Incarnation, Job: "jahead", Shards: []int{1}, Ahead: true})[0].Fences
	w.must(&GiveBack{Node: l.Node, Fences: fences})
	w.end(l, task.Outcome{End: task.EndExited})
}

// movable returns a stage whose tasks may move. A shard fails if an attempt is counted against it.
func movable(shards int) task.StageSpec {
	st := stage("main", shards)
	st.OnSlow, st.Retry.Attempts, st.Retry.LeaseLosses = task.OnSlowMove, 1, 1
	return st
}

func moved(l *Lease) *Report {
	c := exitOf(l, 0)
	c.Ended[0].Outcome.End = task.EndMoved
	return c
}

func (m *model) moveShard(c *MoveShard) bool {
	ref, sh := m.find(c.Fence)
	if sh == nil {
		return false
	}
	spec := &m.jobs[ref.Job].spec.Stages[ref.Stage]
	stoppedBefore := sh.move.Stopped != 0 && sh.move.Stopped != c.Fence
	if spec.Broadcast || c.Stop && (spec.OnSlow != task.OnSlowMove || stoppedBefore) {
		return false
	}
	sh.move.Asked = c.Fence
	if c.Stop {
		sh.move.Stopped = c.Fence
	}
	return true
}

func TestATaskMovesOnce(t *testing.T) {
	l := newLedger(t)
	l.ok(0, newest("a"), newest("b"), submit("j1", movable(1)))
	slow := l.s.Leases.Get(l.at("j1", "b", 0))
	stop := &MoveShard{Fence: slow.Fence, Stop: true}
	r := l.ok(0, stop, stop, grant("j1", 0, 0), &Checkpoint{Ref: slow.Ref, Fence: slow.Fence, Seq: 1})
	if r[0].Existed || !r[1].Existed || r[2].Fences[0] != 0 {
		t.Fatalf("while the first holder has its lease: %+v", r)
	}
	l.ok(0, moved(slow))
	l.s = reread(t, l.s)
	fast := l.one("j1", 0, 0)
	if sh := l.shard("j1", 0, 0); sh.Fails+sh.Losses > 0 || sh.Checkpoint() == nil {
		t.Errorf("after the move: %+v", sh)
	}
	l.ok(0, &MoveShard{Fence: fast}) // it may still move while it fetches its files
	l.refused("conflict", stop, &MoveShard{Fence: fast, Stop: true})
}

func TestWithoutOnSlowOnlyADownloadingShardMoves(t *testing.T) {
	l := newLedger(t)
	l.ok(0, newest("a"), submit("j1", stage("main", 1)))
	fence := l.one("j1", 0, 0)
	l.refused("conflict", &MoveShard{Fence: fence, Stop: true})
	l.ok(0, &MoveShard{Fence: fence}, &MoveShard{Fence: fence}, exit("j1", 0, 0, fence, 0)) // the files came before the request
	if j := l.s.Jobs.Get("j1"); j.State != task.JobSucceeded || j.Stages[0].Moves != 1 || j.Shard(0, 0).Move() != (Move{Asked: fence}) {
		t.Errorf("%+v", j)
	}
}

func TestABroadcastDoesNotMove(t *testing.T) {
	l, st := newLedger(t), stage("main", 0)
	st.Broadcast = true
	l.ok(0, newest("a"), submit("j1", st))
	l.refused("conflict", &MoveShard{Fence: l.one("j1", 0, 0)})
}

func onceStage(attempts int) task.StageSpec {
	st := stage("main", 1)
	st.OnStop = task.OnStopFail
	st.Retry.Attempts = attempts
	st.Retry.LeaseLosses = 10
	return st
}

// startsOnce adds a job with on_stop: fail. Its task is given back before it has begun, and is then stopped.
func (w laterWork) startsOnce() {
	w.must(submit("jonce", onceStage(1)))
	lease := w.lease("jonce", 0)
	unbegun := task.Report{Job: "jonce", Fence: lease.Fence, Outcome: task.Outcome{End: task.EndDrained}, NotBegun: true}
	w.must(&Report{Node: lease.Node, Ended: []task.Report{unbegun}})
	w.end(w.lease("jonce", 0), unproven(task.StopDrain, task.Second))
}

// withOnce returns a ledger in which the only shard of the job "j" is assigned, and the fence of that lease.
func withOnce(t *testing.T, st task.StageSpec) (*ledger, task.Fence) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j", st))
	return l, l.one("j", 0, 0)
}

func TestATaskThatHasBegunNeverStartsAgain(t *testing.T) {
	for name, o := range map[string]task.Outcome{
		"a drain":            {End: task.EndDrained, Signal: 15},
		"0 after a stop":     unproven(task.StopSleep, task.Second),
		"a shutdown":         {End: task.EndShutdown, ExitCode: 143},
		"a move":             {End: task.EndMoved},
		"a lost lease":       {End: task.EndLeaseLost, Signal: 9},
		"a dead guard":       {End: task.EndGuardDied},
		"no memory":          {End: task.EndOutOfMemory, Signal: 9, Lacks: task.Need{Kind: task.NeedMemory}},
		"a full disk":        {End: task.EndExited, ExitCode: 1, Lacks: task.Need{Kind: task.NeedDisk}},
		"no room for a file": {End: task.EndNoRoom},
		"exit code 75":       {End: task.EndExited, ExitCode: task.TempFail},
		"task defer":         {End: task.EndDeferred, Wait: task.Second},
	} {
		l, fence := withOnce(t, onceStage(3))
		events := l.endAs(fence, o)
		sh := l.shard("j", 0, 0)
		if sh.State != task.ShardFailed || !hasReason(events, task.NoSecondStart) {
			t.Errorf("%s: the shard is %s; events %+v", name, sh.State, events)
		}
		if got := sh.History()[0].Outcome; got != o {
			t.Errorf("%s: the outcome %+v has become %+v", name, o, got)
		}
	}
}

func TestOnlyOwnFailuresOfATaskThatStartsOnceAreRetried(t *testing.T) {
	for _, code := range []int{1, 69, task.NotFound} {
		for attempts, want := range map[int]task.ShardState{1: task.ShardFailed, 2: task.ShardPending} {
			l, fence := withOnce(t, onceStage(attempts))
			l.endAs(fence, task.Outcome{End: task.EndExited, ExitCode: code})
			sh := l.shard("j", 0, 0)
			if sh.State != want || sh.Fails != 1 || l.s.Jobs.Get("j").FailedByStop(0, 0) {
				t.Errorf("exit %d with %d attempts: %+v", code, attempts, sh)
			}
		}
	}
}

func TestATaskThatHasNotBegunGoesElsewhere(t *testing.T) {
	for name, c := range map[string]struct {
		end         func(*ledger, task.Fence)
		ifConfirmed task.ShardState
	}{
		"its worker says so": {ifConfirmed: task.ShardPending, end: func(l *ledger, fence task.Fence) {
			l.ok(0, &Report{Node: "a", Ended: []task.Report{{Job: "j", Fence: fence, Outcome: task.Outcome{End: task.EndDrained}, NotBegun: true}}})
		}},
		"its node restarts": {ifConfirmed: task.ShardFailed, end: func(l *ledger, _ task.Fence) {
			l.ok(0, nodeAt("a", 2, Level))
		}},
		"its lease expires": {ifConfirmed: task.ShardFailed, end: func(l *ledger, fence task.Fence) {
			for l.s.Leases.Get(fence) != nil {
				l.ok(MaxElapsed, &Expire{Fences: []task.Fence{fence}})
			}
		}},
	} {
		for isConfirmed, want := range map[bool]task.ShardState{false: task.ShardPending, true: c.ifConfirmed} {
			l, fence := withOnce(t, onceStage(1))
			if isConfirmed {
				l.ok(0, &Renew{Node: "a", Incarnation: 1, Fences: []task.Fence{fence}})
			}
			c.end(l, fence)
			if got := l.shard("j", 0, 0).State; got != want {
				t.Errorf("%s, confirmed %v: the shard is %s, want %s", name, isConfirmed, got, want)
			}
		}
	}
}

func TestACancelledTaskThatStartsOnceIsNoFailure(t *testing.T) {
	l, fence := withOnce(t, onceStage(1))
	l.ok(0, &CancelJob{Job: "j"})
	l.endAs(fence, task.Outcome{End: task.EndCancelled, Signal: 15})
	if got := l.s.Jobs.Get("j").State; got != task.JobCancelled {
		t.Errorf("the job is %s", got)
	}
}

func TestNoItemOfABatchThatStartsOnceRunsTwice(t *testing.T) {
	oneByOne := batchStage(9, 9)
	oneByOne.OnStop = task.OnStopFail
	oneByOne.Retry.Attempts = 1
	allAtOnce := oneByOne
	allAtOnce.Run, allAtOnce.Command = "", []string{"work", "${LANJOBS_ITEMS}"}
	lost := task.Outcome{End: task.EndLeaseLost}
	for name, c := range map[string]struct {
		stage    task.StageSpec
		reader   task.Reader
		position int64
		end      task.Outcome
		want     string
	}{
		"a lost machine":   {oneByOne, "", 3, lost, "0-2 succeeded 0, 3-3 failed 0, 4-8 pending 0"},
		"output in order":  {oneByOne, task.ReaderInOrder, 3, lost, "0-2 failed 0, 3-3 failed 0, 4-8 pending 0"},
		"it is not halved": {allAtOnce, "", -1, task.Outcome{End: task.EndExited, ExitCode: 1}, "0-8 failed 1"},
	} {
		l := newLedger(t)
		l.ok(0, newest("a"), edited(submit("j1", c.stage), func(s *task.Spec) { s.Reader = c.reader }))
		fence := l.one("j1", 0, 0)
		for at := range c.position + 1 {
			l.ok(1, next(0, 0, fence, at))
		}
		l.endAs(fence, c.end)
		if got := l.parts(0); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// The ledger could not tell whether the running task has waited for its first renewal.
func TestOnStopFailCannotBeSetWhileATaskRuns(t *testing.T) {
	l := newLedger(t)
	l.ok(0, newest("a"), submit("j1", stage("main", 1)))
	l.one("j1", 0, 0)
	if results, _ := l.do(0, updateTo(onceStage(1))); results[0].Err == nil {
		t.Error("the update is accepted")
	}
}
