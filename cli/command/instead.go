package command

import "lanjobs/task/text/paste"

// NoTerminal is the advice for people who want to work on another machine interactively.
var NoTerminal = "Tasks have no terminal, so use ssh for interactive work. To run one command on a machine: " +
	paste.Command(`lanjobs run --on NODE --workdir "" -- COMMAND`)

// InsteadOf returns advice for a command of another tool that lanjobs lacks, or "".
func InsteadOf(name string) string {
	switch name {
	case "ps", "top", "htop", "btop", "atop", "w", "who", "tasks", "running", "procs", "processes", "squeue", "qstat":
		return "To see what runs where, and for whom: " + paste.Command("lanjobs ps") + " · to keep it on the screen: " + paste.Command("lanjobs ps --watch")
	case "shell", "ssh", "exec", "sh", "bash", "zsh", "attach", "console", "terminal":
		return NoTerminal
	}
	return ""
}
