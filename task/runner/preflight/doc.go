// Package preflight prepares the start of a command: it finds the directory, environment and program, and writes the files of the job.
//
// The user of a task can name or write to all of these places, so this work runs with the rights of that user: in the node if it runs as
// the same user, else in a process of the other user. The kernel then checks each access when it happens.
//
// # When something fails
//
//	the job is wrong              StartError, with the exit code that a shell would return
//	this machine lacks something  StartError.Unmet: another machine gets the shard, and the attempt counts neither as failed nor as lost
//	this machine fails            StartError.OfMachine: the same, but only while the leader finds another try worthwhile (machineerror.go)
//	a file system hangs           each access has a time limit. The same access is not started twice, so it blocks only one thread
//
// # Other users
//
// If tasks run as other users, the node runs as root. It then never opens a path that such a user can name or write to. A process of that
// user does this instead (otheruser_unix.go): it reads and writes the job's files before the start. After the end, it looks for edits of
// them in a workdir (replaced.go), and empties the private directory. Never check a path and then open it as root.
package preflight
