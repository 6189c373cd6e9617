// Package attach ties a job to the command that has submitted it, so that a tool such as make can take that command for the work itself.
//
//	job.go       submits a job, follows it, and cancels it on every other way out
//	stop.go      the cancel, and the wait for the end of the tasks
//	tie.go       lets the node cancel the job if this command is killed, and waits for the jobs of killed commands
//	output.go    notices a closed pipe, and goes on with the other stream
//	program.go   the exit code of a job that is one program
//	status.go    the exit status of the command, whatever has ended it
//
// It knows no flag, and does not choose what is printed of a job. It handles failures as follows:
//
//	a signal during the submit        it waits for the answer, and then cancels the job
//	the cancel is not accepted        it gives up after a while, and says that the job may still be running
//	the task's machine is silent      the same, once the job's stop_grace has passed
//	SIGKILL, or a power cut           the local node cancels the job (package node/machine/callers)
//	the job is that of an earlier     it is left alone
//	submit with the same key
package attach
