package clustertest

import (
	"lanjobs/task"
	"lanjobs/task/runner"
)

// This file gives the simulated runner a slot queue, as the guard has one. All but Enqueue need r.mu.

func (r *fakeRunner) Enqueue(a *task.Assignment, spec *task.Spec, d task.Deadlines, turn task.Turn) error {
	return r.start(a, spec, d, func(p *process) {
		r.waiting[a.Fence] = p
		r.enqueued++
		r.launchAll(r.slots.Join(a.Fence, turn))
	})
}

func (r *fakeRunner) launchAll(fences []task.Fence) {
	for _, f := range fences {
		p := r.waiting[f]
		delete(r.waiting, f)
		if r.m.clock.Boot() >= p.deadlines.Load().Term {
			r.neverRan(p, runner.Exit{Outcome: task.Outcome{End: task.EndLeaseLost}})
		} else {
			r.launch(p)
		}
	}
}

// withdraw ends an attempt if it waits.
func (r *fakeRunner) withdraw(f task.Fence, e runner.Exit) {
	if p := r.waiting[f]; r.slots.Withdraw(f) {
		delete(r.waiting, f)
		r.neverRan(p, e)
	}
}

func (r *fakeRunner) neverRan(p *process, e runner.Exit) {
	e.Assignment = p.a
	r.wg.Go(func() { r.tell(e) })
	r.launchAll(r.slots.Ended(p.a.Fence))
}
