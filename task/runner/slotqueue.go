package runner

import (
	"context"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
)

// This file prepares the attempts that wait in the guard's slot queue (task.SlotQueue).

// Enqueue is like Start, but the attempt starts only when it is its turn. If that takes too long, it ends with Exit.NoSlot.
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
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, l := range r.links {
		l.out.Flush()
	}
}

// holdFor is how long a message about an attempt of the slot queue may wait for the rest of its group, whose preparation may hang.
const holdFor = 5 * time.Millisecond

// tell sends the guard a message about an attempt. Those of the slot queue go in groups, so that the guard wakes up once for each group.
func (l *link) tell(a *attempt, m *guard.Message) error {
	if a.turn != nil {
		return l.out.Hold(m, holdFor)
	}
	return l.out.Send(m)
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
