package worker

import (
	"context"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// renewal is one renewal request on its way.
type renewal struct {
	id       uint64
	tokens   []task.Token
	due      []task.Token // the tokens whose renewal was due; a failure counts only for these
	cancel   context.CancelFunc
	timeout  time.Duration
	sent     task.Boot   // read before the request was written
	released bool        // its leases may go into the next request
	took     task.Millis // how long the previous one took
}

// renewals are the renewal requests in flight. The mutex of leases guards them, since each lease is in one request at most.
type renewals struct {
	leases  *leases
	byID    map[uint64]*renewal
	lastID  uint64
	lastAck task.Boot   // when the newest acknowledged one was sent, 0 = none yet
	took    task.Millis // its round trip time, to be sent to the leader; 0 = already sent
}

func newRenewals(l *leases) *renewals { return &renewals{leases: l, byID: map[uint64]*renewal{}} }

// next returns the next renewal request, or nil if none is due. If an established lease is due, the request renews all leases, so that the
// node needs only one log entry. First renewals are sent separately; otherwise every start would renew everything.
func (r *renewals) next(now task.Boot, cancel context.CancelFunc) *renewal {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	if !r.leases.renews() || !r.anyDue(now) {
		return nil
	}
	var due, along []*attempt
	heartbeat := false
	for _, a := range r.leases.sorted() {
		switch {
		case !a.renewable() || a.flight != 0:
		case a.due <= now:
			due = append(due, a)
			heartbeat = heartbeat || a.acked
		case a.acked:
			along = append(along, a)
		}
	}
	f := &renewal{cancel: cancel, due: tokensOf(due)}
	if heartbeat {
		due = append(due, along...)
	}
	f.tokens, f.timeout = tokensOf(due), due[0].timeout()
	f.took, r.took = r.took, 0
	r.add(f)
	for _, a := range due {
		a.flight = f.id
		f.timeout = min(f.timeout, a.timeout())
	}
	return f
}

// anyDue reports whether a renewal is due. Callers hold the mutex.
func (r *renewals) anyDue(now task.Boot) bool {
	for _, a := range r.leases.attempts {
		if a.renewable() && a.flight == 0 && a.due <= now {
			return true
		}
	}
	return false
}

// add assigns an id to a request. Above maxFlights it abandons the oldest request, whose answer is the least useful. Callers hold the
// mutex.
func (r *renewals) add(f *renewal) {
	r.lastID++
	f.id = r.lastID
	if len(r.byID) >= maxFlights {
		oldest := f
		for _, g := range r.byID {
			if g.id < oldest.id {
				oldest = g
			}
		}
		r.giveUp(oldest)
	}
	r.byID[f.id] = f
}

// giveUp ends a request without counting a failure. Callers hold the mutex.
func (r *renewals) giveUp(f *renewal) {
	r.release(f)
	delete(r.byID, f.id)
	f.cancel()
}

// release detaches leases from a renewal request, so that the next request can include them. Callers hold the mutex.
func (r *renewals) release(f *renewal) {
	f.released = true
	for _, t := range f.tokens {
		if a := r.leases.attempts[t]; a != nil && a.flight == f.id {
			a.flight = 0
		}
	}
}

// overdue counts one missed renewal for each due lease in a request that has timed out. A late answer is still accepted.
func (r *renewals) overdue(f *renewal, now task.Boot) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	r.countMisses(f, now, nil)
}

// failed records that a request ended without an answer.
func (r *renewals) failed(f *renewal, now task.Boot) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	r.countMisses(f, now, nil)
	delete(r.byID, f.id)
}

// countMisses counts a failure for each lease that was due and is not among the renewed ones. Callers hold the mutex.
func (r *renewals) countMisses(f *renewal, now task.Boot, renewed []transport.Renewal) {
	if f.released {
		return
	}
	for _, t := range f.due {
		done := slices.ContainsFunc(renewed, func(n transport.Renewal) bool { return n.Token == t })
		if a := r.leases.attempts[t]; a != nil && !done && a.flight == f.id {
			a.miss(now)
		}
	}
	r.release(f)
}

// extension is a lease with new deadlines.
type extension struct {
	execution task.ExecutionID
	deadlines task.Deadlines
}

// settle applies the answer to a request. Every deadline in it is counted from when the request was sent, never from now.
func (r *renewals) settle(f *renewal, reply *transport.RenewReply, now task.Boot) (moved []extension, stops []stopOrder) {
	l := r.leases
	l.mu.Lock()
	defer l.mu.Unlock()
	defer delete(r.byID, f.id)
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
		a := l.attempts[n.Token]
		if a == nil || a.fenced || a.final || n.TTL <= 0 || !slices.Contains(f.tokens, n.Token) {
			continue
		}
		a.extend(f.sent, n.TTL)
		a.due = max(f.sent.Add(a.heartbeat()), now)
		if a.wanted > f.sent {
			a.due = now
		}
		r.lastAck = max(r.lastAck, f.sent)
		switch a.phase {
		case phaseRunning: // an attempt in phaseStarting gets them from started
			moved = append(moved, extension{a.Execution(), a.deadlines})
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
	for _, f := range r.byID {
		r.giveUp(f)
	}
	for _, a := range r.leases.attempts {
		a.due = min(a.due, now)
	}
}

// confirmation is the state of a renewal that a task has requested.
type confirmation uint8

const (
	confirmWaiting confirmation = iota
	confirmDone                 // acknowledged, or the lease is lost
	confirmMissed
)

// want makes sure that a renewal of the lease is sent after the time asked, even if an earlier request is in flight.
func (r *renewals) want(a *attempt, asked task.Boot) (misses int) {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	a.wanted, a.due = asked, min(a.due, asked)
	r.leases.due.send()
	return a.misses
}

// confirmed returns the state of a renewal that a task requested at the time asked. It detects a failure by comparing the number of missed
// renewals with the number at that time.
func (r *renewals) confirmed(a *attempt, asked task.Boot, misses int) confirmation {
	r.leases.mu.Lock()
	defer r.leases.mu.Unlock()
	switch {
	case a.ackSent >= asked || a.over() || a.fenced:
		return confirmDone
	case a.misses != misses || !r.leases.link.isRegistered():
		return confirmMissed
	}
	return confirmWaiting
}

func tokensOf(as []*attempt) []task.Token {
	out := make([]task.Token, len(as))
	for i, a := range as {
		out[i] = a.Token
	}
	return out
}
