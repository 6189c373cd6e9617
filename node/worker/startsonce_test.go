package worker

import (
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner"
)

func startsOnce(s *task.StageSpec) { s.OnStop = task.OnStopFail }

// Another task that handles SIGTERM would be stopped, and one that does not would have only restartLease.
func TestATaskThatStartsOnceOutlivesARestartOfItsNode(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
		l.g.look(func() { startsOnce(&l.g.specs["j1"].Stages[0]) })
		n := l.node(1, 1, lasting(3*time.Minute))
		n.r.guard = true
		n.r.heeds = true
		l.runs(n, 1)
		l.confirmed(1)
		n.leave(t, true)
		l.sleep(2 * restartLease.Duration())
		n.back()
		l.until(5*time.Minute, "done", l.succeeded(1))
		if n.r.began() != 1 || len(n.r.stopped()) != 0 {
			t.Errorf("%d starts, stops %v", n.r.began(), n.r.stopped())
		}
	})
}

func TestOnlyAnAttemptWithoutAProcessIsReportedAsNotBegun(t *testing.T) {
	l := newLeaseTable(&leaderLink{}, nil, nil)
	for fence, phase := range []phase{phaseQueued, phasePreparing, phaseConfirming, phaseStarting, phaseRunning} {
		a := newAttempt(task.Assignment{Fence: task.Fence(fence)})
		a.phase = phase
		l.put(a)
	}
	_, ends := l.stopMatching(everyAttempt, task.StopDrain, stageGrace, 0)
	if len(ends) != 3 {
		t.Fatalf("%+v", ends)
	}
	for _, r := range ends {
		if !r.NotBegun {
			t.Errorf("%+v", r)
		}
	}
	for _, notBegun := range []bool{false, true} {
		if r, _ := l.buildReport(&runner.Exit{NotBegun: notBegun}); r.NotBegun != notBegun {
			t.Errorf("the runner says %v, but the report is %+v", notBegun, r)
		}
	}
}

func TestDeferralKeepsTheExitCodeOfATaskThatStartsOnce(t *testing.T) {
	l := newLeaseTable(&leaderLink{}, nil, nil)
	a := newAttempt(task.Assignment{Fence: 1})
	a.startsOnce = true
	l.put(a)
	l.setDeferred(1, task.Minute)
	r, _ := l.buildReport(&runner.Exit{Assignment: a.Assignment, Outcome: task.Outcome{End: task.EndExited, ExitCode: 3}})
	if r.Outcome.End != task.EndDeferred || r.Outcome.ExitCode != 3 {
		t.Errorf("%+v", r.Outcome)
	}
}
