package runner

import (
	"context"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
)

// This file prepares the attempts that wait for a slot in the guard's line (task.Line).

// LineUp is like Start, but the attempt starts only when it is its turn. If that takes too long, it ends with Exit.NoSlot.
func (r *Runner) LineUp(a *task.Assignment, spec *task.Spec, d task.Deadlines, turn task.Turn) error {
	return r.start(a, spec, d, &turn)
}

// preparation is an attempt that waits to be prepared.
type preparation struct {
	attempt *attempt
	begin   func() error
}

// prepareInOrder prepares attempts for the line one by one, because they would only wait for each other in the same folders. If one hangs
// on a network share, those behind it are given back.
func (r *Runner) prepareInOrder(ctx context.Context, all []preparation) {
	seen := looks{}
	for i, p := range all {
		switch {
		case ctx.Err() != nil:
			return
		case i > 0 && r.clock.Boot() >= p.attempt.turn.Until:
			r.end(p.attempt, &guard.Exit{NoSlot: true})
		default:
			p.attempt.record.looks = seen
			r.beginOrEnd(p)
		}
	}
}

// looks remembers what the preparation of one group of attempts has found on the disk, such as the place of a program. They would all find
// the same within a few milliseconds.
type looks map[string][]byte

// ask returns the earlier result of an operation, or else performs it. Errors are not remembered. l may be nil.
func (l looks) ask(what string, access func() ([]byte, error)) ([]byte, error) {
	if data, ok := l[what]; ok {
		return data, nil
	}
	data, err := access()
	if err == nil && l != nil {
		l[what] = data
	}
	return data, err
}

// hasOnlyLine reports whether attempts can wait for a slot at this guard. Its line must be the only one, because it cannot count the tasks
// of a guard from before an upgrade. The caller holds mu.
func (r *Runner) hasOnlyLine(l *link) bool {
	if len(r.links) > 1 {
		for _, a := range r.attempts {
			if a.record.InLine && !a.ended && a.link != nil && a.link != l {
				return false
			}
		}
	}
	return l.hello.HasLine
}
