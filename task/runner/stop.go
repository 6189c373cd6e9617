package runner

import (
	"cmp"

	"lanjobs/task"
	"lanjobs/task/runner/container"
	"lanjobs/task/runner/guard"
)

// This file decides what a task has finished after it was told to stop. See "succeeded means finished" in docs/internals/laws.md.

// judgeStop corrects the outcome of a command. o takes every stop for an interruption, and every other success for a whole one.
func (r *record) judgeStop(e *guard.Exit, o task.Outcome) task.Outcome {
	if e.Reason != "" {
		o = r.judgeZeroAfterStop(e, o)
	}
	succeeded := o.End == task.EndExited && r.ExitCodes.Meaning(o.ExitCode) == task.ExitOK
	if succeeded && e.Late && r.CanMove {
		return lateOutcome(*e)
	}
	if succeeded && e.CutPipe {
		o.AfterStop = task.StopPipe
	}
	return o
}

// lateOutcome returns the outcome of a command that has succeeded after the end of its lease, in the moment between a wake-up and its kill.
// It counts as stopped, because the node has refused its last checkpoints and outputs. A task that cannot move is not judged so: it would
// fail for good, or suspend its machine again. See "a late success does not count" in docs/internals/laws.md.
func lateOutcome(e guard.Exit) task.Outcome {
	e.Reason = cmp.Or(e.Reason, task.StopLeaseLost)
	o := outcomeOf(&e)
	o.Message = "it finished after its lease had ended, so its result does not count"
	return o
}

func (r *record) judgeZeroAfterStop(e *guard.Exit, o task.Outcome) task.Outcome {
	exitedWithZero := e.Began && !e.GuardDied && e.Code == 0 && e.Signal == 0
	if !exitedWithZero || e.OOM || !e.Reason.MayFinish() {
		return o
	}
	if r.LeaveRunning { // its programs were killed, so it must start them again
		return o
	}
	isProven := e.Unaware || r.OnStop == task.OnStopTrust
	if !isProven {
		o.AfterStop = e.Reason
	}
	if isProven || r.assumesFinished() {
		o.End = task.EndExited
		o.Message = "finished after it was told to stop: " + string(e.Reason)
	}
	return o
}

// provesNoStart reports whether an exit shows that the command was never started. Exit.Began alone does not: it is also unset if the
// guard has died, or if the node has killed the task of a guard that hangs.
func provesNoStart(e *guard.Exit) bool {
	return !e.Began && !e.GuardDied && e.Signal == 0
}

// isItemCut reports whether a stop may have cut the current item of a batch short.
func (r *Runner) isItemCut(a *attempt, position int64) bool {
	if a.record.OnStop == task.OnStopTrust {
		return false
	}
	if a.record.Image != "" {
		fate := container.FateOf(r.containers.initSocket(a.x))
		if fate.Unaware || fate.Stopped {
			return !fate.Unaware
		}
	}
	answer, answered := r.askGuard(a, guard.Message{Op: guard.OpTold, From: position})
	if answered {
		return answer.Told
	}
	return exists(a.record.paths(r.cfg).Stop) // the guard hangs, or the task has ended
}
