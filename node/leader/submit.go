package leader

import (
	"context"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// SubmitAll commits jobs under new ids, in their order and in as few entries as possible. errs has one error per job, as from Propose.
func (l *Leader) SubmitAll(ctx context.Context, jobs []fsm.SubmitJob) ([]fsm.Result, []error) {
	results, errs := make([]fsm.Result, len(jobs)), make([]error, len(jobs))
	t, err := l.soon(ctx)
	if err != nil {
		for i := range errs {
			errs[i] = err
		}
		return results, errs
	}
	left := make([]int, len(jobs))
	for i := range left {
		left[i] = i
	}
	for len(left) > 0 { // repeats only if two new jobs got the same id
		l.name(jobs, left)
		waits := t.enqueue(jobs, left, errs)
		for n, r := range waits {
			if i := left[n]; r != nil {
				results[i], errs[i] = r.wait(ctx)
			}
		}
		left = slices.DeleteFunc(left, func(i int) bool { return errs[i] != nil || !results[i].IDTaken })
	}
	return results, errs
}

// name gives new, unique ids to the jobs at the given indexes.
func (l *Leader) name(jobs []fsm.SubmitJob, places []int) {
	given := make(map[task.JobID]bool, len(places))
	for left := slices.Clone(places); len(left) > 0; {
		for _, i := range left {
			jobs[i].Job = l.cfg.NewJobID()
		}
		l.cfg.Log.Read(func(s *fsm.State) {
			left = slices.DeleteFunc(left, func(i int) bool {
				id := jobs[i].Job
				if given[id] || s.Jobs.Get(id) != nil {
					return false
				}
				given[id] = true
				return true
			})
		})
	}
}

// enqueue queues the jobs at the given indexes, in order. Jobs that do not fit into the queue get an error.
func (t *term) enqueue(jobs []fsm.SubmitJob, places []int, errs []error) []*request {
	out := make([]*request, len(places))
	for _, i := range places {
		errs[i] = t.tooNew(&jobs[i])
	}
	t.mu.Lock()
	for n, i := range places {
		if errs[i] == nil {
			cmd := jobs[i]
			out[n], errs[i] = t.push(&cmd)
		}
	}
	t.mu.Unlock()
	t.nudge()
	return out
}

func errQueueFull() error {
	return task.NewProblem(task.ErrNoLeader, "the leader has too many changes waiting; try again in a second", "")
}

// wait returns the result of a queued command.
func (r *request) wait(ctx context.Context) (fsm.Result, error) {
	select {
	case o := <-r.done:
		return o.result, o.err
	case <-ctx.Done():
		return fsm.Result{}, task.NewProblem(task.ErrNoLeader, "no answer in time: nobody knows whether the change was made; try again (repeating is safe)", "")
	}
}
