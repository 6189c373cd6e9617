// Package timeline finds out which machine ran which shard of a job, and when. Attempts come from the replicated ledger.
// Checkpoints, refused late messages and machine outages come from this member's audit log, which may no longer have all of them.
package timeline
