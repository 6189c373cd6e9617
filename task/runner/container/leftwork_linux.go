package container

import (
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/runner/process"
)

// This file has init's part in letting the programs of an ended command finish.

// finishRemains gives them the command's stop_grace, and records whether that was enough.
func (in *containerInit) finishRemains(session, stderr int, end ending) {
	in.finishHandlers()
	hasSucceeded := end.Signal == 0 && in.command.ExitCodes.Meaning(end.Code) == task.ExitOK
	if in.command.Strict && hasSucceeded {
		in.finishWork(session)
	} else {
		in.finishPipes(session, stderr)
	}
}

func (in *containerInit) finishWork(session int) {
	go reapUntil(-1) // a program may wait until another one is gone
	wasStopped := in.isStopped()
	end := in.remains(session, max(in.command.StopGrace.Duration(), process.LeastWorkGrace)).FinishWork(in.isStopped)
	if !wasStopped {
		in.finishHandlers()
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.fate.CutWork = end.CutNames()
}

// finishPipes names the readers that need longer on the command's stderr.
func (in *containerInit) finishPipes(session, stderr int) {
	end := in.remains(session, in.command.StopGrace.Duration()).FinishPipes()
	if note := end.PipeNote(); note != "" {
		_, _ = unix.Write(stderr, []byte(note)) // fails only if the node has given up the attempt
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.fate.CutPipe = end.IsCut()
}

// remains returns the other processes of the container, with the time that is left for them. A stop ends that time.
func (in *containerInit) remains(session int, left time.Duration) process.Remains {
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
	return process.Remains{Session: session, List: list, Pause: pause}
}

// isStopped reports whether a signal may have cut the work of the container short.
func (in *containerInit) isStopped() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return !in.fate.Unaware
}
