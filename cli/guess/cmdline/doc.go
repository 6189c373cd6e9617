// Package cmdline guesses what a typed line probably does not do as its author expects, and corrects the line. It reads the call and
// the request, and returns findings or sentences. Its callers print them. Package guess has the rules for all guesses.
//
//	hints.go        all notes before a run; lint.go words the findings of package guess as flags
//	unsent.go       the line that sends missing files
//	colons.go       a list after :::, as GNU parallel takes it; colonstable.go has several lists
//	cause.go        lines that are several arguments; program.go is for a program that no machine has
//	nodashes.go     a program that is mistaken for a job file
//	date.go         a date that the shell has filled into the line of a schedule
//	lostletters.go  what PowerShell has done to a list; lostquote.go and splitflag.go are for the arguments
package cmdline
