// Package follow shows jobs while they run: their progress and the output of their tasks.
//
// It changes nothing in the cluster, but may pause a task until its output is written (Logs.Data), and ask that shards whose output is
// lost run again (Order.Again). It handles failures as follows:
//
//	no leader or no node       it prints one notice and retries until the user interrupts it
//	a log cannot be read       it prints one notice and retries until the job ends
//	output is missing          a terminal shows a line in its place; Logs.Lost fails if the output can be data, and says it otherwise
//	output cannot be written   the command fails
package follow
