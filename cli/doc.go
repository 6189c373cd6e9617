// Package cli reads a command line, runs its command and returns the exit code.
//
// It owns the command tree, which urfave/cli parses, help, completion and the manual page. The commands themselves are in the packages below it:
//
//	exit screen system     exit codes and error texts; what is shown; what Unix and Windows do differently
//	reach follow host      the way to a node; jobs while they run; starting and stopping the node here
//	command                what a command is, and what it gets when it runs
//	jobs machines agent access intask    the commands
//
// No command knows how a cluster works: it learns everything from the HTTP API of package transport, or from the few functions of package
// node that package host lists. Data goes to standard output, hints and errors to standard error, so that id=$(lanjobs submit F) works.
//
// If a command is interrupted it exits, and jobs keep running (exit code 130; 8 after --timeout).
package cli
