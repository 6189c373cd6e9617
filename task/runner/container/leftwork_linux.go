package container

import (
	"lanjobs/task"
	"lanjobs/task/runner/process"
)

// This file has init's part in letting the programs of an ended command finish.

// finishRemains gives them their process.WorkGrace, and records whether that was enough for a success. A stop ends that time.
func (in *containerInit) finishRemains(session int, end ending) {
	in.finishHandlers()
	go reapUntil(-1) // a program may wait until another one is gone
	hasSucceeded := end.Signal == 0 && in.command.ExitCodes.Meaning(end.Code) == task.ExitOK
	left := process.WorkGrace(in.command.StopGrace, hasSucceeded)
	list := func() []process.Info {
		all, _ := listOthers() // without a list, they are killed at once
		return all
	}
	pause := func() (hasTime bool) {
		<-in.clock.After(min(waitPoll, left))
		in.mu.Lock()
		defer in.mu.Unlock()
		hadTime := left > 0
		if !in.frozen {
			left -= waitPoll
		}
		return hadTime && in.fate.Unaware
	}
	wasStopped := in.isStopped()
	cut, _ := process.Remains{Session: session, List: list}.FinishWork(process.Wait{IsStopped: in.isStopped, Pause: pause})
	if !wasStopped {
		in.finishHandlers()
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if hasSucceeded {
		in.fate.CutWork = cut
	}
}

// isStopped reports whether a signal may have cut the work of the container short.
func (in *containerInit) isStopped() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return !in.fate.Unaware
}
