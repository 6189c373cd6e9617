package runner

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
	"lanjobs/task/system/async"
)

// This file prepares the attempts that wait in the guard's slot queue (task.SlotQueue).

// Enqueue queues an attempt, which starts when it is its turn for a slot. If that takes too long, it ends with Exit.NoSlot.
func (r *Runner) Enqueue(a *task.Assignment, spec *task.Spec, d task.Deadlines, turn task.Turn) error {
	return r.start(a, spec, d, &turn)
}

// preparation is an attempt that waits to be prepared.
type preparation struct {
	attempt *attempt
	begin   func() error
}

// prepareInOrder prepares attempts for the slot queue, so many at a time. If they hang on a network share, those behind them are given back.
func (r *Runner) prepareInOrder(ctx context.Context, all []preparation, atOnce int) {
	seen := &diskCache{}
	var taken atomic.Int64
	prepareRest := func() {
		for i := taken.Add(1) - 1; i < int64(len(all)) && ctx.Err() == nil; i = taken.Add(1) - 1 {
			p := all[i]
			if i > 0 && r.clock.Boot() >= p.attempt.turn.Until {
				r.end(p.attempt, &guard.Exit{NoSlot: true})
				continue
			}
			p.attempt.record.diskCache = seen
			r.beginOrEnd(p)
		}
	}
	var helpers sync.WaitGroup
	for range min(atOnce, len(all)) - 1 {
		helpers.Go(prepareRest)
	}
	prepareRest()
	helpers.Wait()
}

// errNoSlot gives back an attempt of the slot queue whose files have not arrived in time.
var errNoSlot = errors.New("the input files have not arrived in time")

// fetchInTime downloads the input files of an attempt. One for the slot queue may not take longer than it may wait.
func (pr *preparer) fetchInTime(ctx context.Context, rec *record) error {
	if rec.Enqueued {
		var cancel context.CancelCauseFunc
		ctx, cancel = context.WithCancelCause(ctx)
		defer cancel(nil)
		go func() {
			async.Sleep(ctx, pr.cfg.Clock, rec.waitsUntil.Sub(pr.cfg.Clock.Boot()))
			cancel(errNoSlot)
		}()
	}
	err := pr.cfg.Carrier.Fetch(ctx, rec.Workspace)
	if err != nil && context.Cause(ctx) == errNoSlot {
		return errNoSlot
	}
	return err
}

// diskCache remembers what the preparation of one group of attempts has found on the disk, such as the place of a program. They would all find
// the same within a few milliseconds.
type diskCache struct{ answers sync.Map }

// ask returns the earlier result of an operation, or else performs it. Errors are not remembered. c may be nil.
func (c *diskCache) ask(what string, access func() ([]byte, error)) ([]byte, error) {
	if c == nil {
		return access()
	}
	if data, ok := c.answers.Load(what); ok {
		return data.([]byte), nil
	}
	data, err := access()
	if err == nil {
		c.answers.Store(what, data)
	}
	return data, err
}

// hasOnlySlotQueue reports whether attempts can wait for a slot at this guard. Its queue must be the only one, because it cannot count
// the tasks of a guard from before an upgrade. The caller holds mu.
func (r *Runner) hasOnlySlotQueue(l *link) bool {
	if len(r.links) > 1 {
		for _, a := range r.attempts {
			if a.record.Enqueued && !a.ended && a.link != nil && a.link != l {
				return false
			}
		}
	}
	return true
}
