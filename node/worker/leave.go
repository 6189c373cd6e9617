package worker

import (
	"context"
	"fmt"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

const (
	// lastLine is how long a stopping node waits for tasks to exit by themselves. A script that restarts its machine usually exits right
	// after that command.
	lastLine = time.Second
	// restartLease is how long a lease lasts after its node has stopped: long enough for a restart and an election. If the node does not
	// renew it by then, the guard stops the task and another machine gets the shard.
	restartLease = task.Minute
	// turnTime is how long a report is delayed in a stage whose machines take turns, because a task that reboots its machine exits before
	// the machine goes down. The delay is at most a quarter of the lease.
	turnTime = 5 * time.Second
)

// Leave prepares for a stop of the node. It stops tasks that handle SIGTERM or have saved a checkpoint, as Shutdown does, each with its own
// grace period up to longest. Other tasks would lose their work, so they keep running under the guard if the node may restart soon. A task
// that restarts its own node is therefore neither killed nor run again. If machines take turns, the next machine waits until this one is
// back and reports. The task and the turn both end when the lease does.
func (w *Worker) Leave(ctx context.Context, longest task.Millis, follows bool) error {
	w.close(turnsKept)
	_ = w.signals.awaitFor(ctx, w.cfg.Clock, lastLine, w.left)
	if follows {
		w.handOver(ctx)
	}
	w.stopper.halt(func(a *attempt) bool { return !a.left }, task.StopShutdown, func(a *attempt) task.Millis { return min(ownGrace(a), longest) })
	return w.awaitEnds(ctx, longest, w.left)
}

// left reports whether the node may exit: all remaining attempts and reports can wait until it restarts.
func (w *Worker) left() bool {
	return w.leases.all(func(a *attempt) bool { return a.left && !a.fenced }) && w.reporter.outbox.empty()
}

// handOver leaves attempts running for the restarted node and shortens their leases. It tells the guard before the leader, so that a lost
// message can only make the leader wait longer.
func (w *Worker) handOver(ctx context.Context) {
	handlesStop := map[task.Token]bool{}
	for _, t := range w.leases.tokens() {
		handlesStop[t] = w.cfg.Runner.HandlesSIGTERM(t.Execution())
	}
	short, tokens := w.leases.handOver(handlesStop, w.cfg.Clock.Boot())
	if len(short) == 0 {
		return
	}
	for _, s := range short {
		w.cfg.Runner.Shorten(s.execution, s.deadlines)
	}
	w.cfg.Log.Info("left to the next start of this node", "attempts", len(short), "stopped_in", short[0].deadlines.Term.Sub(w.cfg.Clock.Boot()).Round(time.Second))
	req := &transport.RenewRequest{Incarnation: w.cfg.Incarnation, Tokens: tokens, Load: w.cfg.Load(), Most: restartLease}
	_ = within(ctx, w.cfg.Clock, reportPatience, func(ctx context.Context) error {
		for wait := reportBackoff(); ; {
			reply, err := w.cfg.Control.Renew(ctx, req)
			if err == nil {
				for _, t := range reply.Lost {
					w.stopper.lose(t)
				}
				w.stopper.obey(reply.Orders)
			}
			if err == nil || !retryable(err) || !pause(ctx, w.cfg.Clock, wait.next(), nil) {
				return err
			}
		}
	})
}

// Shutdown stops everything and waits until each process is gone and its report acknowledged, so that the work goes on elsewhere at once.
// It waits for grace and a few seconds at most: what is not acknowledged by then stays on disk for the next start. The worker takes nothing
// afterwards: end Run's context next, or call Reopen.
func (w *Worker) Shutdown(ctx context.Context, grace task.Millis) error {
	w.close(turnsPassed)
	grace = max(grace, 0)
	w.stopper.halt(func(*attempt) bool { return true }, task.StopShutdown, func(*attempt) task.Millis { return grace })
	return w.awaitEnds(ctx, grace, w.reporter.idle)
}

func (w *Worker) awaitEnds(ctx context.Context, grace task.Millis, done func() bool) error {
	err := w.signals.awaitFor(ctx, w.cfg.Clock, grace.Duration()+reportPatience, done)
	if err != nil {
		s := w.Status()
		return fmt.Errorf("%d attempts still running, %d reports not acknowledged: %w", len(s.Attempts), s.Outbox, err)
	}
	return nil
}

// close stops accepting work. It restarts the parked poll, so that the leader sends no more assignments.
func (w *Worker) close(t turns) {
	w.leases.setClosing(true)
	w.reporter.outbox.setTurns(t)
	w.signals.changed.Ring()
	w.link.askAgain()
}

// Reopen accepts work again after Shutdown. It is called if the node failed to leave its cluster.
func (w *Worker) Reopen() {
	was := w.leases.setClosing(false)
	w.reporter.outbox.setTurns(turnsSettle)
	if was {
		w.signals.changed.Ring()
		w.link.askAgain()
	}
}
