package runner

import (
	"lanjobs/task"
	"lanjobs/task/runner/guard"
)

// judgeShell explains the failures of the strict shell.
func (r *Runner) judgeShell(a *attempt, exit *guard.Exit, o task.Outcome) task.Outcome { return o }
