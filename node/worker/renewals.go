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
	fences   []task.Fence
	due      []task.Fence // the leases that were due for renewal; a failed request counts only against these
	full     []task.Fence // the automatic leases that are renewed for their whole TTL
	cancel   context.CancelFunc
	timeout  time.Duration
	sent     task.Boot   // the time just before the request was sent
	released bool        // the request has timed out or ended, so the next request may include its leases
	took     task.Millis // round-trip time of the previous renewal request
}

// renewals tracks the renewal requests in flight. Each lease is in at most one of them. The mutex of leases guards all fields.
type renewals struct {
	clock   task.Clock
	leases  *leases
	pending []*renewal  // unanswered renewal requests, oldest first
	took    task.Millis // round-trip time of the last successful lease renewal; 0 once the leader has been told
}

// next returns the next request to renew leases, or nil if none is due. When one lease is due, the request includes the other
// leases too, so that one Raft entry renews them all. The first renewal of a new lease is an exception: otherwise every task
// start would renew all leases.
func (r *renewals) next(now task.Boot, cancel context.CancelFunc) *renewal {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	due := r.due(now)
	if len(due) == 0 || !r.leases.renews() {
		return nil
	}
	if len(r.pending) >= maxFlights {
		// Cancel the oldest request, whose response would extend the leases the least. The new request takes over its leases. A separate request
		// for them would cancel the next oldest, and so on, until no request lasted long enough to get its answer.
		r.giveUp(r.pending[0])
		due = r.due(now)
	}
	f := &renewal{cancel: cancel, due: fencesOf(due)}
	if slices.ContainsFunc(due, func(a *attempt) bool { return a.acked }) {
		due = append(due, r.leases.where(func(a *attempt) bool { return a.renewable() && a.flight == nil && a.due > now && a.acked })...)
	}
	f.fences, f.timeout = fencesOf(due), due[0].timeout()
	f.took, r.took = r.took, 0
	r.pending = append(r.pending, f)
	for _, a := range due {
		a.flight = f
		if a.wantsFull {
			f.full = append(f.full, a.Fence)
		}
		f.timeout = min(f.timeout, a.timeout())
	}
	return f
}

// due returns the attempts whose renewal is due and not in flight. Callers hold the mutex.
func (r *renewals) due(now task.Boot) []*attempt {
	return r.leases.where(func(a *attempt) bool { return a.renewable() && a.flight == nil && a.due <= now })
}

// remove deletes a renewal request from the pending ones. Callers hold the mutex.
func (r *renewals) remove(f *renewal) {
	r.pending = slices.DeleteFunc(r.pending, func(g *renewal) bool { return g == f })
}

// giveUp cancels a renewal request without counting a failure. Callers hold the mutex.
func (r *renewals) giveUp(f *renewal) {
	r.release(f)
	r.remove(f)
	f.cancel()
}

// release detaches leases from a renewal request, so that the next request can include them. Callers hold the mutex.
func (r *renewals) release(f *renewal) {
	f.released = true
	for _, t := range f.fences {
		if a := r.leases.attempts[t]; a != nil && a.flight == f {
			a.flight = nil
		}
	}
}

// overdue counts a timed-out renewal request as a failure for each lease that was due. A late response is still accepted.
func (r *renewals) overdue(f *renewal, now task.Boot) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	r.countMisses(f, now, nil)
}

// failed records that a renewal request has failed, and schedules the retry.
func (r *renewals) failed(f *renewal, now task.Boot) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	r.countMisses(f, now, nil)
	r.remove(f)
}

// countMisses counts a failure for each lease that was due and is not among the renewed ones. Callers hold the mutex.
func (r *renewals) countMisses(f *renewal, now task.Boot, renewed []transport.Renewal) {
	if f.released {
		return
	}
	for _, t := range f.due {
		done := slices.ContainsFunc(renewed, func(n transport.Renewal) bool { return n.Fence == t })
		if a := r.leases.attempts[t]; a != nil && !done && a.flight == f {
			a.miss(r.clock, now)
		}
	}
	r.release(f)
}

// extension holds the new deadlines of one lease.
type extension struct {
	fence     task.Fence
	deadlines task.Deadlines
}

// settle applies the leader's response to a renewal request. New deadlines count from when the request was sent, because the response may
// have been delayed.
func (r *renewals) settle(f *renewal, reply *transport.RenewReply, now task.Boot) (moved []extension, stops []stopOrder) {
	l := r.leases
	l.mu.Lock()
	defer l.mu.Unlock()
	defer r.remove(f)
	r.took = max(task.MillisOf(now.Sub(f.sent)), 1)
	for _, t := range reply.Lost {
		if a := l.attempts[t]; a != nil {
			stops = append(stops, l.fence(a, now)...)
		}
	}
	if reply.Unregistered {
		l.link.unregister()
		r.release(f)
		return nil, stops
	}
	for _, n := range reply.Renewed {
		a := l.attempts[n.Fence]
		if a == nil || a.fenced || a.final || n.TTL <= 0 || !slices.Contains(f.fences, n.Fence) {
			continue
		}
		a.extend(f.sent, n.TTL)
		a.due = max(f.sent.Add(a.heartbeat()), now)
		a.wantsFull = a.wantsFull && !slices.Contains(f.full, a.Fence)
		if a.wanted > f.sent || a.wantsFull {
			a.due = now
		}
		switch a.phase {
		case phaseRunning: // an attempt that is still starting gets its new deadlines after the start
			moved = append(moved, extension{a.Fence, a.deadlines})
		case phaseConfirming:
			a.wakeStarter()
		}
	}
	r.countMisses(f, now, reply.Renewed) // a lease that the answer does not mention counts as a failure
	return moved, stops
}

// all schedules every lease for immediate renewal and cancels the renewal requests in flight.
func (r *renewals) all(now task.Boot) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	for _, f := range slices.Clone(r.pending) {
		r.giveUp(f)
	}
	for _, a := range r.leases.attempts {
		a.due = min(a.due, now)
	}
}

// want requests an immediate renewal of a lease, even if an earlier request is in flight. It returns the number of failed renewals so far.
func (r *renewals) want(a *attempt, asked task.Boot) (misses int) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	a.wanted = asked
	a.wantsFull = a.terms.Auto
	a.due = min(a.due, asked)
	r.leases.due.send()
	return a.misses
}

// confirmed reports whether a lease renewal that a task requested is done or has failed. done is also true if the lease is lost.
// asked is the time of the task's request, and misses is how many renewals had failed by then.
func (r *renewals) confirmed(a *attempt, asked task.Boot, misses int) (done, failed bool) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	isRenewed := a.ackSent >= asked && !a.wantsFull
	done = isRenewed || a.over() || a.fenced
	failed = a.misses != misses || !r.leases.link.registered.Load()
	return done, failed
}

func fencesOf(as []*attempt) []task.Fence {
	out := make([]task.Fence, len(as))
	for i, a := range as {
		out[i] = a.Fence
	}
	return out
}
