package worker

import (
	"context"
	"time"
)

// Settle prepares for a restart that follows at once and stops no task. It takes no more work, and waits up to limit for attempts that are
// being started and for reports that are being sent. Leases keep their length.
func (w *Worker) Settle(ctx context.Context, limit time.Duration) {
	w.stopAccepting(reportAfterRestart)
	_ = w.signals.awaitFor(ctx, w.cfg.Clock, limit, func() bool { // what has not started by then goes to another machine
		return w.leases.none(func(a *attempt) bool { return a.phase != phaseRunning }) && w.reporter.outbox.empty()
	})
}
