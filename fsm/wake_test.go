package fsm

import (
	"testing"

	"lanjobs/task"
)

var wakes = task.WakeReport{Allowed: true, NoPacket: "it is on Wi-Fi", Zone: 3600, Alarm: 1e12, Schedule: "nightly"}

func exitOf(l *Lease, code int) *Report {
	o := task.Outcome{End: task.EndExited, ExitCode: code}
	return &Report{Node: l.Node, Ended: []task.Report{{Job: l.Ref.Job, Shard: l.Ref.Shard, Fence: l.Fence, Outcome: o}}}
}

// wake adds a machine that may be woken, an attempt that fails just after a waking, and a try to wake the machine.
func (w laterWork) wake() {
	w.must(submit("jwake", stage("main", 1)))
	l := w.lease("jwake", 0)
	id := l.Node
	w.must(&ReportWake{Node: id, Incarnation: w.s.Nodes.Get(id).Incarnation, Report: wakes}, &NodeWoke{Node: id}, exitOf(l, 1))
	w.must(&SetOnline{Node: id, Reason: task.ReasonAsleep}, &WakeNode{Node: id, Reason: "shards wait"}, &SetOnline{Node: id, Online: true})
}

func TestFailureJustAfterAWakingUsesNoAttempt(t *testing.T) {
	for name, c := range map[string]struct {
		report       task.WakeReport
		begins, runs task.Millis
		code         int
		free         bool
	}{
		"fails at once":             {wakes, 0, task.Second, 1, true},
		"finds no input":            {wakes, task.Minute, task.Second, 66, true},
		"waits long for its share":  {wakes, task.Minute, 3 * task.Minute, 1, true},
		"begins later":              {wakes, task.Settling, task.Second, 1, false},
		"fails much later":          {wakes, 0, 10 * task.Minute, 1, false},
		"on a machine without wake": {task.WakeReport{}, 0, task.Second, 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			l, st := newLedger(t), stage("main", 1)
			st.Retry.Attempts = 1
			pass := func(d task.Millis) {
				for ; d > 0; d -= task.Second {
					l.ok(task.Second)
				}
			}
			attempt := func(runs task.Millis) {
				l.ok(0, grant("j1", 0, 0))
				pass(runs)
				l.ok(0, exitOf(l.s.Leases.Of("a")[0], c.code))
			}
			l.ok(0, nodeAt("a", 1, Level), &ReportWake{Node: "a", Incarnation: 1, Report: c.report}, submit("j1", st), &NodeWoke{Node: "a"})
			woke := l.s.Clock
			pass(c.begins)
			attempt(c.runs)
			sh := l.shard("j1", 0, 0)
			if free := sh.State == task.ShardPending; free != c.free {
				t.Fatalf("the shard is %s", sh.State)
			}
			if !c.free {
				return
			}
			if again := max(sh.Due, l.s.Clock).Sub(woke); again != max(task.Settling, c.begins+c.runs) {
				t.Errorf("the shard may run again %s after the waking", again.Duration())
			}
			pass(task.Settling)
			if attempt(0); l.shard("j1", 0, 0).State != task.ShardFailed {
				t.Error("the second failure was free too")
			}
		})
	}
}

func TestWakingResetsTriesAndRestartResetsPermission(t *testing.T) {
	l, try := newLedger(t), &WakeNode{Node: "a"}
	asleep := &SetOnline{Node: "a", Reason: task.ReasonAsleep}
	l.ok(0, nodeAt("a", 1, Level), &ReportWake{Node: "a", Incarnation: 1, Report: wakes})
	l.refused("conflict", try)
	l.ok(0, asleep, try, try, try)
	if w := l.s.Nodes.Get("a").Wake; w.Failed(l.s.Uptime) || !w.Failed(l.s.Uptime+task.WakeWait) {
		t.Errorf("the third try must get its time: %+v", w)
	}
	if l.ok(0, &SetOnline{Node: "a", Online: true}); l.s.Nodes.Get("a").Wake != (Wake{WakeReport: wakes}) {
		t.Errorf("after the waking: %+v", l.s.Nodes.Get("a").Wake)
	}
	l.ok(0, nodeAt("a", 2, Level), &ReportWake{Node: "a", Incarnation: 1, Report: wakes}, asleep)
	l.refused("conflict", try)
}
