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
	outbox    *outbox
	disk      reportStore
	copier    *logCopier
	fileSaver *fileSaver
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
				r.queueExit(&e)
				continue
			}
			copies.Go(func() {
				r.copier.copyNow(ctx, e.Assignment.Execution())
				r.queueExit(&e)
			})
		case <-ctx.Done():
			return
		}
	}
}

// queueExit queues the report of an attempt whose process has exited, and frees the attempt's slot. On a busy node, the report of a success
// lingers briefly to be batched.
func (r *reporter) queueExit(e *runner.Exit) {
	report, delay := r.leases.buildReport(e)
	heldUntil := delay
	if delay > 0 {
		heldUntil += r.cfg.Clock.Awake()
	}
	wakeSender := true
	switch o := &report.Outcome; {
	case e.NoSlot:
		r.outbox.insert(&pendingReport{report: report, hasExitRecord: true, noSlot: true, retry: slowBackoff()})
	case report.FilesFollow:
		isStored := o.End == task.EndDeferred
		r.outbox.insert(&pendingReport{report: report, hasExitRecord: true, stored: isStored, retry: slowBackoff(), heldUntil: heldUntil, unsaved: e.Unsaved})
	case e.Leftovers != nil && o.End == task.EndExited:
		r.outbox.insert(&pendingReport{report: report, hasExitRecord: true, retry: slowBackoff(), heldUntil: heldUntil, leftovers: e.Leftovers})
	case delay == 0 && o.End == task.EndExited && o.ExitCode == 0 && r.leases.hasSpareWork():
		wakeSender = r.outbox.addLingering(report, r.cfg.Clock.Awake()+reportLinger)
	default:
		r.outbox.add(report, true, heldUntil)
	}
	if r.cfg.debugEnabled() {
		r.cfg.Log.Debug("attempt ended", attrs(&e.Assignment, "end", report.Outcome.String())...)
	}
	r.freeSlot(report.Fence, wakeSender)
}

// queueUnstarted queues the reports of attempts that ended before their process was started, and frees their slots.
func (r *reporter) queueUnstarted(reports ...task.Report) {
	for _, x := range reports {
		r.outbox.add(x, false, 0)
		r.freeSlot(x.Fence, true)
	}
}

// giveBack queues the reports of attempts that have waited too long for a slot.
func (r *reporter) giveBack(reports []task.Report) {
	for _, x := range reports {
		r.outbox.insert(&pendingReport{report: x, noSlot: true, retry: slowBackoff()})
		r.freeSlot(x.Fence, true)
	}
}

// freeSlot removes an ended attempt from the lease table, and wakes the starter. wakeSender also wakes the goroutine that sends reports. The
// report must already be in the outbox. Otherwise a poll could omit the lease, and the leader would send the assignment again.
func (r *reporter) freeSlot(t task.Fence, wakeSender bool) {
	r.leases.end(t)
	if wakeSender {
		r.signals.report.send()
	}
	r.signals.start.send()
	r.signals.changed.Notify()
}

// heldFences returns the sorted fences of this node's attempts and unacknowledged reports.
func (r *reporter) heldFences() []task.Fence {
	// Read the leases first. An ending attempt queues its report before it drops its lease, so none is missed.
	all := append(r.leases.fences(), r.outbox.fences()...)
	slices.Sort(all)
	return slices.Compact(all)
}

// idle reports whether no attempt runs and all reports are acknowledged.
func (r *reporter) idle() bool { return r.leases.none(everyAttempt) && r.outbox.len() == 0 }

// run sends the reports of ended attempts to the leader in batches until ctx ends, with at most two requests in flight. Reports that arrive
// meanwhile form the next batch, so batches grow with the load and need no timer.
func (r *reporter) run(ctx context.Context) {
	var sends sync.WaitGroup
	defer sends.Wait()
	free := make(chan struct{}, maxBatchesInFlight)
	for {
		select {
		case free <- struct{}{}:
		case <-ctx.Done():
			return
		}
		batch := r.nextBatch(ctx)
		if batch == nil {
			return
		}
		sends.Go(func() { r.send(ctx, batch, func() { <-free }) })
	}
}

