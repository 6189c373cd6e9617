package runner

import (
	"context"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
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

// prepareInOrder prepares attempts for the slot queue one by one, because they would only wait for each other in the same folders. If one hangs
// on a network share, those behind it are given back.
func (r *Runner) prepareInOrder(ctx context.Context, all []preparation) {
	seen := diskCache{}
	for i, p := range all {
		switch {
		case ctx.Err() != nil:
			return
		case i > 0 && r.clock.Boot() >= p.attempt.turn.Until:
			r.end(p.attempt, &guard.Exit{NoSlot: true})
		default:
			p.attempt.record.diskCache = seen
			r.beginOrEnd(p)
		}
	}
}

// diskCache remembers what the preparation of one group of attempts has found on the disk, such as the place of a program. They would all find
// the same within a few milliseconds.
type diskCache map[string][]byte

// ask returns the earlier result of an operation, or else performs it. Errors are not remembered. c may be nil.
func (c diskCache) ask(what string, access func() ([]byte, error)) ([]byte, error) {
	if data, ok := c[what]; ok {
		return data, nil
	}
	data, err := access()
	if err == nil && c != nil {
		c[what] = data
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
	return l.hello.HasSlotQueue
}
