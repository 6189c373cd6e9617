package worker

import (
	"context"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// renewal is one request to renew leases that the leader has not answered yet.
type renewal struct {
	fences      []task.Fence
	due         []task.Fence // the leases that were due for renewal; a failed request counts only against these
	full        []task.Fence // the automatic leases that are renewed for their whole TTL
	cancel      context.CancelFunc
	timeout     time.Duration
	sent        task.Boot   // the time just before the request was sent
	detached    bool        // the request has timed out or ended, so the next request may include its leases
	previousRTT task.Millis // round-trip time of the previous renewal request
}

// renewals tracks the renewal requests in flight. Each lease is in at most one of them. leaseTable.mu guards all fields.
type renewals struct {
	clock   task.Clock
	leases  *leaseTable
	pending []*renewal  // unanswered renewal requests, oldest first
	lastRTT task.Millis // round-trip time of the last successful lease renewal; 0 once the leader has been told
}

// next builds the next request to renew leases and records it as in flight, or returns nil if no renewal is due or allowed. cancel aborts the
// request. When one lease is due, the request includes the other leases too, so that one Raft entry renews them all. The first renewal of a new
// lease is an exception: otherwise every task start would renew all leases.
func (r *renewals) next(now task.Boot, cancel context.CancelFunc) *renewal {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	due := r.due(now)
	if len(due) == 0 || !r.leases.mayRenew() {
		return nil
	}
	if len(r.pending) >= maxRenewalsInFlight {
		// Cancel the oldest request, whose response would extend the leases the least. The new request takes over its leases. A separate request
		// for them would cancel the next oldest, and so on, until no request lasted long enough to get its answer.
		r.abort(r.pending[0])
		due = r.due(now)
	}
	f := &renewal{cancel: cancel, due: fencesOf(due)}
	if slices.ContainsFunc(due, func(a *attempt) bool { return a.acked }) {
		due = append(due, r.leases.filterLocked(func(a *attempt) bool { return a.renewable() && a.inFlight == nil && a.renewAt > now && a.acked })...)
	}
	f.fences, f.timeout = fencesOf(due), due[0].timeout()
	f.previousRTT, r.lastRTT = r.lastRTT, 0
	r.pending = append(r.pending, f)
	for _, a := range due {
		a.inFlight = f
		if a.wantsFullTTL {
			f.full = append(f.full, a.Fence)
		}
		f.timeout = min(f.timeout, a.timeout())
	}
	return f
}

// due returns the attempts whose renewal is due and not in flight. Callers hold the mutex.
func (r *renewals) due(now task.Boot) []*attempt {
	return r.leases.filterLocked(func(a *attempt) bool { return a.renewable() && a.inFlight == nil && a.renewAt <= now })
}

// remove deletes a renewal request from the pending ones. Callers hold the mutex.
func (r *renewals) remove(f *renewal) {
	r.pending = slices.DeleteFunc(r.pending, func(g *renewal) bool { return g == f })
}

// abort cancels a renewal request without counting a failure. Callers hold the mutex.
func (r *renewals) abort(f *renewal) {
	r.detach(f)
	r.remove(f)
	f.cancel()
}

// detach removes the in-flight mark from the leases of a renewal request, so that the next request can include them. Callers hold the mutex.
func (r *renewals) detach(f *renewal) {
	f.detached = true
	for _, t := range f.fences {
		if a := r.leases.attempts[t]; a != nil && a.inFlight == f {
			a.inFlight = nil
		}
	}
}

// timedOut counts a timed-out renewal request as a failure for each lease that was due. A late response is still accepted.
func (r *renewals) timedOut(f *renewal, now task.Boot) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	r.countFailures(f, now, nil)
}

// failed records that a renewal request has failed, and schedules the retry.
func (r *renewals) failed(f *renewal, now task.Boot) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	r.countFailures(f, now, nil)
	r.remove(f)
}

