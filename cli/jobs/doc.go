// Package jobs has the commands about jobs, schedules and queues: run, submit, ls, show, logs, cancel, retry and others.
//
// If a command stops waiting, its job keeps running. The exception is a job that lanjobs run executes in its own process, without a node.
package jobs
