// Package leader grants leases and commits all changes of the cluster. It exists on every node, and is active while that node is the leader.
//
// Requests from workers and users are queued as commands. One writer goroutine combines the queued commands and the decisions of package
// plan into a log entry, and waits until Raft has committed it. Commands that arrive meanwhile go into the next entry. The result of a command
// comes from a committed entry, so a deposed leader cannot grant, renew or end a lease. See "only an entry is proof" in docs/internals/laws.md.
//
// # When something fails
//
//	this node is not the leader               requests fail with task.ErrNoLeader
//	a commit fails, or leadership ends        waiting requests fail with task.ErrNoLeader; commands are idempotent, so callers retry
//	the response to a worker's poll is lost   the next poll gets the assignments again, and the worker renews them before it starts
//	the leader's machine sleeps or freezes    the cluster clock advances by at most fsm.MaxElapsed
//
// # Decisions
//
// This package contains no scheduling rules. Before each entry it asks the packages below it, which decide from the ledger and
// from what the leader has heard, without I/O. Package plan also keeps state between calls. Package fsm validates their decisions.
//
//	plan        places, moves and splits shards, and knows why a shard waits
//	failing     finds the machines that fail shards which succeed elsewhere
//	timeouts    says which leases, nodes and jobs are out of time
//	wallclock   gives the cluster's date, from the members' clocks
//	timetable   says which scheduled runs are due at that date
//	wakeplan    says which machines must be awake for those runs, and for the shards that plan cannot place
//	copies      chooses the machine for the second copy of a log or result
//	rollout     says whose turn it is in an upgrade
//
// The leader does not use the other two. Package why puts the reasons of plan into sentences, and simulate plays scenarios with plan and timeouts.
//
// # Speed
//
//   - One entry is in flight at a time. With two, entries were half as large and no cheaper.
//   - A parked poll offers all of a worker's slots, so the entry that records a report can reuse the slot.
//   - A new leader interrupts the workers' retry timers (LeaderFound in package worker). Before a planned transfer the leader stops
//     proposing, so that its successor has the whole log at once.
package leader
