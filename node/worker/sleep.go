package worker

import (
	"context"
	"time"

	"lanjobs/task"
)

// Awake is told whether anything runs here, so that the machine is kept awake meanwhile. finish means that some of it is to end before the
// machine sleeps (task.OnSleepFinish). Want must return at once.
type Awake interface{ Want(runs, finish bool) }

// sleepMargin is the most time reserved before a sleep for reporting to the leader, after the last process was killed. The reserve is also
// at most a quarter of the budget.
const sleepMargin = 1500 * time.Millisecond

// Sleep prepares for a sleep of the machine that begins within about budget. The node stops polling and gives back attempts that have not
// started. It stops and reports running attempts, so that they continue elsewhere at once. Attempts with on_sleep keep or finish stay until
// their leases expire. Sleep returns when the leader has all reports and knows of the sleep, or when the budget is used up. The node takes
// no work until Woke is called.
func (w *Worker) Sleep(ctx context.Context, budget time.Duration) error {
	w.setAsleep(true)
	w.reporter.outbox.setTurns(turnsPassed)
	w.signals.report.send()
	margin := min(budget/4, sleepMargin)
	stopped, ended := w.stopper.halt(func(a *attempt) bool { return !a.live() || a.releases() }, task.StopSleep,
		func(a *attempt) task.Millis { return min(ownGrace(a), task.MillisOf(budget-margin)) })
	w.cfg.Log.Info("going to sleep", "stopped", stopped, "given_back", ended)
	return within(ctx, w.cfg.Clock, budget, func(ctx context.Context) error {
		if err := w.signals.awaitFor(ctx, w.cfg.Clock, budget-margin/2, w.atRest); err != nil {
			w.cfg.Log.Warn("not all work was given back before the sleep", "error", err)
		}
		return w.session.sleeps(ctx)
	})
}

// atRest reports whether the leader has acknowledged the reports of all attempts that Sleep stopped.
func (w *Worker) atRest() bool {
	return w.leases.all(func(a *attempt) bool { return a.live() && !a.releases() && !a.fenced }) && w.reporter.outbox.len() == 0 && w.link.isResting()
}

// Woke undoes Sleep, even if the machine did not sleep after all. The worker checks deadlines, renews its leases, and then registers again
// with the length of the sleep.
func (w *Worker) Woke() {
	w.renewer.enforce()
	w.renewals.all(w.cfg.Clock.Boot())
	w.link.registerAgain()
	w.setAsleep(false)
	w.reporter.outbox.setTurns(turnsSettle)
	w.signals.renew.send()
	w.LeaderFound() // retry calls to the leader at once
}

func (w *Worker) setAsleep(on bool) {
	w.link.setAsleep(on)
	w.signals.leader.Ring() // interrupt the session's backoff
	w.signals.changed.Ring()
}
