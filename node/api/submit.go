package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/duration"
)

// submitHandlers take new jobs, one or many in a request.
type submitHandlers struct {
	ledger ledgerAccess
	leader interface {
		SubmitAll(ctx context.Context, jobs []fsm.SubmitJob) ([]fsm.Result, []error)
	}
}

// submit answers POST /v1/jobs.
func (h *submitHandlers) submit(ctx context.Context, q *request) (*reply, error) {
	if isBulk(q.http) {
		return h.submitLines(ctx, q)
	}
	dry, err := q.flag("dry_run")
	if err != nil {
		return nil, err
	}
	s := q.lines[0]
	if dry {
		return h.dryRun(q, s)
	}
	results, errs := h.leader.SubmitAll(ctx, []fsm.SubmitJob{{RequestID: s.id, Spec: s.data, Digest: s.sum, By: q.by}})
	if errs[0] != nil {
		return nil, errs[0]
	}
	s.result = results[0]
	var out *task.SubmitReply
	h.ledger.look(q, func(v *view.View) { out, err = submitted(v, s) })
	if err != nil {
		return nil, err
	}
	status := http.StatusCreated
	if out.Existed {
		status = http.StatusOK
	}
	rep, err := jsonReply(status, out)
	if err == nil {
		rep.set("Location", location(out))
	}
	return rep, err
}

func location(r *task.SubmitReply) string {
	if r.Schedule != "" {
		return "/v1/schedules/" + r.Schedule
	}
	return "/v1/jobs/" + string(r.ID)
}

// scheduleReply builds the reply to a submit that stored a schedule. A repeated request is answered like the first, whose reply was lost.
// The schedule may have been changed or removed since.
func scheduleReply(v *view.View, sub *submission) *task.SubmitReply {
	r := &sub.result
	out := &task.SubmitReply{Name: r.Schedule, Schedule: r.Schedule, Existed: r.Existed && !r.Repeated}
	s := v.Schedules.Get(r.Schedule)
	switch {
	case s == nil:
		out.Note = "it was removed since"
		return out
	case r.Repeated && s.Spec.Digest != string(sub.sum):
		out.Note = "it has been changed since by " + s.By
	default:
		out.Note = v.Why().CannotRun(&s.Spec.Spec)
	}
	if next := v.ScheduleView(s, 1).Next; len(next) > 0 {
		out.Next = &next[0]
	}
	return out
}

// submitted says what became of a submission.
func submitted(v *view.View, s *submission) (*task.SubmitReply, error) {
	r := &s.result
	switch {
	case s.problem != nil:
		return nil, s.problem
	case r.Err != nil && r.Job != "":
		return nil, keyConflict(v, r.Job)
	case r.Err != nil:
		_, err := view.FindQueue(v.State, s.spec.Queue)
		return nil, cmp.Or(err, error(r.Err))
	}
	if r.Schedule != "" {
		return scheduleReply(v, s), nil
	}
	out := &task.SubmitReply{ID: r.Job, Name: s.spec.Name}
	if j := v.Jobs.Get(r.Job); j != nil {
		if j.Spec.Digest != string(s.sum) {
			return nil, task.NewProblem(task.ErrConflict, fmt.Sprintf("the request id %q was used %s ago by %s (%s) with a different file; nothing was submitted.",
				s.id, duration.Long(v.Ago(j.Submitted).Seconds()), j.ID, j.Spec.Name), "Other work needs another id.")
		}
		out.Name = j.Spec.Name
		// Answer a repeated request like the first one, whose reply was lost.
		out.Existed = r.Existed && j.Request != s.id
		if out.Existed {
			out.Note = stateOfEarlier(v, j)
		} else {
			out.Note = v.Why().CannotRun(&j.Spec.Spec)
		}
	}
	return out, nil
}

// stateOfEarlier explains why an earlier job with the same idempotency key is not getting its work done, and what to type. It returns "" if
// that job has succeeded or is under way.
func stateOfEarlier(v *view.View, j *fsm.Job) string {
	if !j.State.Final() {
		if note := v.JobView(j).Note; j.State == task.JobPending && note != "" {
			return "it has not started: " + note + ". Why: lanjobs show " + string(j.ID) + " --why. Without it: lanjobs cancel " + string(j.ID)
		}
		return ""
	}
	if j.State == task.JobSucceeded {
		return ""
	}
	text := "it has ended (" + string(j.State)
	if j.CancelReason != "" {
		text += ": " + j.CancelReason
	}
	return text + "), and nothing of it runs again by itself: lanjobs retry " + string(j.ID)
}

// dryRun says what a submit would do, and does nothing.
func (h *submitHandlers) dryRun(q *request, s *submission) (*reply, error) {
	out := task.SubmitReply{Name: s.spec.Name}
	var err error
	h.ledger.look(q, func(v *view.View) {
		out.Note = v.Why().CannotRun(s.spec)
		if _, err = view.FindQueue(v.State, s.spec.Queue); err != nil {
			return
		}
		if p := v.Alerts.CanNotify(s.spec); p != nil {
			err = p
			return
		}
		switch old := keyUser(v, s.spec); {
		case old == nil:
		case old.Spec.Digest != string(s.sum):
			err = keyProblem(v, old)
		default:
			out.ID, out.Existed, out.Note = old.ID, true, stateOfEarlier(v, old)
		}
	})
	return ok(out, err)
}

// keyUser is the job that a spec's idempotency key leads to, nil if none.
func keyUser(v *view.View, spec *task.Spec) (found *fsm.Job) {
	if spec.IdempotencyKey == "" {
		return nil
	}
	v.Jobs.NewestFirst(func(j *fsm.Job) bool {
		if j.Spec.IdempotencyKey != spec.IdempotencyKey {
			return true
		}
		if v.Led-j.SubmittedLed < j.Spec.KeyWindow {
			found = j
		}
		return false
	})
	return found
}

// keyConflict says who used the key before, and when.
func keyConflict(v *view.View, id task.JobID) error {
	if j := v.Jobs.Get(id); j != nil {
		return keyProblem(v, j)
	}
	return task.NewProblem(task.ErrConflict, "the idempotency key was used with a different file", "")
}

func keyProblem(v *view.View, old *fsm.Job) error {
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("idempotency key %q was used %s ago by %s with a different file.",
		old.Spec.IdempotencyKey, duration.Long(v.Ago(old.Submitted).Seconds()), old.ID), "Other work needs another key.")
}
