// Package callers ends the job of a lanjobs run --attach that was killed, or whose machine has lost its power. That command is the job's
// caller, and a job whose caller is gone is an orphan.
//
// Each caller locks one byte of an empty file in its node's data folder, and names that byte in the request id of its submit (File). The
// kernel releases the lock when the process ends, and keeps it through Ctrl-Z, sleep and a restart of the node. The node cancels the jobs
// whose byte is free (Watch). A timeout could not tell a dead caller from one on a sleeping laptop.
//
// A caller without a node needs none of this: its node runs in its own process, and the guard stops the task when that process ends.
//
// The package stores nothing: the ledger has the jobs, and the kernel has the locks. In doubt, a caller counts as alive:
//
//	the file is deleted, or the data   the new file has another prefix, so the earlier jobs belong to nobody and run to their end
//	folder is copied or restored
//	no leader answers                  the node tries again each second
//	the caller's machine stays off     nobody cancels the job
package callers
