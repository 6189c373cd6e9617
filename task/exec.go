package task

import "strings"

// An exec is the job of lanjobs exec: one command that runs beside a running task, its target, in that task's folder. It is outside the
// order of jobs. No slot, queue or drain holds it back, and if it cannot start at once, it does not start at all.

// ExecName is the name of every exec.
const ExecName = "exec"

const (
	execStartWithin = 10 * Second // ends an exec that nobody has cancelled, because its caller was killed
	execStopGrace   = 5 * Second
	execPriority    = 50 // that of any job; it decides nothing
)

// IsExec reports whether the job is an exec.
func (s *Spec) IsExec() bool { return s.Target != 0 }

// NewExec returns the job that runs a command beside an attempt. The program gets its arguments as they are.
func NewExec(target Fence, words []string) *Spec {
	stage := StageSpec{
		Name:      DefaultStage,
		When:      WhenSuccess,
		Shards:    1,
		Resources: Resources{NoSlot: true},
		OnYield:   OnYieldRelease, // frozen, it would leave its caller waiting
		OnStop:    OnStopFail,
		Lease:     AutoLease(),
		Retry:     DefaultRetry(),
		Success:   Success{Percent: 100},
	}
	stage.Command, stage.Env = LiteralCommand(words)
	stage.Lease.StopGrace = execStopGrace
	stage.Retry.Attempts = 1
	return &Spec{
		Name:        ExecName,
		Queue:       DefaultQueue,
		Priority:    execPriority,
		KeyWindow:   Day,
		StartWithin: execStartWithin,
		Retain:      Day,
		Stages:      []StageSpec{stage},
		Reader:      ReaderLive,
		Target:      target,
	}
}

// tildeVar is the variable through which an argument keeps its leading ~. A job file has no escape for that.
const tildeVar = "LITERAL_TILDE"

// LiteralCommand returns the command and the env of a stage whose program gets some words as they are.
func LiteralCommand(words []string) (command []string, env []KV) {
	command = Map(words, EscapeVars)
	for i, word := range command {
		if strings.HasPrefix(word, "~/") || strings.HasPrefix(word, `~\`) {
			command[i] = "${" + tildeVar + "}" + word[1:]
			env = []KV{{Name: tildeVar, Value: "~"}}
		}
	}
	return command, env
}
