package worker

import "lanjobs/task"

// starts decides when attempts may start. Each attempt passes takeQueued, learn, prepare, begin (only if it needs a renewal first) and
// started. Like leases, whose mutex it uses, it does no I/O.
type starts struct{ leases *leases }

// takeQueued assigns free slots to the attempts that have waited longest.
func (s starts) takeQueued() (out []*attempt) {
	s.leases.mu.Lock()
	defer s.leases.mu.Unlock()
	if s.leases.counts.queued == 0 {
		return nil
	}
	room := s.leases.room()
	for _, a := range s.leases.sorted() {
		if a.phase == phaseQueued && room > 0 {
			s.leases.setPhase(a, phasePreparing)
			out = append(out, a)
			room--
		}
	}
	return out
}

// unlearned returns the attempts from before the node's restart that still run and whose spec is not known yet.
func (s starts) unlearned() (out []*attempt) {
	s.leases.mu.Lock()
	defer s.leases.mu.Unlock()
	for _, a := range s.leases.sorted() {
		if a.phase == phaseRunning && a.guessed {
			out = append(out, a)
		}
	}
	return out
}

// learn copies the lease terms, the sleep policy and the broadcast settings from a stage to its attempt.
func (s starts) learn(a *attempt, stage *task.StageSpec) {
	s.leases.mu.Lock()
	defer s.leases.mu.Unlock()
	s.leases.change(a, func() {
		a.terms, a.guessed = stage.Lease, false
		a.onSleep, a.pinned, a.rolling = stage.OnSleep, stage.Broadcast, stage.Broadcast && stage.Parallelism > 0
	})
}

// isOver reports whether an attempt will not start any more.
func (s starts) isOver(a *attempt) bool {
	s.leases.mu.Lock()
	defer s.leases.mu.Unlock()
	return a.over()
}

// prepare lets an attempt start if its first lease allows it. If not, acked is closed when a first renewal was acknowledged: then call
// begin. An assignment with MustRenew always needs the renewal, because it was granted before the poll was sent.
func (s starts) prepare(a *attempt, now task.Boot) (d task.Deadlines, acked <-chan struct{}, ok bool) {
	s.leases.mu.Lock()
	defer s.leases.mu.Unlock()
	if a.over() {
		return d, nil, false
	}
	if !a.MustRenew {
		a.deadlines = a.terms.HolderDeadlines(a.sent, a.FirstTTL)
		if a.fresh(now) {
			return s.enterStart(a, now), nil, true
		}
	}
	return d, s.confirm(a, now), false
}

// begin lets an attempt start after its first renewal. If the renewal took so long that SIGTERM is already due, begin requests another one
// and returns a channel that is closed on its acknowledgement. The channel is nil if the attempt is gone.
func (s starts) begin(a *attempt, now task.Boot) (d task.Deadlines, again <-chan struct{}, ok bool) {
	s.leases.mu.Lock()
	defer s.leases.mu.Unlock()
	switch {
	case a.over():
		return d, nil, false
	case now >= a.deadlines.Term:
		return d, s.confirm(a, now), false
	}
	return s.enterStart(a, now), nil, true
}

func (s starts) confirm(a *attempt, now task.Boot) <-chan struct{} {
	s.leases.setPhase(a, phaseConfirming)
	a.due, a.lookNow = now, make(chan struct{})
	return a.lookNow
}

// enterStart marks an attempt as handed to the runner. Should the start take long, its lease is renewed meanwhile. Callers hold mu.
func (s starts) enterStart(a *attempt, now task.Boot) task.Deadlines {
	s.leases.setPhase(a, phaseStarting)
	if !a.acked {
		a.due = now.Add(min(slowStart, a.ttl.Duration()/10))
	}
	s.leases.lookSooner(a)
	return a.deadlines
}

// started marks an attempt as running. It returns the current deadlines and any stop order that arrived during the start. Zero deadlines
// mean that the attempt has already ended.
func (s starts) started(a *attempt, now task.Boot) (task.Deadlines, []stopOrder) {
	s.leases.mu.Lock()
	defer s.leases.mu.Unlock()
	if a.gone {
		return task.Deadlines{}, nil
	}
	s.leases.setPhase(a, phaseRunning)
	if !a.acked {
		a.due = min(a.due, now.Add(confirmDelay))
		s.leases.lookSooner(a)
	}
	if !a.stop.told {
		return a.deadlines, nil
	}
	return a.deadlines, []stopOrder{{a.Execution(), a.Token, a.stop.reason, max(task.MillisOf(a.stop.kill.Sub(now)), 0)}}
}
