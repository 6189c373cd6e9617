package request

import (
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/task"
)

// attachmentOf implements command.Command.Attachment. With --attach, lanjobs acts as the program itself, unless the invocation has a job
// file or a list. --stdin is not a list.
func attachmentOf(sorted []string) command.Attachment {
	inv := parseInvocation(sorted, Environment{})
	g := inv.flagValues()
	hasJobFile := len(inv.operands) > 0 && !inv.hasDoubleDash()
	hasList := slices.ContainsFunc([]string{"shards", "each", "lines", "csv"}, g.has) || g.isOn("all") || g.isOn("pipe")
	switch {
	case !g.isOn("attach"):
		return command.Unattached
	case hasJobFile, hasList, slices.ContainsFunc(g["set"], setsList):
		return command.Attached
	}
	return command.AsProgram
}

// setsList reports whether a value of --set may give a command several tasks: it sets any key of shards, or turns broadcast on.
func setsList(setting string) bool {
	key, value, _ := strings.Cut(setting, "=")
	return isWithin(key, "shards") || key == "broadcast" && value != "false"
}

// checkAttach refuses --attach together with a flag whose job must outlive this command.
func checkAttach(g flagValues) error {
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

// ActsAsProgram reports whether lanjobs acts as the program itself, for a caller such as make (command.AsProgram).
func (r *Request) ActsAsProgram() bool { return r.Attach == command.AsProgram }

// AsksForQuiet reports whether the invocation has --quiet. The screen cannot tell, because a request that acts as its program is quiet anyway.
func (r *Request) AsksForQuiet() bool { return r.invocation.flagValues().isOn("quiet") }

// StartsOnce reports whether the job gets on_stop: fail, so that an interrupted task is not restarted. A program with checkpoints is meant
// to restart.
func (r *Request) StartsOnce() bool {
	choosesOther := r.Sets("on_stop", "checkpoint_every", "checkpoint_files") && r.Set["on_stop"] != string(task.OnStopFail)
	return r.ActsAsProgram() && !choosesOther
}

// EndsWithCaller reports whether the job must end if this command is killed. A job with an idempotency key keeps running, because the next
// invocation attaches to it again.
func (r *Request) EndsWithCaller() bool { return r.StartsOnce() && r.Set["idempotency_key"] == "" }

// HasOneAttempt reports whether the task is neither restarted nor retried, so that all output comes from a single attempt.
func (r *Request) HasOneAttempt() bool { return r.StartsOnce() && !r.Sets("retry", "retry.attempts") }
