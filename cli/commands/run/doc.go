// Package run is the command "lanjobs run". Package request reads its line, and an Executor carries that request out:
//
//	executor.go   chooses the way; once, or detached
//	spec.go       the job of a command (package typed) or of a job file (package loader)
//	job.go        submits the job and follows it; output.go prints its output
//	attach.go     --attach, with package attach
//	node.go       the node in this process, if there is no other
//	sync.go       --sync, with the packages series and folder; syncprint.go prints the answers of its rows
//	schedule.go   --schedule; launch.go repeats the line at each run
//
// It reads no flag, and changes no request. Its subpackages are:
//
//	request   reads the flags once into a Request, and refuses those that cannot be used together
//	typed     turns a typed command into a job file, with one pure function
//	series    the files of a line with --sync, their results, and the digest of the work
//
// # When something fails
//
//	the line or the job file is wrong   a usage error; nothing is submitted
//	Ctrl-C, or a closed pipe            the job keeps running, unless it is attached or its node runs in this process
//	a launcher is interrupted           its next attempt goes on with the same job
package run
