package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"lanjobs/task"
	"lanjobs/task/runner"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// reporter sends the reports of ended attempts to the leader, and repeats each until it is acknowledged.
type reporter struct {
	*shared
	outbox *outbox
	notes  notes
	copier *logCopier
	keeper *keeper
}

// collect queues a report for each attempt that the runner has finished. It pauses while the outbox is full, which is safe because the
// runner keeps each exit on disk.
func (r *reporter) collect(ctx context.Context) {
	exits := r.cfg.Runner.Exits()
	var copies sync.WaitGroup // at most one for each slot
	defer copies.Wait()
	for r.signals.await(ctx, func() bool { return r.outbox.len() < maxOutbox }) {
		select {
		case e := <-exits:
			if long := r.copier.queueEndedLog(&e); !long {
				r.ended(&e)
				continue
			}
			copies.Go(func() {
				r.copier.copyNow(ctx, e.Assignment.Execution())
				r.ended(&e)
			})
		case <-ctx.Done():
			return
		}
	}
}

// ended queues the report of an attempt whose process has exited.
func (r *reporter) ended(e *runner.Exit) {
	report, turn := r.leases.report(e)
	heldUntil := turn
	if turn > 0 {
		heldUntil += r.cfg.Clock.Awake()
	}
	hurry := true
	switch o := &report.Outcome; {
	case e.NoSlot:
		r.outbox.insert(&delivery{report: report, recorded: true, unstarted: true, retry: slowBackoff()})
	case report.FilesFollow:
		isStored := o.End == task.EndDeferred
		r.outbox.insert(&delivery{report: report, recorded: true, stored: isStored, retry: slowBackoff(), heldUntil: heldUntil, unsaved: e.Unsaved})
	case e.Leftovers != nil && o.End == task.EndExited:
		r.outbox.insert(&delivery{report: report, recorded: true, retry: slowBackoff(), heldUntil: heldUntil, leftovers: e.Leftovers})
	case turn == 0 && o.End == task.EndExited && o.ExitCode == 0 && r.leases.hasSpareWork():
		hurry = r.outbox.gather(report, r.cfg.Clock.Awake()+gatherFor)
	default:
		r.outbox.add(report, true, heldUntil)
	}
	if r.cfg.debugEnabled() {
		r.cfg.Log.Debug("attempt ended", attrs(&e.Assignment, "end", report.Outcome.String())...)
	}
	r.finished(report.Fence, hurry)
}

// finish queues the reports of attempts that ended before their process was started.
func (r *reporter) finish(reports ...task.Report) {
	for _, x := range reports {
		r.outbox.add(x, false, 0)
		r.finished(x.Fence, true)
	}
}

// giveBack queues the reports of attempts that have waited too long for a slot.
func (r *reporter) giveBack(reports []task.Report) {
	for _, x := range reports {
		r.outbox.insert(&delivery{report: x, unstarted: true, retry: slowBackoff()})
		r.finished(x.Fence, true)
	}
}

// finished frees the slot of an ended attempt. Its report must already be in the outbox. Otherwise a poll could omit the lease, and the
// leader would send the assignment again. wake says whether the sender of reports must look at the outbox.
func (r *reporter) finished(t task.Fence, wake bool) {
	r.leases.end(t)
	if wake {
		r.signals.report.send()
	}
	r.signals.start.send()
	r.signals.changed.Notify()
}

// known returns the sorted fences of this node's attempts and unacknowledged reports.
func (r *reporter) known() []task.Fence {
	// Read the leases first. An ending attempt queues its report before it drops its lease, so none is missed.
	all := append(r.leases.fences(), r.outbox.fences()...)
	slices.Sort(all)
	return slices.Compact(all)
}

// idle reports whether no attempt runs and all reports are acknowledged.
func (r *reporter) idle() bool { return r.leases.none(everyAttempt) && r.outbox.len() == 0 }

// run sends the reports of ended attempts to the leader in groups, with at most two requests in flight. Reports that arrive
// meanwhile form the next group, so groups grow with the load and need no timer.
func (r *reporter) run(ctx context.Context) {
	var sends sync.WaitGroup
	defer sends.Wait()
	free := make(chan struct{}, maxReportFlights)
	for {
		select {
		case free <- struct{}{}:
		case <-ctx.Done():
			return
		}
		group := r.nextGroup(ctx)
		if group == nil {
			return
		}
		sends.Go(func() { r.send(ctx, group, func() { <-free }) })
	}
}

// nextGroup waits for reports to send; nil means that ctx has ended. It also waits until the node has registered, because the registration
// lists the waiting reports.
func (r *reporter) nextGroup(ctx context.Context) []*delivery {
	for ctx.Err() == nil {
		if r.link.registered.Load() {
			group, wait := r.outbox.take(r.cfg.Clock.Awake())
			if len(group) > 0 {
				return group
			}
			if wait >= 0 {
				async.WaitFor(ctx, r.cfg.Clock, wait, r.signals.report)
				continue
			}
		}
		async.Wait(ctx, r.signals.report)
	}
	return nil
}

