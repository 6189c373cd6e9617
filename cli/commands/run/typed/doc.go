// Package typed builds the job for a typed command: "lanjobs run -- COMMAND". Package run submits and follows that job.
//
// The rule: do what the user typed, print what was chosen for them, and reject what is ambiguous. A heuristic may print a hint, but
// never changes a result.
//
//	list.go        reads the items of --each, --lines or --csv; absolute.go makes their paths relative if the results need that
//	look.go        inspects the environment: the files that the command names, the machines, and which of them share the folder
//	probe.go       probes paths on other machines
//	synced.go      checks that the machines which a --sync command selects have the same files as this machine
//	jobfile.go     generates a job file from the request, its list and the environment, with placeholders.go and place.go
//	ownfolder.go   restricts the job to the machines that share the caller's folder, and rejects it if there are none
//	provedmachines.go  writes that restriction into the job file for show --file
//	job.go         loads the generated job file like any other; outline.go does so for --sync
//	advise.go      prints the heuristic warnings of cli/guess/cmdline
//
// "Home" is the machine on which the command was typed.
//
// # When something fails
//
//	the list or the job file is invalid   a usage error; nothing is submitted
//	a machine does not answer a probe     the user is told. The machine gets tasks only if it has the path on a network file system
package typed
