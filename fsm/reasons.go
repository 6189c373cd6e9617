package fsm

import (
	"strings"

	"lanjobs/task"
)

// This file holds the sentences that Apply writes into the state. They are fixed for level 1: each is part of the state's digest, so a
// node that worded one differently would diverge from the other members and from its own log. Do not change them, and add none. Store a new
// reason as a code with values, and write its sentence in node/api/view or node/leader/why.
//
// The sentences of events and refusals are not stored, so they stay beside their code. Those of refusals may change. Those of events may
// not, because old and new members must make the same events from one entry. Node.Reason and the messages of
// attempts arrive in commands; those that code reads are the fixed texts of package task.

// Values of Job.CancelReason.
const (
	cancelReplaced        = "replaced by the next run (overlap: replace)"
	cancelScheduleChanged = "its schedule was changed before it began"
	cancelTooLate         = "its machine was off for too long (missed_within)"
)

func cancelNotStarted(within task.Millis) string {
	return "not started within " + within.Duration().String()
}

func cancelDeadline(deadline task.Millis) string {
	return "deadline of " + deadline.Duration().String() + " passed"
}

// cancelAllAway returns the reason for cancelling a scheduled broadcast whose machines, given by name, were all unavailable.
func cancelAllAway(names []string) string { return wereAway(names) + " when the next run was due" }

// Values of Schedule.SkipReason.

const tableFull = "the job table is full, because one very old job is still stored"

func tooManyShards(shards int) string {
	return "the jobs of this cluster have " + itoa(shards) + " shards together, at most " + itoa(maxTotalShards) + " are allowed"
}

// skipOverlap returns the reason for skipping a scheduled run because an earlier run is still active.
func skipOverlap(earlier task.JobID) string {
	return "the earlier run " + string(earlier) + " has not ended"
}

// Values of Stage.Reason.

const stageNoMachine = "no machine fits"

func stageNoOutput(from, output string) string {
	return "no shard of " + from + " has an output " + output
}

// stageTooManyLines returns the reason for failing a stage because the list from gives it more than room shards.
func stageTooManyLines(from string, room int) string {
	return from + " has more than " + itoa(room) + " lines, which exceeds the limit on shards"
}

// stageFailedFast returns the reason for failing a stage early: so much of its work has failed that the needed successes are out of reach.
func stageFailedFast(lost, total, need int64) string {
	return itoa(lost) + " of " + itoa(total) + " failed, " + itoa(need) + " must succeed (success.fail_fast)"
}

// stageSomeAway returns the reason of a broadcast stage that has ended without the named machines.
func stageSomeAway(succeeded, total int, names []string) string {
	return itoa(succeeded) + " of " + itoa(total) + " succeeded; " + wereAway(names)
}

// Values of both Schedule.SkipReason and Stage.Reason, if the state is at one of its limits.

func tooManyKeys(keys int) string {
	return "the cluster remembers " + itoa(keys) + " shard keys, at most " + itoa(maxKeys) + " are allowed"
}

// tooHeavy returns the reason for refusing work because the stored jobs have reached maxWeight.
func tooHeavy() string {
	return "the records of this cluster's jobs have reached " + itoa(maxWeight>>20) + " MiB"
}

// ledgerFull returns the reason for refusing work that would exceed the size limit by short bytes, even after eviction.
func ledgerFull(limit, short int64) string {
	return "the cluster's ledger is full: this needs " + itoa((short+1<<20-1)>>20) + " MiB more than the " + itoa(limit>>20) + " MiB that it may fill, even without old finished jobs."
}

// crashLoopMessage is the message of a shard's last attempt if its machine has gone down too many times in a row.
const crashLoopMessage = "a machine went down while running this shard 3 times in a row, so the shard may be the cause"

// wereAway returns the phrase "a was away" or "a, b were away".
func wereAway(names []string) string {
	if len(names) == 1 {
		return names[0] + " was away"
	}
	return strings.Join(names, ", ") + " were away"
}

// itemsLeft is the message of an attempt that exited successfully before it had taken all items of its batch.
const itemsLeft = "the task ended before it had taken all its items"

// cancelWithRun returns the Job.CancelReason of a child job whose launcher, the scheduled run, was stopped.
func cancelWithRun(run task.JobID) string { return "its scheduled run " + string(run) + " was stopped" }
