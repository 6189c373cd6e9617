package fsm

import (
	"testing"

	"lanjobs/task"
)

// afterCrash registers the node "a" of the newest level after one crash. A row of 0 stands for a loss of power.
func (l *ledger) afterCrash(row int) *Care {
	c := restart("a", l.s.Nodes.Get("a").Incarnation+1, 1)
	c.Info.Level = Level
	c.Row = &CrashRow{Length: row}
	l.ok(0, c)
	return &l.s.Nodes.Get("a").Care
}

func withNewestNode(t *testing.T) *ledger {
	l, a := newLedger(t), node("a", 1)
	a.Info.Level = Level
	l.ok(0, a)
	return l
}

// A shard may be what takes the whole machine down. See "dangerous shards stop" in cli/tests/rules/LAWS.md.
func TestLossOfPowerCountsForTheShardButNotForTheNode(t *testing.T) {
	l := withNewestNode(t)
	l.ok(0, submit("j", stage("main", 1)))
	for range maxNodeDowns {
		for range 60 { // the shard waits before its next attempt
			l.ok(MaxElapsed)
		}
		g := grant("j", 0, 0)
		g.Incarnation = l.s.Nodes.Get("a").Incarnation
		l.ok(0, g)
		l.afterCrash(0)
	}
	if state := l.s.Jobs.Get("j").State; state != task.JobFailed {
		t.Errorf("the job is %s", state)
	}
	if first := l.s.Jobs.Get("j").Shard(0, 0).History()[0]; first.Outcome.String() != task.MachineWentDown {
		t.Errorf("the first attempt: %s", first.Outcome)
	}
	for range task.UnstableAfter {
		if c := l.afterCrash(0); c.Unstable || c.Crashes != 0 {
			t.Fatalf("%+v", c)
		}
	}
}

func TestWaitOfAnUnstableNodeGrowsAndIsForgotten(t *testing.T) {
	l := withNewestNode(t)
	wait := func() task.Millis {
		l.ok(0, &SetNode{Node: "a", Action: NodeClear})
		l.afterCrash(1)
		l.afterCrash(2)
		return l.afterCrash(3).StableAt() - l.s.Uptime
	}
	for _, minutes := range []task.Millis{10, 20, 40, 80, 160, 320, 640, 1280, 1440, 1440, 1440, 1440} {
		if have := wait(); have != minutes*task.Minute {
			t.Fatalf("waits %s, want %d minutes", have.Duration(), minutes)
		}
	}
	l.s.Uptime += marksForgottenAfter
	if have := wait(); have != firstCrashWait {
		t.Fatalf("waits %s after a calm week", have.Duration())
	}
	end := l.s.Nodes.Get("a").Care.StableAt()
	l.s.Uptime += task.Minute
	if at := l.afterCrash(0).StableAt(); at != end {
		t.Errorf("a loss of power moves the end from %d to %d", end, at)
	}
	if at := l.afterCrash(1).StableAt(); at != end+task.Minute {
		t.Errorf("a further crash moves the end from %d to %d", end, at)
	}
}
