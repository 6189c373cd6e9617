package plan

import (
	"slices"

	"lanjobs/task"
)

// lacksShell reports whether a machine lacks the shell for which a script was written (see shell.WrittenFor). Other interpreters are left
// to the machine, because a job may bring them on its own PATH.
func lacksShell(shell string, n *task.NodeInfo) bool {
	shOnWindows := shell == "sh" && n.OS == "windows"
	decides := shell == "bash" || shell == "pwsh" || shOnWindows
	return decides && len(n.Shells) > 0 && !slices.Contains(n.Shells, shell)
}
