package worker

import (
	"time"

	"lanjobs/task"
	"lanjobs/task/policy/yield"
)

// yieldState holds the facts that decide what happens to an attempt when its machine yields. leaseTable.mu guards it.
type yieldState struct {
	onYield    task.OnYield
	holdsGPU   bool
	takesItems bool          // the task takes its items one by one, so that only the current one is lost
	ran        time.Duration // the task's run time up to since, without the time that it was frozen
	since      task.Boot     // when the task was started, found after a restart, frozen or thawed
	frozen     bool
	released   bool // the attempt was stopped because the machine yields
}

// applyStage copies the settings that matter for yielding from the attempt's stage.
func (y *yieldState) applyStage(stage *task.StageSpec) {
	y.onYield, y.holdsGPU = stage.OnYield, stage.Resources.Cards() > 0
	asksForItems := stage.Size > 0 && !stage.TakesAllItems()
	y.takesItems = y.takesItems || asksForItems || stage.TakesNumbers()
}

// yieldStep is the action to take on one attempt: freeze it, release it, or, with OnYieldFinish, let it run, after a thaw if necessary.
type yieldStep struct {
	attempt     *attempt
	action      task.OnYield
	grace       task.Millis // for a release, which also replaces a freeze that is not possible
	provisional bool        // the stage's on_yield is not known yet, so the attempt must not be released
}

// specWait is how long a restarted node that yields waits for the spec of a running task. Then it freezes the task, which loses no work.
const specWait = 10 * time.Second

// yielding reports whether the machine yields to its owner.
func (l *leaseTable) yielding() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.yields
}

// yieldSteps records whether the machine yields to its owner, which it does if causes is not empty. It returns the action for each attempt that
// must be frozen, released or thawed, and omits the attempts that just keep running.
func (l *leaseTable) yieldSteps(causes []task.YieldCause, now task.Boot) (steps []yieldStep) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.yields = len(causes) > 0
	isAffected := func(a *attempt) bool {
		goesOn := !a.isOver() && !a.stop.requested
		return goesOn && (l.yields || a.yield.frozen)
	}
	for _, a := range l.filterLocked(isAffected) {
		y, step := &a.yield, yieldStep{attempt: a, action: task.OnYieldFinish}
		t := yield.Task{OnYield: y.onYield, StopGrace: stageGrace(a), Resumes: y.takesItems || a.writes.checkpoint.Load() != nil, HoldsGPU: y.holdsGPU, Ran: y.ran}
		t.StartsOnce = a.startsOnce
		if y.frozen {
			t.Frozen = now.Sub(y.since)
		} else if a.phase == phaseRunning {
			t.Ran += now.Sub(y.since)
		}
		switch {
		case !l.yields:
		case !a.live():
			step.action = task.OnYieldRelease
		case !a.lacksSpec:
			step.action, step.grace = yield.Choose(t, causes)
		case y.frozen || now.Sub(y.since) >= specWait:
			step.action, step.provisional = task.OnYieldFreeze, true
		}
		if step.action != task.OnYieldFinish || y.frozen {
			steps = append(steps, step)
		}
	}
	return steps
}

// setFrozen records that an attempt was frozen or thawed at now, and updates its accumulated run time.
func (l *leaseTable) setFrozen(a *attempt, frozen bool, now task.Boot) {
	l.mu.Lock()
	defer l.mu.Unlock()
	y := &a.yield
	if y.frozen == frozen {
		return
	}
	if frozen {
		y.ran += now.Sub(y.since)
	}
	y.frozen, y.since = frozen, now
}

// yieldOutcome is the outcome of an attempt that a yielding machine gives back.
func yieldOutcome() task.Outcome {
	return task.Outcome{End: task.EndDrained, Message: "its machine yields to its owner"}
}

// release gives an attempt's shard back because the machine yields. It returns a stop order with the grace period for an attempt with a process,
// a report for one that has not started, and nothing for one that is stopping or has ended.
func (l *leaseTable) release(a *attempt, grace task.Millis, now task.Boot) ([]stopOrder, []task.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case a.isOver() || a.stop.requested:
		return nil, nil
	case !a.live():
		l.endUnstarted(a)
		return nil, []task.Report{notBegunReport(&a.Assignment, yieldOutcome())}
	}
	a.yield.released = true
	return a.orderStop(task.StopDrain, grace, now), nil
}

// markTakesItems records that a task takes its items one by one, so that releasing it loses only the current item. The text of its script may
// not have shown that.
func (l *leaseTable) markTakesItems(t task.Fence) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if a := l.attempts[t]; a != nil {
		a.yield.takesItems = true
	}
}
