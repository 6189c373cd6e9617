package worker

import (
	"time"

	"lanjobs/task"
)

// lease is what this node knows of the lease of one attempt. The mutex of leases guards it.
type lease struct {
	terms     task.LeaseTerms // of its stage
	guessed   bool            // the terms are a safe guess until the spec is here
	ttl       task.Millis     // the length as granted or renewed last
	sent      task.Boot       // when the poll that fetched the assignment was sent
	deadlines task.Deadlines  // zero until the lease may be used

	acked    bool      // renewed at least once
	ackSent  task.Boot // when the newest acknowledged renewal was sent
	due      task.Boot // when the next renewal is due
	flight   uint64    // the renewal request that it is in, 0 = none
	wanted   task.Boot // a task wants a renewal sent after this
	failures int       // consecutive failures of due renewals
	misses   int       // total failed renewals

	final  bool // the node is stopping and has sent its last renewal
	fenced bool // the shard may run elsewhere: the lease is lost and not renewed
}

// believes reports whether the lease is still valid by this machine's clock, without asking the leader.
func (l *lease) believes(now task.Boot) bool { return !l.fenced && now < l.deadlines.End }

// fresh reports whether an attempt may start without a renewal. At least half of its usable first lease must be left, and SIGTERM must not
// be due yet.
func (l *lease) fresh(now task.Boot) bool {
	share := l.deadlines.End.Sub(l.sent)
	return l.deadlines.Remaining(now) >= share/2 && now < l.deadlines.Term
}

// heartbeat returns the interval between lease renewals: the stage's setting, but at most a third of the lease duration.
func (l *lease) heartbeat() time.Duration {
	h := l.terms.Heartbeat
	if h <= 0 {
		h = l.ttl / 10
	}
	return max(min(h, l.ttl/3).Duration(), minHeartbeat)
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
	l.ttl, l.acked, l.failures = ttl, true, 0
	l.ackSent = max(l.ackSent, sent)
	l.deadlines = l.deadlines.Later(l.terms.HolderDeadlines(sent, ttl))
}

// miss counts a failed renewal and sets when to try again: after TTL/60, /30, then /15.
func (l *lease) miss(now task.Boot) {
	l.failures++
	l.misses++
	l.due = now.Add(jitter(task.RenewRetry(l.ttl, l.failures).Duration()))
}

// strict reports whether the number of consecutive failed renewals has reached the stage's limit, which ends the attempt.
func (l *lease) strict() bool {
	return l.terms.MaxRenewFailures > 0 && l.failures >= l.terms.MaxRenewFailures
}

// shortLease remembers the shortest first lease seen recently, which limits how long a poll may be parked (doc.go, "How long a poll is
// parked").
type shortLease struct {
	ttl  task.Millis
	seen task.Boot
}

func (s *shortLease) note(ttl task.Millis, now task.Boot) {
	if s.ttl == 0 || ttl <= s.ttl || now.Sub(s.seen) > forgetShort {
		s.ttl, s.seen = ttl, now
	}
}

func (s *shortLease) hold(now task.Boot) task.Millis {
	if s.ttl == 0 || now.Sub(s.seen) > forgetShort {
		return firstHold
	}
	return max(min(maxHold, s.ttl/4), minHold)
}
