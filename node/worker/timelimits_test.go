package worker

import (
	"context"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

func (r *fakeRunner) Lengthen(x task.ExecutionID, limits task.TimeLimits) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.procs[x] != nil {
		r.limits = limits
	}
}

// limitsWithWork is a leader that sends time limits only once, together with the assignment.
type limitsWithWork struct {
	Control
	limits task.TimeLimits
}

func (c limitsWithWork) Poll(ctx context.Context, q *transport.PollRequest) (*transport.PollReply, error) {
	reply, err := c.Control.Poll(ctx, q)
	if err == nil && len(reply.Assignments) > 0 {
		reply.Limits = []transport.AttemptLimits{{Fence: reply.Assignments[0].Fence, Limits: c.limits}}
	}
	return reply, err
}

// limitsWithRenewals is a leader that sends time limits only with renewals.
type limitsWithRenewals struct {
	Control
	limits task.TimeLimits
}

func (c limitsWithRenewals) Renew(ctx context.Context, q *transport.RenewRequest) (*transport.RenewReply, error) {
	reply, err := c.Control.Renew(ctx, q)
	if err == nil && len(q.Fences) > 0 {
		reply.Limits = []transport.AttemptLimits{{Fence: q.Fences[0], Limits: c.limits}}
	}
	return reply, err
}

func TestTimeLimitsReachTheRunner(t *testing.T) {
	want := task.TimeLimits{Timeout: task.Hour}
	for name, leader := range map[string]func(Control) Control{
		"before the start": func(c Control) Control { return limitsWithWork{c, want} },
		"with a renewal":   func(c Control) Control { return limitsWithRenewals{c, want} },
	} {
		bubble(t, func(t *testing.T, l *leaseCluster) {
			l.g.job("j1", 1, task.DefaultLease(10*task.Second))
			n := l.bareNode(1, 1, stubborn)
			n.control = leader(n.faultyLink)
			n.start()
			l.runs(n, 1)
			l.until(5*time.Second, "the limits "+name, func() (hasThem bool) {
				n.r.set(func(r *fakeRunner) { hasThem = r.limits == want })
				return hasThem
			})
		})
	}
}
