package worker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

const (
	// exitWait is how long a stopping node waits for tasks to exit by themselves. A script that restarts its machine usually exits right
	// after that command.
	exitWait = time.Second
	// restartLease is how long a lease lasts after its node has stopped: long enough for a restart and a leader election. If the
	// node does not renew the lease by then, the guard process stops the task and another machine gets the shard.
	restartLease = task.Minute
	// rebootWait delays reporting a task's end in a stage that runs on all machines, a few at a time. A task that reboots its machine exits
	// before the machine goes down, and the next machine must not start yet. The delay is at most a quarter of the lease.
	rebootWait = 5 * time.Second
)

// Leave prepares for a stop of the node: it accepts no more work, stops the tasks that should move, and waits for their reports. maxGrace caps
// their grace period. Unless keep is KeepNone, the tasks that would lose their work and broadcast tasks keep running until their lease ends. So
// a task that restarts its own node is neither killed nor run again. If a broadcast runs on a few machines at a time, the next machine waits
// until this node has restarted or the lease has ended.
func (w *Worker) Leave(ctx context.Context, maxGrace task.Millis, keep Keep) error {
	w.stopAccepting(reportAfterRestart)
	_ = w.signals.awaitFor(ctx, w.cfg.Clock, exitWait, w.mayExit)
	if keep != KeepNone {
		w.keepForRestart(ctx, keep)
	}
	mustStop := func(a *attempt) bool { return !a.survivesRestart }
	w.stopper.stopMatching(mustStop, task.StopShutdown, func(a *attempt) task.Millis { return min(stageGrace(a), maxGrace) })
	return w.awaitEnds(ctx, maxGrace, w.onlySurvivorsLeft, w.reporter.outbox.empty)
}

// StopPolling follows Leave if the node stays off. A further poll could make it register again, which takes back the announcement of its stop.
func (w *Worker) StopPolling() { w.setAsleep(true) }

// mayExit reports whether the node may exit: all remaining attempts and reports can wait until it restarts.
func (w *Worker) mayExit() bool { return w.onlySurvivorsLeft() && w.reporter.outbox.empty() }

// onlySurvivorsLeft reports whether every remaining attempt is marked to keep running while the node restarts, and still has its lease.
func (w *Worker) onlySurvivorsLeft() bool {
	return w.leases.none(func(a *attempt) bool { return !a.survivesRestart || a.fenced })
}

// keepForRestart marks the attempts that keep running while the node restarts, and shortens their leases to restartLease with one last renewal.
// It shortens the guard's deadlines before it tells the leader, so that no task can outlive its lease if a message is lost.
func (w *Worker) keepForRestart(ctx context.Context, keep Keep) {
	traits := map[task.Fence]stopTraits{}
	for _, t := range w.leases.fences() {
		x := t.Execution()
		traits[t] = stopTraits{downloading: w.cfg.Runner.Fetches(x), handlesSIGTERM: w.cfg.Runner.HandlesSIGTERM(x)}
	}
	short, fences := w.leases.keepForRestart(keep, traits, w.cfg.Clock.Boot())
	if len(short) == 0 {
		return
	}
	for _, s := range short {
		w.cfg.Runner.Shorten(s.fence.Execution(), s.deadlines)
	}
	w.cfg.Log.Info("tasks keep running while this node restarts", "attempts", len(short),
		"stopped_in", short[0].deadlines.Term.Sub(w.cfg.Clock.Boot()).Round(time.Second))
	req := &transport.RenewRequest{Incarnation: w.cfg.Incarnation, Fences: fences, Load: w.cfg.Load(), Most: restartLease}
	_ = withTimeout(ctx, w.cfg.Clock, lastReportsTimeout, func(ctx context.Context) error {
		for wait := slowBackoff(); ; {
			reply, err := w.cfg.Control.Renew(ctx, req)
			if err == nil {
				for _, t := range reply.Lost {
					w.stopper.fence(t)
				}
				w.stopper.applyOrders(reply.Orders)
			}
			if err == nil || !retryable(err) || !async.WaitFor(ctx, w.cfg.Clock, wait.NextJittered(w.cfg.Clock), nil) {
				return err
			}
		}
	})
}

// Shutdown stops all tasks and waits until the leader has acknowledged their reports, so that other machines can continue at once. It times
// out a few seconds after the grace period, or after the last task if the leader refuses this node. Unacknowledged reports are sent after the next
// start. The worker then accepts no work until Reopen is called.
func (w *Worker) Shutdown(ctx context.Context, grace task.Millis) error {
	w.stopAccepting(reportAtOnce)
	grace = max(grace, 0)
	w.stopper.stopMatching(everyAttempt, task.StopShutdown, func(*attempt) task.Millis { return grace })
	ended := func() bool { return w.leases.none(everyAttempt) }
	return w.awaitEnds(ctx, grace, ended, w.reporter.idle)
}

// awaitEnds waits until ended reports that the stopped tasks have exited, and then until reported is true as well. It returns an error that
// counts what is left after grace plus lastReportsTimeout, or earlier if the leader refuses this node.
func (w *Worker) awaitEnds(ctx context.Context, grace task.Millis, ended, reported func() bool) error {
	err := withTimeout(ctx, w.cfg.Clock, grace.Duration()+lastReportsTimeout, func(ctx context.Context) error {
		if !w.signals.await(ctx, ended) {
			return context.Cause(ctx)
		}
		return w.awaitReports(ctx, func() bool { return ended() && reported() })
	})
	if err != nil {
		s := w.Status()
		return fmt.Errorf("%d attempts still running, %d reports not acknowledged: %w", len(s.Attempts), s.Outbox, err)
	}
	return nil
}

// errRefused means that no report can be sent. The reports stay on the disk, and are sent after the next start.
var errRefused = errors.New("the leader refuses this node")

// awaitReports waits until done returns true or ctx ends. It gives up early, with errRefused, only if the leader has refused this node's
// registration: a leader that does not answer may be back soon, and an unsent report makes finished work run again.
func (w *Worker) awaitReports(ctx context.Context, done func() bool) error {
	for {
		err := w.signals.awaitFor(ctx, w.cfg.Clock, lastReportsTimeout, done)
		if err == nil || ctx.Err() != nil {
			return err
		}
		if w.link.refused.Load() {
			return errRefused
		}
	}
}

// stopAccepting makes the node decline new work, and restarts the long poll so that the leader sends no more assignments. t says when the
// delayed reports of rolling broadcasts are sent from now on.
func (w *Worker) stopAccepting(t rollingReports) {
	w.leases.setClosing(true)
	w.reporter.outbox.setRollingReports(t)
	w.signals.changed.Notify()
	w.link.restartPoll()
}

// Reopen accepts work again after Shutdown. It is called if the node failed to leave its cluster.
func (w *Worker) Reopen() {
	was := w.leases.setClosing(false)
	w.reporter.outbox.setRollingReports(reportAfterDelay)
	if was {
		w.signals.changed.Notify()
		w.link.restartPoll()
	}
}

// Settle prepares for a restart that follows at once and stops no task. It takes no more work, and waits up to limit for attempts that are
// being started and for reports that are being sent. Leases keep their length.
func (w *Worker) Settle(ctx context.Context, limit time.Duration) {
	w.stopAccepting(reportAfterRestart)
	_ = w.signals.awaitFor(ctx, w.cfg.Clock, limit, func() bool { // what has not started by then goes to another machine
		return w.leases.none(func(a *attempt) bool { return a.phase != phaseRunning }) && w.reporter.outbox.empty()
	})
}
