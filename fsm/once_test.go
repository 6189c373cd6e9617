package fsm

import (
	"testing"

	"lanjobs/task"
)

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
