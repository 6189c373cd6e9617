package runner

import (
	"fmt"
	"runtime"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
)

// judgeLeftWork fails a success whose programs had to be killed. After a stop, the attempt only counts as interrupted, because they might
// have finished without it.
func (a *attempt) judgeLeftWork(exit *guard.Exit, o task.Outcome) task.Outcome {
	if exit.CutWork == "" || !a.succeeded(o) {
		return o
	}
	if exit.Reason != "" {
		return outcomeOf(exit)
	}
	return failedAfterAll(o, explainCutWork(runtime.GOOS, exit.CutWork)+". To keep a service running, "+keepService(runtime.GOOS))
}

func keepService(goos string) string {
	if goos == "windows" { // see refuseLeaveRunning
		return "start it as a Windows service"
	}
	return "set leave_running: true"
}

// failedAfterAll turns a success into a permanent failure. why continues the sentence "exit 0, but".
func failedAfterAll(o task.Outcome, why string) task.Outcome {
	o.Message = task.OneLine(fmt.Sprintf("exit %d, but %s", o.ExitCode, why))
	o.ExitCode = task.DataError
	o.AfterStop = ""
	return o
}

// explainCutWork says what to do about the programs of guard.Exit.CutWork. A plain wait would hang after exec > >(tee log).
func explainCutWork(goos, programs string) string {
	cause := "it left programs that still ran after stop_grace, so lanjobs killed them: " + programs
	if goos == "windows" {
		return cause + ". If they do its work, start each with Start-Process -Wait, or in cmd with start /wait. " +
			"Stop a helper like this: $p = Start-Process HELPER -PassThru, and at the end $p | Stop-Process -ErrorAction Ignore"
	}
	return fmt.Sprintf("%s. If they do its work, start each with PROGRAM & pid=$!, and end the script with wait $pid. "+
		"Stop a helper like this: %s. If the helper has children: %s", cause, stopHelper("HELPER"), stopHelperTree(goos, "HELPER"))
}

// stopHelper returns the lines of a script that start a program, and stop it at the end. Without || : the script would fail if the program
// has ended already.
func stopHelper(program string) string { return program + ` & pid=$!; trap 'kill $pid || :' EXIT` }

// stopHelperTree is like stopHelper, but gives the program a process group, and stops all of that. kill 0 would also cut the readers of the
// script's pipes. macOS has no setsid, and dash has no job control without a terminal.
func stopHelperTree(goos, program string) string {
	inOwnGroup := "setsid "
	if goos == "darwin" {
		inOwnGroup = "set -m; "
	}
	return inOwnGroup + program + ` & pid=$!; trap 'kill -TERM -$pid || :' EXIT`
}
