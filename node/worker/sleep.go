package worker

import (
	"context"
	"time"

	"lanjobs/task"
)

// Awake keeps the machine awake while tasks run. runs says whether any task runs, and finish whether one of them has on_sleep: finish. Want
// must not block.
type Awake interface{ Want(runs, finish bool) }

// sleepMargin is the time reserved for sending reports to the leader before the machine sleeps. At most a quarter of the available time is
// reserved.
const sleepMargin = 1500 * time.Millisecond

// Sleep prepares for a sleep of the machine that begins within about budget. The node stops polling and gives back attempts that have not
// started. It stops and reports running attempts, so that they continue elsewhere at once. Attempts with on_sleep keep or finish stay until
// their leases expire. Sleep returns when the leader has all reports and knows of the sleep, or when the budget is used up. The node takes
// no work until Woke is called.
func (w *Worker) Sleep(ctx context.Context, budget time.Duration) error {
	began := w.cfg.Clock.Awake()
	w.setAsleep(true)
	w.reporter.outbox.setRollingReports(reportAtOnce)
	w.signals.report.send()
	margin := min(budget/4, sleepMargin)
	stopped, ended := w.stopper.stopMatching(func(a *attempt) bool { return !a.live() || a.stopsOnSleep() }, task.StopSleep,
		func(a *attempt) task.Millis { return min(stageGrace(a), task.MillisOf(budget-margin)) })
	w.cfg.Log.Info("going to sleep", "stopped", stopped, "given_back", ended)
	left := budget - (w.cfg.Clock.Awake() - began)
	return withTimeout(ctx, w.cfg.Clock, left, func(ctx context.Context) error {
		_ = w.signals.awaitFor(ctx, w.cfg.Clock, left-margin/2, w.readyToSleep) // the leader must hear of the sleep even if a report is late
		err := w.session.announceSleep(ctx)
		if !w.signals.await(ctx, w.readyToSleep) {
			w.cfg.Log.Warn("some tasks could not be stopped and reported before the machine sleeps")
		}
		return err
	})
}

// readyToSleep reports whether polling has paused, all attempts that Sleep stops have ended, and the leader has acknowledged all reports.
func (w *Worker) readyToSleep() bool {
	return w.leases.none(func(a *attempt) bool { return !a.live() || a.stopsOnSleep() || a.fenced }) && w.reporter.outbox.len() == 0 && w.link.isPollPaused()
}

// Woke undoes Sleep, even if the machine did not sleep after all. The worker checks deadlines, renews its leases, and then registers again
// with the length of the sleep.
func (w *Worker) Woke() {
	w.renewer.enforce()
	w.renewals.renewAllNow(w.cfg.Clock.Boot())
	w.link.reregister.Store(true)
	w.setAsleep(false)
	w.reporter.outbox.setRollingReports(reportAfterDelay)
	w.signals.renew.send()
	w.LeaderFound() // retry calls to the leader at once
}

// setAsleep records whether the machine is going to sleep, and interrupts the polling goroutine so that it pauses or resumes.
func (w *Worker) setAsleep(on bool) {
	w.link.asleep.Store(on)
	w.link.restartPoll()
	w.signals.leader.Notify() // wake the polling goroutine if it is waiting to retry
	w.signals.changed.Notify()
}