// countFailures counts a failure for each lease that was due in request f and is not in renewed, and then detaches the leases from f. It does
// nothing if they are detached already, so a request counts only once. Callers hold the mutex.
func (r *renewals) countFailures(f *renewal, now task.Boot, renewed []transport.Renewal) {
	if f.detached {
		return
	}
	for _, t := range f.due {
		done := slices.ContainsFunc(renewed, func(n transport.Renewal) bool { return n.Fence == t })
		if a := r.leases.attempts[t]; a != nil && !done && a.inFlight == f {
			a.recordFailure(r.clock, now)
		}
	}
	r.detach(f)
}

// deadlineUpdate holds the new deadlines of one lease.
type deadlineUpdate struct {
	fence     task.Fence
	deadlines task.Deadlines
}

// applyReply applies the leader's response to a renewal request: it extends the renewed leases and fences the lost ones. It returns the new
// deadlines of running tasks and the kill orders, for the caller to pass to the runner. New deadlines count from when the request was sent,
// because the response may have been delayed.
func (r *renewals) applyReply(f *renewal, reply *transport.RenewReply, now task.Boot) (extended []deadlineUpdate, stops []stopOrder) {
	l := r.leases
	l.mu.Lock()
	defer l.mu.Unlock()
	defer r.remove(f)
	r.lastRTT = max(task.MillisOf(now.Sub(f.sent)), 1)
	for _, t := range reply.Lost {
		if a := l.attempts[t]; a != nil {
			stops = append(stops, l.fence(a, now)...)
		}
	}
	if reply.Unregistered {
		l.link.unregister()
		r.detach(f)
		return nil, stops
	}
	for _, n := range reply.Renewed {
		a := l.attempts[n.Fence]
		if a == nil || a.fenced || a.final || n.TTL <= 0 || !slices.Contains(f.fences, n.Fence) {
			continue
		}
		a.extend(f.sent, n.TTL)
		a.renewAt = max(f.sent.Add(a.heartbeat()), now)
		a.wantsFullTTL = a.wantsFullTTL && !slices.Contains(f.full, a.Fence)
		if a.requestedAt > f.sent || a.wantsFullTTL {
			a.renewAt = now
		}
		switch a.phase {
		case phaseRunning: // an attempt that is still starting gets its new deadlines after the start
			extended = append(extended, deadlineUpdate{a.Fence, a.deadlines})
		case phaseConfirming:
			a.wakeStarter()
		}
	}
	r.countFailures(f, now, reply.Renewed) // a lease that the answer does not mention counts as a failure
	return extended, stops
}

// renewAllNow schedules every lease for immediate renewal and cancels the renewal requests in flight.
func (r *renewals) renewAllNow(now task.Boot) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	for _, f := range slices.Clone(r.pending) {
		r.abort(f)
	}
	for _, a := range r.leases.attempts {
		a.renewAt = min(a.renewAt, now)
	}
}

// requestNow makes the renewal of one lease due at once, even if an earlier request is in flight. asked is the current time. It returns the
// number of failed renewals so far, which the caller passes to requestStatus.
func (r *renewals) requestNow(a *attempt, asked task.Boot) (failuresBefore int) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	a.requestedAt = asked
	a.wantsFullTTL = a.terms.Auto
	a.renewAt = min(a.renewAt, asked)
	r.leases.wakeRenewer.send()
	return a.totalFailures
}

// requestStatus reports the state of a renewal that requestNow asked for at time asked. done is true if the lease was renewed since then, or is
// lost, or the attempt has ended. failed is true if a renewal has failed since then, or the node is not registered.
func (r *renewals) requestStatus(a *attempt, asked task.Boot, failuresBefore int) (done, failed bool) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	isRenewed := a.ackSent >= asked && !a.wantsFullTTL
	done = isRenewed || a.isOver() || a.fenced
	failed = a.totalFailures != failuresBefore || !r.leases.link.registered.Load()
	return done, failed
}

func fencesOf(as []*attempt) []task.Fence {
	out := make([]task.Fence, len(as))
	for i, a := range as {
		out[i] = a.Fence
	}
	return out
}
