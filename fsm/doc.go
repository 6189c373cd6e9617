// Package fsm is the ledger: the state that all members of a cluster agree on, and the rules by which a committed Entry changes it.
//
// It stores jobs, nodes, leases, queues, schedules, shard keys, tokens and clients. It is deterministic, so it must not use clocks, files,
// random numbers, goroutines or map order. Each log entry carries the time since the previous one, and State.Clock is the sum of those times.
// The leader makes all choices, such as job ids and placement. This package validates them, and refuses commands that have become outdated.
//
// # Where things are
//
//	state.go                  State and Apply
//	level.go                  which version can apply an entry or read a snapshot
//	entry.go                  log entries, and the list of all commands
//	jobs, nodes, leases, …    one file for each noun: its type, its queries, and the commands about it
//	edit.go                   jobEdit, stageEdit and shardEdit: every change of a job goes through them, and they update what depends on it
//	stages.go, attempts.go    how stages open and end, and what follows the end of an attempt
//	cleanup.go, retry.go      what a cancel spares, and what a retry repeats
//	retryplan.go, update.go   what a retry is going to do, and which updates it accepts
//	previous.go               the results from before a retry, which stay while there is room
//	longerlimits.go           the time limits of attempts that run during an update
//	atleast.go                how a stage is judged again by a lower success.at_least
//	retrykeep.go, kept.go     which finished shards a retry keeps, and how they find their items in a new list
//	keys.go, backlog.go       which shards are skipped, and what later stages have still to do for them
//	bound.go, remove.go       the size of the ledger, and jobs that go before their time
//	snapshot.go, check.go     encoding of the whole state, and its consistency checks
//	cow/                      an array in copy-on-write pages, so that snapshots do not block Apply
//	ready/                    the sets of shards and jobs that may be granted next
//
// # Rules
//
// docs/internals/rules.md lists the guarantees for users. The ledger also has these invariants, which randomized tests and State.Check verify:
//
//	a refused command changes nothing and adds no event but its refusal
//	a repeated command is harmless, within requestMemory and requestWindow
//	a lease ends by a report, by an Expire after its deadline, or by the next start of its node
//	a job that has not ended has an open stage, and a shard that is neither done nor leased becomes ready by itself
//	the shards of a range cover it, each number once, however they are split
//	the same log gives the same bytes, on every member and every architecture
//
// # States of a shard
//
//	pending -> assigned -> running -> succeeded
//	   ^          |           |
//	   |          +-----------+-> failed (out of attempts), cancelled
//	   +----------------------+   at once, or after its retry time
//
// A stage waits for its dependencies and is then either skipped or opened. An open stage runs its shards, and ends as succeeded, partial,
// failed or cancelled. When a user retries shards, they become pending again, and all stages that depend on them run again,
// except for the shards that RetryJob.KeepFinished spares.
//
// # When something fails
//
//	an entry is damaged                    Apply returns an error and changes nothing; the caller must stop applying
//	an entry is from a later version       the same, with ErrUnknownCommand: skipping it would make this member differ from the others
//	a snapshot is damaged                  Decode returns an error and no state
//	a log asks for too much memory         the command is refused, see bound.go and limits.go
//
// # Versions
//
// Members of different versions work together, so all must compute the same bytes from the same log. Add a new field at the end of its
// record, write it only when it is not zero, and set it only by a command of a higher Level. The leader uses such a command once all members
// have that level. testdata/compat holds a log and a snapshot of each level, which must always produce the same state.
package fsm
