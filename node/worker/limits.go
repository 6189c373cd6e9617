package worker

import (
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// Timeouts and size limits of the worker.
const (
	// tick is the longest interval between deadline checks while a task runs. The worker notices a suspended or frozen machine within this
	// time after it resumes.
	tick = 200 * time.Millisecond
	// idleTick is how often the worker checks whether the machine has slept while no task runs. The check is less urgent then, because
	// there is no task to kill.
	idleTick = 4 * time.Second
	// A gap shorter than minSlept or minFrozen is ordinary delay on a busy machine, not a sleep or freeze.
	minSlept  = 500 * time.Millisecond
	minFrozen = time.Second
	// announceAfter is how long a node must have been asleep or frozen before it registers with the leader again.
	announceAfter = 5 * time.Second

	// confirmDelay is how long a started attempt waits before its first lease renewal, so that several attempts share one
	// request. An attempt that ends sooner needs no renewal, which saves a Raft entry.
	confirmDelay = 20 * time.Millisecond
	// slowStart is how long the first lease renewal waits for the task to start. The wait is at most a tenth of the lease.
	slowStart = time.Second
	// maxStarters is how many attempts are started at once. More would only wait for the same disk and CPUs.
	maxStarters = 16
	// minHeartbeat is the shortest time between renewals. It prevents a busy loop if lease terms are invalid.
	minHeartbeat = 20 * time.Millisecond
	// maxRenewalsInFlight limits the number of unanswered renewal requests. A further request cancels the oldest one.
	maxRenewalsInFlight = 4
	// The worker still accepts a late response to a lease renewal for lateFactor times the request's timeout.
	lateFactor = 4

	// For fastPollPeriod after a task has started, a poll waits only fastPollWait. Each poll carries the load since the previous one, from which
	// the leader learns whether the new tasks compute or wait.
	fastPollWait   = task.Second
	fastPollPeriod = 2500 * time.Millisecond

	maxPollWait         = 10 * task.Second // how long a long poll waits for work, unless a short lease was granted recently
	minPollWait         = task.Second / 10
	shortestLeaseWindow = 10 * time.Minute
	pollMargin          = 4 * time.Second // a poll times out this long after the leader should have answered it
	registerTimeout     = 10 * time.Second
	reportTimeout       = 5 * time.Second
	specTimeout         = 5 * time.Second
	// lastReportsTimeout is the extra time that a stopping node has to tell the leader how its tasks ended.
	lastReportsTimeout = 5 * time.Second

	maxReports         = 1024    // maximum number of reports in one request
	maxReportBytes     = 1 << 20 // approximate maximum size of the reports in one request
	maxBatchesInFlight = 2
	maxOutbox          = 4096 // maximum number of unacknowledged reports; further ones wait in the runner

	maxSpecs     = 64       // maximum number of cached job specs
	maxSpecBytes = 16 << 20 // maximum JSON size of the cached specs; the newest spec is always kept

)

// fastBackoff returns a backoff for calls to the leader that grows from 50 ms to 1 s.
func fastBackoff() async.Backoff {
	return async.Backoff{First: 50 * time.Millisecond, Limit: time.Second}
}

// slowBackoff returns a backoff for calls to the leader that grows from 100 ms to 2 s.
func slowBackoff() async.Backoff {
	return async.Backoff{First: 100 * time.Millisecond, Limit: 2 * time.Second}
}
