package worker

import (
	"time"

	"lanjobs/task"
	"lanjobs/task/policy/yield"
)

// yieldState holds the facts that decide what happens to an attempt when its machine yields. leases.mu guards it.
type yieldState struct {
	onYield    task.OnYield
	holdsGPU   bool
	takesItems bool          // the task takes its items one by one, so that only the current one is lost
	ran        time.Duration // how long the task had run at since
	since      task.Boot     // when the task was started, found after a restart, frozen or thawed
	frozen     bool
	released   bool // the attempt was stopped because the machine yields
}

func (y *yieldState) learn(stage *task.StageSpec) {
	y.onYield, y.holdsGPU = stage.OnYield, stage.Resources.Cards() > 0
	asksForItems := stage.Size > 0 && !stage.TakesAllItems()
	y.takesItems = y.takesItems || asksForItems || stage.TakesNumbers()
}

// yieldStep says what to do with an attempt. OnYieldFinish means that it runs, after a thaw if necessary.
type yieldStep struct {
	attempt     *attempt
	do          task.OnYield
	grace       task.Millis // for a release, which also replaces a freeze that is not possible
	provisional bool        // the stage's on_yield is not known yet, so the attempt must not be released
}

// specWait is how long a restarted node that yields waits for the spec of a running task. Then it freezes the task, which loses no work.
const specWait = 10 * time.Second

// yielding reports whether the machine yields to its owner.
func (l *leases) yielding() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.yields
}

// yieldSteps records whether the machine yields, and returns what to do with its attempts. It leaves out those that simply run on.
func (l *leases) yieldSteps(causes []task.YieldCause, now task.Boot) (steps []yieldStep) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.yields = len(causes) > 0
	isAffected := func(a *attempt) bool {
		goesOn := !a.over() && !a.stop.told
		return goesOn && (l.yields || a.yield.frozen)
	}
	for _, a := range l.where(isAffected) {
		y, step := &a.yield, yieldStep{attempt: a, do: task.OnYieldFinish}
		t := yield.Task{OnYield: y.onYield, StopGrace: ownGrace(a), Resumes: y.takesItems || a.writes.checkpoint.Load() != nil, HoldsGPU: y.holdsGPU, Ran: y.ran}
		t.StartsOnce = a.startsOnce
		if y.frozen {
			t.Frozen = now.Sub(y.since)
		} else if a.phase == phaseRunning {
			t.Ran += now.Sub(y.since)
		}
		switch {
		case !l.yields:
		case !a.live():
			step.do = task.OnYieldRelease
		case !a.lacksSpec:
			step.do, step.grace = yield.Choose(t, causes)
		case y.frozen || now.Sub(y.since) >= specWait:
			step.do, step.provisional = task.OnYieldFreeze, true
		}
		if step.do != task.OnYieldFinish || y.frozen {
			steps = append(steps, step)
		}
	}
	return steps
}

func (l *leases) setFrozen(a *attempt, frozen bool, now task.Boot) {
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

// release stops an attempt as a drain does.
func (l *leases) release(a *attempt, grace task.Millis, now task.Boot) ([]stopOrder, []task.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case a.over() || a.stop.told:
		return nil, nil
	case !a.live():
		l.endUnstarted(a)
		return nil, []task.Report{notBegunReport(&a.Assignment, yieldOutcome())}
	}
	a.yield.released = true
	return a.orderStop(task.StopDrain, grace, now), nil
}

// tookItem records that a task takes its items one by one. The text of its script may not have shown that.
func (l *leases) tookItem(t task.Fence) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if a := l.attempts[t]; a != nil {
		a.yield.takesItems = true
	}
}
