// Package run implements "lanjobs run". Package request parses the invocation into a Request, and an Executor executes that request:
//
//	executor.go   chooses the mode: foreground, detached, sync or schedule
//	spec.go       builds the spec of a typed command (package typed) or of a job file (package loader)
//	job.go        submits the job and follows it; output.go prints its output
//	attach.go     --attach, with package attach
//	node.go       starts an embedded node in this process, if no node is running
//	sync.go       --sync, with the packages series and syncer; syncprint.go prints the cached output of rows
//	schedule.go   --schedule; launch.go runs the stored command line each time, and edit.go changes it
//
// A typed command is one that is given after "--", as opposed to a job file or recipe.
//
// This package parses no flag, and modifies no request. Its subpackages are:
//
//	request   parses the flags once into a Request, and rejects invalid combinations
//	typed     generates a job file from a typed command
//	series    the items of a --sync invocation, their results, and the cache key
//
// # When something fails
//
//	the arguments or the job file are invalid   a usage error; nothing is submitted
//	Ctrl-C, or a closed pipe                    the job keeps running, unless it is attached or its node is embedded
//	a launcher is interrupted                   its next attempt resumes the same job
package run
