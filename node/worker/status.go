package worker

import (
	"time"

	"lanjobs/task"
)

// Status is a snapshot for status pages. It holds durations only: values of the boot clock never leave the process.
type Status struct {
	Registered bool // the leader has accepted a registration since the node started
	Closing    bool
	Slots      int
	Free       int
	Attempts   []AttemptStatus
	Outbox     int // reports not yet acknowledged

	SinceRenewal time.Duration // since the last acknowledged renewal was sent; 0 = none yet
	SinceContact time.Duration // since the last answer of any kind; 0 = none yet
	Failures     int           // calls in a row without an answer
	LastError    string
}

// AttemptStatus is one attempt on this node.
type AttemptStatus struct {
	Ref       task.ShardRef
	Attempt   int
	Token     task.Token
	Execution task.ExecutionID
	State     string        // queued, preparing, confirming, starting, running, stopping, ended
	Left      time.Duration // rest of the lease by the local clock; 0 or less = expired
	UntilTerm time.Duration // to the SIGTERM, if nothing is renewed
	Failures  int           // renewals in a row that failed
	Stop      task.StopReason
}

// Status returns a snapshot.
func (w *Worker) Status() Status {
	now := w.cfg.Clock.Boot()
	s := Status{Outbox: w.reporter.outbox.len()}
	w.link.mu.Lock()
	s.Registered, s.Failures, s.LastError = w.link.registered, w.link.failures, w.link.lastErr
	if w.link.heardAt != 0 {
		s.SinceContact = now.Sub(w.link.heardAt)
	}
	w.link.mu.Unlock()
	l := w.leases
	l.mu.Lock()
	defer l.mu.Unlock()
	s.Closing, s.Slots, s.Free = l.closing, l.slots, max(l.room()-l.counts.queued, 0)
	if w.renewals.lastAck != 0 {
		s.SinceRenewal = now.Sub(w.renewals.lastAck)
	}
	for _, a := range l.sorted() {
		s.Attempts = append(s.Attempts, a.status(now))
	}
	return s
}

func (a *attempt) status(now task.Boot) AttemptStatus {
	s := AttemptStatus{Ref: a.Ref(), Attempt: a.Attempt, Token: a.Token, Execution: a.Execution(), Failures: a.failures, State: a.phase.String()}
	if a.stop.told {
		s.State, s.Stop = "stopping", a.stop.reason
	}
	if a.believes(now) {
		s.Left, s.UntilTerm = a.deadlines.Remaining(now), a.deadlines.Term.Sub(now)
	}
	return s
}
