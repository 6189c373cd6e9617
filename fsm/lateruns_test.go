package fsm

import (
	"testing"

	"lanjobs/task"
)

// lateLedger has the machine a, and the schedule "heavy" with missed_within: 1h and a cleanup. Its wall clock moves only by hand.
type lateLedger struct{ *ledger }

func newLateLedger(t *testing.T, isStrict bool, overlap task.Overlap) lateLedger {
	l := lateLedger{newLedger(t)}
	work, cleanup := stage("main", 1), stage("cleanup", 1, "main")
	work.Strict = isStrict
	cleanup.When = task.WhenAlways
	l.atMinute(0, newestNode("a", 1), edited(scheduled("heavy", overlap, work, cleanup), func(s *task.Spec) { s.Schedule.MissedWithin = task.Hour }))
	return l
}

func newestNode(id string, incarnation uint64) *RegisterNode {
	n := node(id, incarnation)
	n.Info.Level = Level
	return n
}

func (l lateLedger) atMinute(minute int64, cs ...Command) {
	l.t.Helper()
	l.i++
	results, _ := l.s.ApplyEntry(l.i, &Entry{Wall: minute * int64(task.Minute), Leader: "n1", Commands: cs})
	for i, r := range results {
		if r.Err != nil {
			l.t.Fatalf("%T refused: %v", cs[i], r.Err)
		}
	}
	if err := l.s.Check(); err != nil {
		l.t.Fatal(err)
	}
}

func heavyRun(id task.JobID, minute int64) *FireSchedule {
	return &FireSchedule{Name: "heavy", Nominal: string(id), Due: minute * int64(task.Minute), Job: id}
}

func TestMissedWithinDropsRunWhoseMachineWasOff(t *testing.T) {
	off, on, boot := &SetOnline{Node: "a"}, &SetOnline{Node: "a", Online: true}, newestNode("a", 2)
	run := heavyRun("run", 10)
	manual := &FireSchedule{Name: "heavy", Nominal: task.ManualRun + "1", Due: run.Due, Job: "run", Manual: true}
	for _, c := range []struct {
		name      string
		isLenient bool
		before    []Command
		minute    int64
		then      Command
		isDropped bool
	}{
		{name: "it wakes too late", before: []Command{off, run}, minute: 71, then: on, isDropped: true},
		{name: "it boots too late", before: []Command{off, run}, minute: 71, then: boot, isDropped: true},
		{name: "nobody has noticed that it was off", before: []Command{run}, minute: 71, then: boot, isDropped: true},
		{name: "the next run is due", before: []Command{off, run}, minute: 71, then: heavyRun("next", 71), isDropped: true},
		{name: "it boots in time", before: []Command{off, run}, minute: 70, then: boot},
		{name: "a schedule of an earlier release", isLenient: true, before: []Command{off, run}, minute: 71, then: boot},
		{name: "a triggered run", before: []Command{off, manual}, minute: 71, then: boot},
		{name: "a retried run", before: []Command{off, run, &CancelJob{Job: "run"}, &RetryJob{Job: "run", RequestID: "again"}}, minute: 71, then: boot},
		{name: "it waits for a slot", before: []Command{run}, minute: 71, then: heavyRun("next", 71)},
		{name: "it registers with a new leader", before: []Command{run}, minute: 71, then: newestNode("a", 1)},
		{name: "another machine was on", before: []Command{newestNode("b", 1), off, run}, minute: 71, then: boot},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLateLedger(t, !c.isLenient, task.OverlapSkip)
			l.atMinute(10, c.before...)
			l.atMinute(c.minute, c.then)
			state, missed := l.s.Jobs.Get("run").State, l.s.Schedules.Get("heavy").Missed
			if (state == task.JobCancelled) != c.isDropped || (missed == 1) != c.isDropped {
				t.Errorf("the run is %s, and %d are missed; want dropped: %v", state, missed, c.isDropped)
			}
			if _, isNext := c.then.(*FireSchedule); isNext && (l.s.Jobs.Get("next") != nil) != c.isDropped {
				t.Errorf("the next run exists: %v, want %v", !c.isDropped, c.isDropped)
			}
		})
	}
}

func TestMissedWithinSparesOnlyRunThatHasBegun(t *testing.T) {
	for _, hasBegun := range []bool{false, true} {
		l := newLateLedger(t, true, task.OverlapSkip)
		l.atMinute(10, heavyRun("run", 10), grant("run", 0, 0))
		if hasBegun {
			l.atMinute(10, &Renew{Node: "a", Incarnation: 1, Fences: []task.Fence{l.shard("run", 0, 0).Fence}})
		}
		l.atMinute(71, newestNode("a", 2))
		if got := l.shard("run", 0, 0).State; (got == task.ShardPending) != hasBegun {
			t.Errorf("begun: %v; the task is %s", hasBegun, got)
		}
	}
}

func TestQueuedRunIsAsLateAsTheOneBeforeIt(t *testing.T) {
	l := newLateLedger(t, true, task.OverlapQueue)
	l.atMinute(10, &SetOnline{Node: "a"}, heavyRun("run", 10))
	l.atMinute(20, heavyRun("queued", 20))
	l.atMinute(81, newestNode("a", 2))
	if missed, current := l.s.Schedules.Get("heavy").Missed, l.s.CurrentRun("heavy"); missed != 2 || current != "" {
		t.Errorf("%d runs are missed and %q is current, want 2 and none", missed, current)
	}
}
