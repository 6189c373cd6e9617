//go:build unix

package process

import (
	"slices"
	"strings"
)

// IsSharedAgent reports whether a detached process serves all programs of its user, who find it at a fixed address. Any task may be using
// it, whichever has started it.
func IsSharedAgent(p Info) bool {
	if p.Name == "ssh" { // control_persist_detach in OpenSSH's ssh.c gives the master of ControlPersist this title
		return slices.ContainsFunc(readArguments(p.PID), func(arg string) bool { return strings.Contains(arg, "[mux]") })
	}
	return slices.Contains(gnupgAgents, p.Name)
}

// SplitAgents takes the shared agents, with their descendants, out of the processes of a command. One that has a parent among them, or is in
// the command's session, has not detached itself, and belongs to the command.
func SplitAgents(procs []Info, session int) (own, agents []Info) {
	isOfAgent := map[int]bool{}
	for _, tree := range treesOf(procs) {
		if tree[0].SID == session || !IsSharedAgent(tree[0]) {
			continue
		}
		agents = append(agents, tree...)
		for _, p := range tree {
			isOfAgent[p.PID] = true
		}
	}
	own = slices.DeleteFunc(slices.Clone(procs), func(p Info) bool { return isOfAgent[p.PID] })
	return own, agents
}

// isExpendable reports whether nobody will miss a process once its task has ended.
func isExpendable(p Info) bool {
	isCredentialCache := func(arg string) bool { return strings.HasSuffix(arg, "credential-cache--daemon") }
	if strings.HasPrefix(p.Name, "git") && slices.ContainsFunc(readArguments(p.PID), isCredentialCache) {
		return true
	}
	return p.Dying || slices.Contains(otherHelpers, p.Name)
}

// AreHelpers reports whether nobody will miss some processes once their task has ended.
func AreHelpers(procs []Info) bool {
	return !slices.ContainsFunc(procs, func(p Info) bool { return !isExpendable(p) })
}