// nextBatch blocks until reports are due, and returns them; nil means that ctx has ended. It also waits until the node has registered, because
// the registration lists the waiting reports.
func (r *reporter) nextBatch(ctx context.Context) []*pendingReport {
	for ctx.Err() == nil {
		if r.link.registered.Load() {
			batch, wait := r.outbox.takeBatch(r.cfg.Clock.Awake())
			if len(batch) > 0 {
				return batch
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

// send sends one batch of reports and requeues those that need a retry. If the leader refuses the whole batch, each report is retried alone, so
// that a bad report does not block the others. send calls answered as soon as the request returns, so that the next batch does not wait for the
// disk.
func (r *reporter) send(ctx context.Context, batch []*pendingReport, answered func()) {
	r.copier.copyShort(ctx, batch)
	codes, err := r.call(ctx, batch)
	answered()
	switch {
	case err != nil && !retryable(err) && len(batch) > 1:
		for _, d := range batch {
			d.sendAlone = true
		}
	case errors.Is(err, task.ErrInvalid) || errors.Is(err, task.ErrTooLarge):
		codes = []string{task.Explain(err).Code}
	}
	if retry := r.applyCodes(batch, codes); len(retry) > 0 {
		r.disk.save(retry)
		r.outbox.requeue(retry, r.cfg.Clock)
		r.signals.report.send()
	}
}

// call sorts a batch of reports by fence, sends it to the leader in one request, and returns the leader's code for each report: "" if accepted.
// A success whose leftover programs have expired is sent as a lost lease.
func (r *reporter) call(ctx context.Context, batch []*pendingReport) (codes []string, err error) {
	req := &transport.ReportRequest{Incarnation: r.cfg.Incarnation, Reports: make([]task.Report, len(batch)), Unstarted: batch[0].noSlot,
		Yields: r.leases.yielding()}
	slices.SortFunc(batch, func(a, b *pendingReport) int { return cmp.Compare(a.report.Fence, b.report.Fence) }) // neighbours share one audit event
	for i, d := range batch {
		if d.leftovers != nil && d.leftovers.Expired() {
			d.loseLeftovers()
		}
		req.Reports[i] = d.report
	}
	reply, err := callControl(ctx, r.cfg.Clock, reportTimeout, r.cfg.Control.Report, req)
	if ctx.Err() == nil {
		r.link.logResult(err, r.cfg.Log)
	}
	if err != nil {
		return nil, err
	}
	return reply.Codes, nil
}

// applyCodes applies the leader's code for each report of a batch. It removes the reports that were acknowledged or permanently refused, and
// returns those to send again. A report without a code is sent again, and so is a success that has become a failure because its outputs were
// refused or its leftover programs were killed.
func (r *reporter) applyCodes(batch []*pendingReport, codes []string) (retry []*pendingReport) {
	var done []*pendingReport
	for i, d := range batch {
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
			retry = append(retry, d)
			continue
		case (code == "too_large" || code == "invalid") && len(d.report.Outputs) > 0:
			refused(slog.LevelWarn, "the cluster refused a task's outputs: the attempt counts as failed")
			refuseOutputs(&d.report)
			d.leftovers = nil
			retry = append(retry, d)
			continue
		case code == "" && d.leftovers != nil && !d.leftovers.Disown():
			d.loseLeftovers()
			retry = append(retry, d)
			continue
		case code == "stale_token":
			refused(slog.LevelInfo, "report refused: the lease had ended")
		case code != "":
			refused(slog.LevelError, "report refused")
		}
		done = append(done, d)
	}
	r.forget(done)
	return retry
}

// refuseOutputs rewrites the report of a success, whose outputs the cluster has refused, as a failure without outputs. If the worker dropped the
// report instead, the leader would think that the assignment was lost and send it again.
func refuseOutputs(r *task.Report) {
	r.Outputs = nil
	r.Outcome.ExitCode = task.DataError
	r.Outcome.Message = fmt.Sprintf("exit 0, but the cluster cannot store the task's outputs: they exceed %d KiB or %d names for this shard, or the cluster's job records are full",
		task.MaxShardOutputBytes>>10, task.MaxOutputs)
}

// loseLeftovers rewrites the report of a success as a lost lease, because the programs that the task was to leave running (leave_running) were
// killed. The task then runs again. If the leader has accepted the success already, it warns of the killed programs instead.
func (d *pendingReport) loseLeftovers() {
	d.report.Killed = d.leftovers.Programs()
	d.report.Outputs = nil
	d.report.Outcome = task.Outcome{End: task.EndLeaseLost, RunMillis: d.report.Outcome.RunMillis,
		Message: task.OneLine("the programs that it left running were killed before the cluster had confirmed its success: " + d.report.Killed)}
	d.leftovers = nil
}

// forget removes answered reports from the disk and then from the outbox, and makes the runner forget their attempts. An attempt with unsaved
// files goes to the fileSaver instead. After a crash the worker at worst sends the reports again.
func (r *reporter) forget(done []*pendingReport) {
	if len(done) == 0 {
		return
	}
	r.disk.remove(done)
	for _, d := range done {
		if d.unsaved != nil {
			r.fileSaver.add(&d.report, d.unsaved)
		} else if d.hasExitRecord {
			r.cfg.Runner.Forget(d.report.Fence.Execution())
		}
	}
	r.outbox.drop(done)
	r.signals.changed.Notify()
}
