package request

import (
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/task"
)

// attachmentOf implements command.Command.Attachment. A line stands in for a program unless it has a job file or a list. --stdin is no list.
func attachmentOf(sorted []string) command.Attachment {
	l := lineOf(sorted, Environment{})
	g := l.given()
	hasJobFile := len(l.operands) > 0 && !l.hasDash()
	hasList := slices.ContainsFunc([]string{"shards", "each", "lines", "csv"}, g.has) || g.isOn("all") || g.isOn("pipe")
	switch {
	case !g.isOn("attach"):
		return command.Unattached
	case hasJobFile, hasList, slices.ContainsFunc(g["set"], setsList):
		return command.Attached
	}
	return command.AsProgram
}

// setsList reports whether a value of --set gives a command several tasks.
func setsList(setting string) bool {
	key, value, _ := strings.Cut(setting, "=")
	return isWithin(key, "shards") || key == "broadcast" && value != "false"
}

// checkAttach refuses --attach with the flags whose work this command cannot stop.
func checkAttach(g given) error {
	switch {
	case !g.isOn("attach"):
	case g.isOn("detach"):
		return usage("--attach and --detach cannot be used together: an attached job stops when this command exits.")
	case g.has("schedule"):
		return usage("--attach and --schedule cannot be used together: an attached job stops when this command exits.")
	case g.isOn("sync"):
		return usage("--attach and --sync cannot be used together: the next --sync goes on with the jobs of an interrupted one.")
	}
	return nil
}

// IsAttached reports whether the job stops with the command.
func (r *Request) IsAttached() bool { return r.Attach != command.Unattached }

// StandsIn reports whether the caller of the line takes it for the program itself.
func (r *Request) StandsIn() bool { return r.Attach == command.AsProgram }

// StartsOnce reports whether the job gets on_stop: fail. A program with checkpoints is meant to start again.
func (r *Request) StartsOnce() bool {
	choosesOther := r.Sets("on_stop", "checkpoint_every", "checkpoint_files") && r.Set["on_stop"] != string(task.OnStopFail)
	return r.StandsIn() && !choosesOther
}

// EndsWithCaller reports whether the job must end if the command is killed. The next command finds a job with an idempotency key again, so
// that job goes on.
func (r *Request) EndsWithCaller() bool { return r.StartsOnce() && r.Set["idempotency_key"] == "" }

// HasOneAttempt reports whether the output of the job can only be that of one run.
func (r *Request) HasOneAttempt() bool { return r.StartsOnce() && !r.Sets("retry", "retry.attempts") }
