// Package fsm is the ledger: the state that all members of a cluster agree on, and the rules by which a committed Entry changes it.
//
// It stores jobs, nodes, leases, queues, schedules, shard keys, tokens and clients. It is deterministic, so it must not use clocks, files,
// random numbers, goroutines or map order. Each log entry carries the time since the previous one, and State.Clock is the sum of those times.
// The leader makes all choices, such as job ids and placement. This package validates them, and refuses commands that have become outdated.
//
// # Where to start
//
// A job has stages, and a stage has shards, which the manual calls tasks. An attempt is one run of a shard, under a lease. Each lease has a
// fence: a fencing token that is higher than all earlier ones. A command is a struct with a method apply, in the file of its subject.
//
//   - A log entry is applied by State.ApplyEntry in state.go.
//   - A shard gets its lease from Grant in leases.go. Which job starts first is decided outside, by package node/leader/plan.
//   - A stale result, from an attempt whose lease has ended, is refused by Report.accept in attempts.go. The other writes of such an attempt,
//     such as checkpoints, outputs and result files, are refused by State.editWithFence in leases.go.
//   - Whether a failed attempt runs again by itself is decided by shardEdit.fail in attempts.go.
//   - A user's retry chooses its tasks in RetryJob.selectShards in retry.go. RetryJob.planExtents adds the stages that must follow them.
//
// # Files
//
// The state machine:
//
//	state.go          State, and Apply, which runs the commands of a log entry
//	entry.go          the encoding of log entries, and the table of all commands
//	events.go         the audit events that an entry produces
//	level.go          the cluster's feature level, and when a leader may raise it
//	oldlevels.go      what the levels 1 to 14 allow, so that their logs replay unchanged
//	snapshot.go       the encoding of the whole state
//	check.go          the consistency checks of the state
//	limits.go         hard limits on input, and the memory estimates of records
//	capacity.go       the size limit of the ledger, and the eviction of finished jobs
//	reasons.go        the fixed sentences that Apply stores
//	slices.go         copy-on-write helpers for slices
//	cow/              an array in copy-on-write pages, so that snapshots do not block Apply
//	ready/            the sets of shards and jobs that may be granted next, and timers
//
// Jobs, their stages and their shards:
//
//	spec.go           validating and interning job specs, and large specs that arrive in parts
//	submit.go         creating a job; duplicate submits and idempotency keys
//	jobs.go           the table of all jobs
//	jobindex.go       the ready jobs of each queue, by priority and age
//	job.go            the record of a job
//	stage.go          how a stage waits, opens and ends
//	needs.go          whether the stages before a stage let it open, and on which machines
//	shard.go          the record of a shard
//	edit.go           jobEdit, stageEdit and shardEdit: every change of a job goes through them, and they update the indexes
//	cleanup.go        when cleanup stages open, and what a cancel or a retry does to them
//	batches.go        shards with several items, and the bisection of a failed batch
//	ranges.go         splitting the range of a running shard (work stealing)
//	itemsizes.go      how large each shard is, for ordering and estimates
//	shardkeys.go      skipping work that an earlier job has done; backlogs and exemptions
//	execs.go          jobs that run one command beside a running task
//	callers.go        jobs that are tied to the process that has submitted them
//	retention.go      deleting finished jobs, and finding the files and logs that they leave
//	downloads.go      keeping jobs whose results nobody has downloaded, and the newest success of a schedule
//
// Running a shard:
//
//	queues.go         queues and their concurrency limits
//	leases.go         granting, renewing and expiring leases; the fence check for writes
//	attempts.go       reports, and what follows the end of an attempt: success, failure or an automatic retry
//	gpus.go           the GPU reservations of leases, and GPU labels
//	setups.go         on which machines the setup script of a stage works
//	checkpoints.go    the saved state from which a later attempt resumes
//	speeds.go         measured speeds, and the resource usage of a stage on each machine
//	warnings.go       events that may have spoiled a job's work without making it fail
//
// What tasks produce:
//
//	outputs.go        the named outputs of shards, and the key-value store of a job
//	results.go        result files, their index and delivery, and the results from before a retry
//	written.go        what the tasks of a stage without results have written
//	stagefiles.go     files that pass from stage to stage, and inputs that a task has left untouched
//	junit.go          test reports (JUnit files)
//	filerefs.go       which stored files the ledger refers to, for garbage collection
//
// What users do to a job:
//
//	cancel.go         cancelling a job or single shards, and keeping their files
//	retry.go          which shards a retry runs again, and how it takes turns with the runs of a schedule
//	retry_keep.go     which finished shards a retry keeps, and how they find their items in a new list
//	update.go         which changes of its spec a job accepts in a retry
//	adopt.go          giving today's defaults to the jobs, schedules and channels of earlier releases
//	jobactions.go     SetJob and ExpireJob, and the deduplication of users' requests
//
// Schedules:
//
//	schedules.go      creating, changing, pausing and removing schedules
//	runs.go           starting, queueing and skipping runs; followers; broadcasts without absent machines
//	launchers.go      scheduled runs that submit child jobs
//	wallclock.go      protecting schedules from a wall clock that jumps
//
// The cluster and its machines:
//
//	cluster.go        identity, keys, the leader, and the counter that issues fences
//	credentials.go    join and login tokens, and the admission of machines and clients
//	nodes.go          members: registration, labels, draining, votes and crash backoff
//	yield.go          machines that give way to their owner, and frozen tasks
//	wake.go           waking sleeping machines
//	upgrade.go        rolling upgrades
//	alerts.go         alerts, channels, silences and rule settings
//	notifications.go  the outbox of messages to channels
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
//	a log asks for too much memory         the command is refused, see capacity.go and limits.go
//
// # Versions
//
// Members of different versions work together, so all must compute the same bytes from the same log. Add a new field at the end of its
// record, write it only when it is not zero, and set it only by a command of a higher Level. The leader uses such a command once it
// has stated that level (RaiseLevel). testdata/compat holds a log and a snapshot of each level, which must always produce the same state.
package fsm