// send sends one group of reports and requeues those that need a retry. If the leader refuses the whole group, each report is retried
// alone, so that a bad report does not block the others. send calls answered as soon as the request returns, so that the next group does
// not wait for the disk.
func (r *reporter) send(ctx context.Context, group []*delivery, answered func()) {
	r.copier.copyShort(ctx, group)
	codes, err := r.call(ctx, group)
	answered()
	switch {
	case err != nil && !retryable(err) && len(group) > 1:
		for _, d := range group {
			d.alone = true
		}
	case errors.Is(err, task.ErrInvalid) || errors.Is(err, task.ErrTooLarge):
		codes = []string{task.Explain(err).Code}
	}
	if again := r.settle(group, codes); len(again) > 0 {
		r.notes.keep(again)
		r.outbox.requeue(again, r.cfg.Clock)
		r.signals.report.send()
	}
}

func (r *reporter) call(ctx context.Context, group []*delivery) (codes []string, err error) {
	req := &transport.ReportRequest{Incarnation: r.cfg.Incarnation, Reports: make([]task.Report, len(group)), Unstarted: group[0].unstarted,
		Yields: r.leases.yielding()}
	slices.SortFunc(group, func(a, b *delivery) int { return cmp.Compare(a.report.Fence, b.report.Fence) }) // neighbours share one audit event
	for i, d := range group {
		if d.leftovers != nil && d.leftovers.Expired() {
			d.loseLeftovers()
		}
		req.Reports[i] = d.report
	}
	reply, err := send(ctx, r.cfg.Clock, reportTimeout, r.cfg.Control.Report, req)
	if ctx.Err() == nil {
		r.link.logResult(err, r.cfg.Log)
	}
	if err != nil {
		return nil, err
	}
	return reply.Codes, nil
}

// settle removes the reports that the leader has acknowledged or permanently refused, and returns those to send again.
func (r *reporter) settle(group []*delivery, codes []string) (again []*delivery) {
	var done []*delivery
	for i, d := range group {
		code := "no_leader"
		if i < len(codes) {
			code = codes[i]
		}
		refused := func(level slog.Level, message string) {
			r.cfg.Log.Log(context.Background(), level, message, "job", d.report.Job, "shard", d.report.Shard, "token", d.report.Fence,
				"end", d.report.Outcome.String(), "code", code)
		}
		switch {
		case code == "no_leader":
			again = append(again, d)
			continue
		case (code == "too_large" || code == "invalid") && len(d.report.Outputs) > 0:
			refused(slog.LevelWarn, "the cluster refused a task's outputs: the attempt counts as failed")
			refuseOutputs(&d.report)
			d.leftovers = nil
			again = append(again, d)
			continue
		case code == "" && d.leftovers != nil && !d.leftovers.Disown():
			d.loseLeftovers()
			again = append(again, d)
			continue
		case code == "stale_token":
			refused(slog.LevelInfo, "report refused: the lease had ended")
		case code != "":
			refused(slog.LevelError, "report refused")
		}
		done = append(done, d)
	}
	r.forget(done)
	return again
}

// refuseOutputs turns a success into a failure if the cluster refuses its outputs. If the worker dropped the report instead, the leader
// would think that the assignment was lost and send it again.
func refuseOutputs(r *task.Report) {
	r.Outputs = nil
	r.Outcome.ExitCode = task.DataError
	r.Outcome.Message = fmt.Sprintf("exit 0, but the cluster cannot store the task's outputs: they exceed %d KiB or %d names for this shard, or the cluster's job records are full",
		task.MaxShardOutputBytes>>10, task.MaxOutputs)
}

// loseLeftovers turns a success into a lost lease, because the programs that it was to leave running were killed. The task then runs again.
// If the leader has accepted the success already, it warns of the killed programs instead.
func (d *delivery) loseLeftovers() {
	d.report.Killed = d.leftovers.Programs()
	d.report.Outputs = nil
	d.report.Outcome = task.Outcome{End: task.EndLeaseLost, RunMillis: d.report.Outcome.RunMillis,
		Message: task.OneLine("the programs that it left running were killed before the cluster had confirmed its success: " + d.report.Killed)}
	d.leftovers = nil
}

// forget removes acknowledged reports from the disk and then from memory. After a crash the worker at worst sends them again.
func (r *reporter) forget(done []*delivery) {
	if len(done) == 0 {
		return
	}
	r.notes.remove(done)
	for _, d := range done {
		if d.unsaved != nil {
			r.keeper.add(&d.report, d.unsaved)
		} else if d.recorded {
			r.cfg.Runner.Forget(d.report.Fence.Execution())
		}
	}
	r.outbox.drop(done)
	r.signals.changed.Notify()
}
