package command

import (
	"context"
	"slices"
	"strings"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// NoTerminal is the advice for people who want to work on another machine interactively.
var NoTerminal = "Tasks have no terminal, so use ssh for interactive work. To run one command on a machine: " +
	paste.Command(`lanjobs run --on NODE --workdir= -- COMMAND`)

// TimeLimit is the advice for Slurm's --time. The flag --timeout looks like it, but limits only how long a command waits.
const TimeLimit = "To stop each task after 30 minutes, write: --set timeout=30m"

// InsteadOf returns advice for a command of another tool that lanjobs lacks, or "".
func InsteadOf(name string) string {
	switch name {
	case "ps", "top", "htop", "btop", "atop", "w", "who", "tasks", "running", "procs", "processes", "squeue", "qstat":
		return "To see what runs where, and for whom: " + paste.Command("lanjobs ps") + " · to keep it on the screen: " + paste.Command("lanjobs ps --watch")
	case "shell", "ssh", "sh", "bash", "zsh", "attach", "console", "terminal":
		return NoTerminal
	}
	return ""
}

// Meant returns the command that was probably meant by some words which name none below root. These are a subcommand without its group,
// such as "yield", or the word of another tool for stopping a job.
func Meant(root *Command, words []string) report.Step {
	name, rest := words[0], words[1:]
	switch name {
	case "kill", "abort", "terminate", "scancel", "qdel", "bkill":
		return cancelling(rest)
	}
	groups := slices.DeleteFunc(slices.Clone(root.Commands), func(group *Command) bool { return group.Name == "task" || group.Find(name) == nil })
	if len(groups) != 1 {
		return report.Step{}
	}
	if len(rest) == 0 { // its help says what it needs
		rest = []string{"--help"}
	}
	return report.Step{Kind: report.MeantCommand, Command: paste.Command("lanjobs %s %s %s", groups[0].Name, name, rest)}
}

// cancelling returns the step that cancels the jobs among some words. The flags of other tools, such as -9, mean nothing here.
func cancelling(words []string) report.Step {
	jobs := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return word == "" || word[0] == '-' })
	if len(jobs) == 0 {
		jobs = []string{"JOB"}
	}
	return report.Step{Kind: report.MeantJob, Command: paste.Command("lanjobs cancel %s", jobs)}
}

// forMachines has the subcommand of "lanjobs node" that does to a machine what another command does to a job, or to this machine.
var forMachines = map[string]string{"pause": "drain", "stop": "drain", "resume": "resume", "show": "show", "status": "show"}

// WithMeant adds the command that was meant to the error of one that has got a machine for a job, or a job where it takes none.
func (c *Call) WithMeant(ctx context.Context, err error) error {
	verb := forMachines[strings.TrimPrefix(c.Path, "lanjobs ")]
	takesNone := c.Command.Max == 0
	isWrongOperand := exit.Code(err) == exit.NotFound || exit.Code(err) == exit.BadUsage && takesNone
	if err == nil || verb == "" || !isWrongOperand || len(c.Args) != 1 || c.API == nil {
		return err
	}
	var step report.Step
	status := c.API.Status(ctx)
	isNamed := func(n apitype.NodeView) bool { return n.Name == c.Args[0] }
	switch {
	case status != nil && slices.ContainsFunc(status.Nodes, isNamed):
		step = report.Step{Kind: report.MeantMachine, Command: paste.Command("lanjobs node %s %s", verb, c.Args[0])}
	case takesNone && verb == "show":
		step = report.Typing(report.MeantOneJob, paste.Command("lanjobs show %s", c.Args[0]))
	case takesNone:
		step = cancelling(c.Args)
	default:
		return err
	}
	return &exit.Error{Code: exit.Code(err), Detail: detailOf(err), Bare: true, Hint: step.String(), Cause: err}
}

// detailOf returns the text of an error without its hint.
func detailOf(err error) string {
	first, _, _ := strings.Cut(exit.Explain(err), "\n")
	return first
}
