package clustertest

import (
	"lanjobs/task"
	"lanjobs/task/runner"
)

// This file gives the simulated runner a line, as the guard has one. All but LineUp need r.mu.

func (r *fakeRunner) LineUp(a *task.Assignment, spec *task.Spec, d task.Deadlines, turn task.Turn) error {
	return r.start(a, spec, d, func(p *process) {
		r.waiting[a.Fence] = p
		r.lined++
		r.launchAll(r.line.Join(a.Fence, turn))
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
	if p := r.waiting[f]; r.line.Withdraw(f) {
		delete(r.waiting, f)
		r.neverRan(p, e)
	}
}

func (r *fakeRunner) neverRan(p *process, e runner.Exit) {
	e.Assignment = p.a
	r.wg.Go(func() { r.tell(e) })
	r.launchAll(r.line.Ended(p.a.Fence))
}
