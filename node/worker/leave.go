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

// Leave prepares for a stop of the node. It stops tasks with a grace period of at most longest. If a restart may follow, keep says
// which tasks would lose their work. Those and broadcast tasks keep running until their lease ends. So a task
// that restarts its own node is neither killed nor run again. If a broadcast runs on a few machines at a time, the next machine
// waits until this node has restarted or the lease has ended.
func (w *Worker) Leave(ctx context.Context, longest task.Millis, keep Keep) error {
	w.close(reportAfterRestart)
	_ = w.signals.awaitFor(ctx, w.cfg.Clock, exitWait, w.mayExit)
	if keep != KeepNone {
		w.handOver(ctx, keep)
	}
	mustStop := func(a *attempt) bool { return !a.survivesRestart }
	w.stopper.halt(mustStop, task.StopShutdown, func(a *attempt) task.Millis { return min(ownGrace(a), longest) })
	return w.awaitEnds(ctx, longest, w.tasksSettled, w.reporter.outbox.empty)
}

// mayExit reports whether the node may exit: all remaining attempts and reports can wait until it restarts.
func (w *Worker) mayExit() bool { return w.tasksSettled() && w.reporter.outbox.empty() }

// tasksSettled reports whether all remaining attempts can run on while the node restarts.
func (w *Worker) tasksSettled() bool {
	return w.leases.none(func(a *attempt) bool { return !a.survivesRestart || a.fenced })
}

// handOver leaves attempts running during a restart of the node, and shortens their leases. It shortens the guard's deadlines
// before it tells the leader, so that no task can outlive its lease if a message is lost.
func (w *Worker) handOver(ctx context.Context, keep Keep) {
	ready := map[task.Fence]readiness{}
	for _, t := range w.leases.fences() {
		x := t.Execution()
		ready[t] = readiness{fetches: w.cfg.Runner.Fetches(x), handlesSIGTERM: w.cfg.Runner.HandlesSIGTERM(x)}
	}
	short, fences := w.leases.handOver(keep, ready, w.cfg.Clock.Boot())
	if len(short) == 0 {
		return
	}
	for _, s := range short {
		w.cfg.Runner.Shorten(s.fence.Execution(), s.deadlines)
	}
	w.cfg.Log.Info("tasks keep running while this node restarts", "attempts", len(short),
		"stopped_in", short[0].deadlines.Term.Sub(w.cfg.Clock.Boot()).Round(time.Second))
	req := &transport.RenewRequest{Incarnation: w.cfg.Incarnation, Fences: fences, Load: w.cfg.Load(), Most: restartLease}
	_ = within(ctx, w.cfg.Clock, lastReportsTimeout, func(ctx context.Context) error {
		for wait := slowBackoff(); ; {
			reply, err := w.cfg.Control.Renew(ctx, req)
			if err == nil {
				for _, t := range reply.Lost {
					w.stopper.lose(t)
				}
				w.stopper.obey(reply.Orders)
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
	w.close(reportAtOnce)
	grace = max(grace, 0)
	w.stopper.halt(everyAttempt, task.StopShutdown, func(*attempt) task.Millis { return grace })
	ended := func() bool { return w.leases.none(everyAttempt) }
	return w.awaitEnds(ctx, grace, ended, w.reporter.idle)
}

// awaitEnds waits until the stopped tasks have ended, and then until their reports are sent.
func (w *Worker) awaitEnds(ctx context.Context, grace task.Millis, ended, reported func() bool) error {
	err := within(ctx, w.cfg.Clock, grace.Duration()+lastReportsTimeout, func(ctx context.Context) error {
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

// awaitReports waits until done returns true. It gives up early only after a refusal: a leader that does not answer may be back soon,
// and a report that is not sent makes finished work run again.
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

// close stops accepting work. It restarts the long poll, so that the leader sends no more assignments.
func (w *Worker) close(t rollingReports) {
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
