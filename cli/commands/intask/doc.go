// Package intask has the commands that a running task uses: lanjobs task checkpoint, progress, output and others.
//
// The commands talk only to the local socket of the running attempt, because only the node knows whether the attempt's lease is still valid.
// Outside a task, they fail with exit code 2.
package intask
