// Package follow shows jobs while they run: their progress and the output of their tasks.
//
// It prints the stream that package transport/stream reads, and leaves to that the order of the list and the attempt that counts. It
// changes nothing in the cluster, but may pause a task until its output is written (Logs.Data). It handles failures as follows:
//
//	no leader or no node       it prints one notice and retries until the user interrupts it
//	a log cannot be read       it prints one notice and retries until a while after the job has ended
//	output is missing          Logs.Lost fails if the output can be data or must be whole, and says it otherwise
//	output cannot be written   the command fails
package follow
