package api

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
)

// actBatch is the most jobs that one request changes, so that it ends within forwardWait even on a slow disk.
const actBatch = 200

// jobAct is an action on all jobs that match a filter.
type jobAct struct {
	fits    func(*fsm.Job) bool // whether it would change something
	command func(j task.JobID, by string, id task.RequestID) fsm.Command
}

func unfinished(j *fsm.Job) bool { return !j.State.Final() && !j.Cancelling }

var (
	cancelAll = jobAct{unfinished, func(j task.JobID, by string, id task.RequestID) fsm.Command {
		return &fsm.CancelJob{Job: j, By: by, RequestID: id}
	}}
	retryAll = jobAct{func(j *fsm.Job) bool { return deadShards(j) > 0 && (j.State.Final() || !j.Cancelling) }, func(j task.JobID, by string, id task.RequestID) fsm.Command {
		return &fsm.RetryJob{Job: j, By: by, RequestID: id}
	}}
	pauseAll = jobAct{func(j *fsm.Job) bool { return unfinished(j) && !j.Paused }, func(j task.JobID, by string, id task.RequestID) fsm.Command {
		return &fsm.SetJob{Job: j, Action: fsm.JobPause, By: by, RequestID: id}
	}}
	resumeAll = jobAct{func(j *fsm.Job) bool { return unfinished(j) && j.Paused }, func(j task.JobID, by string, id task.RequestID) fsm.Command {
		return &fsm.SetJob{Job: j, Action: fsm.JobResume, By: by, RequestID: id}
	}}
)

// actOnAll answers POST /v1/jobs/cancel and the similar routes: it acts on the newest actBatch jobs of a filter.
func (h *jobHandlers) actOnAll(act jobAct) handler {
	return func(ctx context.Context, q *request) (*reply, error) {
		f, err := readJobFilter(q)
		if err != nil {
			return nil, err
		}
		expect, err := q.count("expect", -1, 1<<30)
		if err != nil {
			return nil, err
		}
		if expect < 0 {
			return nil, view.Invalid("expect is missing", "expect is missing: give the number of jobs that should match, as in expect=4")
		}
		matches, left := 0, 0
		var ids []task.JobID
		h.ledger.look(q, func(v *view.View) {
			v.Jobs.NewestFirst(func(j *fsm.Job) bool {
				if !f.match(j) {
					return true
				}
				matches++
				if act.fits(j) {
					if left++; left <= actBatch {
						ids = append(ids, j.ID)
					}
				}
				return true
			})
		})
		if matches > expect+expect/10 {
			return nil, task.NewProblem(task.ErrConflict, fmt.Sprintf("you saw %s, and now %d match; nothing was changed", task.Plural(expect, "job", "jobs"), matches), "Look at the list again.")
		}
		changed, err := h.proposeAll(ctx, q, ids, act)
		if errors.Is(err, task.ErrNoLeader) {
			return nil, err // some outcomes are unknown, so the request must be repeated
		}
		out := transport.ActReply{Changed: changed, Left: left - changed}
		if err != nil {
			out.Problem = task.Explain(err)
		}
		return ok(out, nil)
	}
}

// proposeAll acts on several jobs at once, so that they share log entries. It returns how many were changed, and why one was not.
func (h *jobHandlers) proposeAll(ctx context.Context, q *request, ids []task.JobID, act jobAct) (int, error) {
	errs := make([]error, len(ids))
	var all sync.WaitGroup
	for i, id := range ids {
		all.Go(func() { _, errs[i] = h.ledger.propose(ctx, act.command(id, q.by, q.id)) })
	}
	all.Wait()
	changed := 0
	var problem error
	for _, err := range errs {
		switch {
		case err == nil:
			changed++
		case problem == nil || errors.Is(err, task.ErrNoLeader):
			problem = err
		}
	}
	return changed, problem
}
