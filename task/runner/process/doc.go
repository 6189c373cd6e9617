// Package process lists the processes of this machine, finds those that belong to an attempt, lowers their priority, and kills them.
//
// A command can start a new session, clear its environment or let its parent exit, so no single sign is enough: the package checks session,
// group, environment and parents. It does not know why a process is to be killed. On Windows job objects do this work, and the
// package only tells work from helpers.
package process
