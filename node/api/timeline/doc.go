// Package timeline finds out which machine ran which shard of a job, and when. Attempts come from the replicated ledger.
// Checkpoints, refused late messages and machine outages come from this member's audit log, which may no longer have all of them.
// The ledger has only readings of the cluster clock, which stands still without a leader or work. Clock adds these pauses.
package timeline
