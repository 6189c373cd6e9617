// Package jobs has the commands that act on stored jobs, schedules and queues: ls, show, logs, get, cancel, retry and others. It also lists
// the recipes. New jobs come from the packages run and submit.
//
// If a command stops waiting, its job keeps running. The exception is exec, whose job is attached to it.
package jobs
