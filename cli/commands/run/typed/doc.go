// Package typed turns the command line of "lanjobs run -- COMMAND" into a job. Package run submits and follows it.
//
// The rule: do what the line says, say aloud what was chosen for the person, and refuse what is unclear. A guess may print a hint, and
// never changes a result.
//
//	list.go      each list flag becomes one list. absolute.go makes its files relative if their results need that
//	look.go      what is there: the files that the command names, the machines, and which of them have the folder. ask.go asks them
//	synced.go    whether the machines that a line with --sync names have the files that its record compares
//	jobfile.go   a pure function of the request and these two writes a job file, with placeholders.go and place.go
//	ownfolder.go keeps the job in the caller's folder, and refuses it if no machine shares that
//	job.go       package jobfile loads it like any other
//	advise.go    prints the guesses of cli/guess/cmdline about the line
//
// # When something fails
//
//	the list or the job file is wrong             a usage error; nothing is submitted
//	a machine does not say what folder it has     the person is told. It gets tasks only if it has the path on a network file system
package typed
