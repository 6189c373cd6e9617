package worker

import (
	"time"

	"lanjobs/task"
)

// Timeouts and size limits of the worker.
const (
	// tick is the longest interval between deadline checks while a task runs. The worker notices a suspended or frozen machine within this
	// time after it resumes.
	tick = 200 * time.Millisecond
	// idleTick replaces tick while no task runs. Noticing a sleep is less urgent then, because there is no task to kill.
	idleTick = 5 * time.Second
	// A gap shorter than minSlept or minFrozen is ordinary delay on a busy machine, not a sleep or freeze.
	minSlept  = 500 * time.Millisecond
	minFrozen = time.Second
	// announceAfter is how long a node must have been asleep or frozen before it registers with the leader again.
	announceAfter = 5 * time.Second

	// confirmDelay is how long a started attempt waits before its first renewal, so that several share one request. An attempt that ends
	// sooner needs no renewal, which saves a log entry.
	confirmDelay = 20 * time.Millisecond
	// slowStart is how long a start may take before its lease is renewed anyway. For a short first lease the limit is a tenth of the lease.
	slowStart = time.Second
	// maxStarters is how many attempts are started at once. More would only wait for the same disk and processors.
	maxStarters = 16
	// minHeartbeat is the shortest time between renewals. It prevents a busy loop if lease terms are invalid.
	minHeartbeat = 20 * time.Millisecond
	// maxFlights is how many renewal requests may be unanswered. The oldest is given up for a new one.
	maxFlights = 4
	// lateFactor is how long the worker still accepts the answer to an overdue renewal, in multiples of its timeout.
	lateFactor = 4

	firstHold    = 5 * task.Second // doc.go, "How long a poll is parked"
	maxHold      = 10 * task.Second
	minHold      = task.Second / 10
	forgetShort  = 10 * time.Minute
	pollMargin   = 4 * time.Second // a poll that is unanswered for that much longer than its Hold is lost
	registerTime = 10 * time.Second
	reportTime   = 5 * time.Second
	specTime     = 5 * time.Second
	// reportPatience is how long a shutdown waits for its reports after the last process is gone.
	reportPatience = 5 * time.Second

	maxReports       = 1024    // reports in one request
	maxReportBytes   = 1 << 20 // in one request, roughly
	maxReportFlights = 2
	maxOutbox        = 4096 // unacknowledged reports; when it is full, exits wait in the runner

	maxSpecs     = 64       // in the cache
	maxSpecBytes = 16 << 20 // of their JSON; a single larger spec is kept alone

	progressEvery = time.Second // at most one progress text of a task in this time
)

// The backoff for calls that have no retry rule in package task.
func sessionBackoff() backoff { return backoff{first: 100 * time.Millisecond, limit: 2 * time.Second} }
func paceBackoff() backoff    { return backoff{first: 50 * time.Millisecond, limit: time.Second} }
func reportBackoff() backoff  { return backoff{first: 100 * time.Millisecond, limit: 2 * time.Second} }
func specBackoff() backoff    { return backoff{first: 50 * time.Millisecond, limit: time.Second} }
