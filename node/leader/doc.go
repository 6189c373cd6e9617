// Package leader grants leases and commits everything that the cluster decides. It runs on every voter and works only while its node leads.
//
// One term has one writer. Whatever arrives (registrations, renewals, reports, checkpoints, commands of people) is queued. The writer
// gathers the queue and the decisions of package plan into one Batch and hands it to Raft; while that is on its way, everything new gathers
// for the next. Every answer comes from the result of a committed batch: a node that wrongly thinks it leads can therefore grant, renew or
// refuse nothing (only an entry is proof, docs/RULES.md).
//
//	not leading --Lead(ctx, term)--> leading --ctx ends--> not leading
//	   calls answer task.ErrNoLeader       queued and unanswered calls end with task.ErrNoLeader: outcome unknown, repeat them
//
// # When something fails
//
//	a batch is refused, or nobody knows       its callers get ErrNoLeader and repeat; every command is harmless when repeated
//	whether it was committed
//	a worker's poll is lost                   the grants that it would have carried are sent again with MustRenew at its next poll
//	the leader's machine sleeps or freezes    the time that it counts stands still or is capped: no lease expires for it
//
// It contains no rules. Package plan makes the decisions, and package fsm enforces the rules.
package leader
