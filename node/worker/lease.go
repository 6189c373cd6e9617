package worker

import (
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// lease is this node's view of one attempt's lease. leaseTable.mu guards it.
type lease struct {
	terms     task.LeaseTerms // the lease settings of the attempt's stage
	lacksSpec bool            // the lease settings are safe defaults, because the job spec has not arrived yet
	ttl       task.Millis     // duration of the lease at its last grant or renewal
	sent      task.Boot       // when the poll that fetched the assignment was sent
	deadlines task.Deadlines  // when the task must stop; zero until its start is prepared

	acked         bool      // the leader has acknowledged at least one renewal
	ackSent       task.Boot // when the newest acknowledged renewal was sent
	renewAt       task.Boot // when the next renewal is due
	inFlight      *renewal  // the pending renewal request that includes this lease, or nil
	requestedAt   task.Boot // when the task last asked for an immediate renewal
	failures      int       // consecutive failures of due renewals
	totalFailures int       // total failed renewals
	// wantsFullTTL is set from a task's request for a renewal until the leader has renewed its automatic lease for the whole TTL. The task
	// may be about to begin a step that needs more time than a short lease has.
	wantsFullTTL bool

	final  bool // the node is stopping and has sent its last renewal
	fenced bool // the lease is lost, and the shard may already run on another machine
}

// valid reports whether the lease is still valid by this machine's clock, without asking the leader.
func (l *lease) valid(now task.Boot) bool { return !l.fenced && now < l.deadlines.End }

// fresh reports whether enough of a new lease is left to start the task without renewing first. At least half of the usable lease must remain,
// and the deadline for SIGTERM must not have passed.
func (l *lease) fresh(now task.Boot) bool {
	usable := l.deadlines.End.Sub(l.sent)
	return l.deadlines.Remaining(now) >= usable/2 && now < l.deadlines.Term
}

// firstRenewalDelay returns the longest time by which the first renewal of a lease is postponed while its task is starting.
func (l *lease) firstRenewalDelay() time.Duration { return min(slowStart, l.ttl.Duration()/10) }

// heartbeat returns the interval between lease renewals.
func (l *lease) heartbeat() time.Duration {
	return max(l.terms.HeartbeatFor(l.ttl).Duration(), minHeartbeat)
}

// timeout returns how long the worker waits for the leader to answer a lease renewal. The timeout grows after each failed renewal, so
// that even a short lease can be renewed by a leader with a slow disk.
func (l *lease) timeout() time.Duration {
	d := task.RenewTimeout(l.ttl)
	if l.failures > 0 {
		d = max(d, task.RenewRetry(l.ttl, l.failures))
	}
	return d.Duration()
}

// extend applies an acknowledged renewal. The new deadlines count from when the request was sent, and never move earlier.
func (l *lease) extend(sent task.Boot, ttl task.Millis) {
	l.ttl = ttl
	l.acked = true
	l.failures = 0
	l.ackSent = max(l.ackSent, sent)
	l.deadlines = l.deadlines.Later(l.terms.HolderDeadlines(sent, ttl))
}

// recordFailure counts a failed renewal and schedules the retry with backoff. The delay grows from 1/60 to 1/15 of the lease duration.
func (l *lease) recordFailure(clock task.Clock, now task.Boot) {
	l.failures++
	l.totalFailures++
	l.renewAt = now.Add(async.Jitter(clock, task.RenewRetry(l.ttl, l.failures).Duration()))
}

// tooManyFailures reports whether the number of consecutive failed renewals has reached the stage's limit, which ends the attempt.
func (l *lease) tooManyFailures() bool {
	return l.terms.MaxRenewFailures > 0 && l.failures >= l.terms.MaxRenewFailures
}

// shortestLease remembers the shortest lease that this node was granted recently. A long poll for work must wait for much less than that,
// because the waiting time counts against a new lease.
type shortestLease struct {
	ttl  task.Millis
	seen task.Boot
}

// observe records that a lease of duration ttl was granted. ttl becomes the new minimum unless a shorter lease was seen within
// shortestLeaseWindow.
func (s *shortestLease) observe(ttl task.Millis, now task.Boot) {
	if s.ttl == 0 || ttl <= s.ttl || now.Sub(s.seen) > shortestLeaseWindow {
		s.ttl, s.seen = ttl, now
	}
}

// pollWait returns how long a long poll may wait at the leader: a quarter of the shortest recent lease, clamped to minPollWait and maxPollWait.
// Without a recent lease it returns maxPollWait.
func (s *shortestLease) pollWait(now task.Boot) task.Millis {
	if s.ttl == 0 || now.Sub(s.seen) > shortestLeaseWindow {
		return maxPollWait
	}
	return max(min(maxPollWait, s.ttl/4), minPollWait)
}
