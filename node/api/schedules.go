package api

import (
	"context"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"net/http"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/schedule"
)

// maxNext limits how many future runs are computed for one schedule. listNext is the limit per schedule in a list.
const (
	maxNext     = 100
	defaultNext = 5
	listNext    = 1
)

// scheduleHandlers answer the routes of schedules.
type scheduleHandlers struct{ ledger ledgerAccess }

// list answers GET /v1/schedules, by name.
func (h *scheduleHandlers) list(_ context.Context, q *request) (*reply, error) {
	limit, err := q.page()
	if err != nil {
		return nil, err
	}
	next, err := q.count("next", listNext, maxNext)
	if err != nil {
		return nil, err
	}
	out := task.List[task.ScheduleView]{Kind: "ScheduleList", Items: []task.ScheduleView{}}
	after := q.query.Get("after")
	h.ledger.look(q, func(v *view.View) {
		out.Index = v.Index
		for _, s := range v.Schedules.All() {
			if s.Name <= after {
				continue
			}
			if len(out.Items) == limit {
				out.Next = out.Items[limit-1].Name
				return
			}
			out.Items = append(out.Items, v.ScheduleView(s, next))
		}
	})
	return ok(out, nil)
}

// get answers GET /v1/schedules/{ref}, with the next times that next= asks for.
func (h *scheduleHandlers) get(_ context.Context, q *request) (*reply, error) {
	next, err := q.count("next", defaultNext, maxNext)
	if err != nil {
		return nil, err
	}
	var out task.ScheduleView
	err = find(h.ledger.look, q, view.FindSchedule, func(v *view.View, s *fsm.Schedule) error { out = v.ScheduleView(s, next); return nil })
	return ok(out, err)
}

// spec answers GET /v1/schedules/{ref}/spec.
func (h *scheduleHandlers) spec(_ context.Context, q *request) (*reply, error) {
	return specReply(h.ledger, q, view.FindSchedule, func(s *fsm.Schedule) *fsm.Spec { return s.Spec })
}

// act makes the handler of POST /v1/schedules/{ref}/pause, resume or ack.
func (h *scheduleHandlers) act(act fsm.ScheduleAction) handler {
	return func(ctx context.Context, q *request) (*reply, error) {
		err := change(ctx, h.ledger, q, view.FindSchedule, func(_ *view.View, s *fsm.Schedule) (fsm.Command, error) {
			return &fsm.SetSchedule{Name: s.Name, Action: act, By: q.by, RequestID: q.id}, nil
		})
		if err != nil {
			return nil, err
		}
		return h.get(ctx, q)
	}
}

// remove answers DELETE /v1/schedules/{ref}. Its jobs stay. A repeated request succeeds although the schedule is already gone.
func (h *scheduleHandlers) remove(ctx context.Context, q *request) (*reply, error) {
	var out task.ScheduleView
	err := change(ctx, h.ledger, q, view.FindSchedule, func(v *view.View, s *fsm.Schedule) (fsm.Command, error) {
		out = v.ScheduleView(s, 0)
		return &fsm.SetSchedule{Name: s.Name, Action: fsm.ScheduleRemove, By: q.by, RequestID: q.id}, nil
	})
	return ok(out, err)
}

// trigger answers POST /v1/schedules/{ref}/trigger: it starts an extra run, under the same overlap rule. The id of its job follows from the
// request's, so that a repeat makes the same one.
func (h *scheduleHandlers) trigger(ctx context.Context, q *request, b triggerBody) (*reply, error) {
	c := &fsm.FireSchedule{Name: q.value("ref"), Job: triggered(q.id), Due: q.arrived.UnixMilli(), Manual: true, By: q.by, RequestID: q.id}
	c.Nominal = "manual " + time.UnixMilli(c.Due).UTC().Format(time.RFC3339)
	err := find(h.ledger.look, q, view.FindSchedule, func(_ *view.View, s *fsm.Schedule) error {
		if b.ScheduledFor == "" {
			return nil
		}
		planned, err := plannedFor(s, b.ScheduledFor)
		c.Due = planned.UnixMilli()
		return err
	})
	if err != nil {
		return nil, err
	}
	r, err := h.ledger.propose(ctx, c)
	if err != nil {
		return nil, err
	}
	out := task.SubmitReply{ID: r.Job, Name: c.Name, Schedule: c.Name}
	err = find(h.ledger.look, q, view.FindSchedule, func(v *view.View, s *fsm.Schedule) error {
		running := view.Running(v.State, s)
		switch {
		case r.Job == "":
			return task.NewProblem(task.ErrConflict, "nothing was started: the cluster has no room for another job.", "The audit log has the reason: lanjobs events --kind schedule")
		case v.Jobs.Get(r.Job) == nil && running != "":
			out.Note = fmt.Sprintf("it starts when run %s has ended", running)
		case v.Jobs.Get(r.Job) != nil:
			out.Note = v.Why().CannotRun(&v.Jobs.Get(r.Job).Spec.Spec)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return jsonReply(http.StatusCreated, out)
}

// triggered derives the id of a triggered job from the request id.
func triggered(id task.RequestID) task.JobID {
	sum := sha256.Sum256([]byte("trigger " + id))
	return task.JobID("j" + crockford.EncodeToString(sum[:5]))
}

// crockford is the alphabet of job ids.
var crockford = base32.NewEncoding("0123456789abcdefghjkmnpqrstvwxyz").WithPadding(base32.NoPadding)

// triggerBody asks for a run with another planned time than now.
type triggerBody struct {
	ScheduledFor string `json:"scheduled_for,omitempty"`
}

// plannedFor reads the planned time of a run that a person starts: a moment, a time in the schedule's zone, or a day, which means the first
// run that is planned on it.
func plannedFor(s *fsm.Schedule, text string) (time.Time, error) {
	spec := *s.Spec.Schedule
	spec.Jitter, spec.Paused = 0, false
	c, err := schedule.Compile(spec, s.Name, time.UnixMilli(s.Created))
	if err != nil {
		return time.Time{}, err
	}
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return t, nil
	}
	for _, form := range []string{"2006-01-02T15:04:05", "2006-01-02T15:04", "2006-01-02 15:04"} {
		if t, err := time.ParseInLocation(form, text, c.Zone()); err == nil {
			return t, nil
		}
	}
	day, err := time.ParseInLocation(time.DateOnly, text, c.Zone())
	if err != nil {
		return time.Time{}, view.Invalid("scheduled_for "+view.Quote(text)+" is neither a date nor a time", "Write 2026-01-03, or 2026-01-03T03:00")
	}
	before := day.Add(-time.Second)
	if before.Before(time.UnixMilli(s.Created)) && spec.Every == 0 { // days before the schedule was made count too
		if c, err = schedule.Compile(spec, s.Name, before); err != nil {
			return time.Time{}, err
		}
	}
	o, ok := c.Next(before)
	if !ok || !o.Planned.Before(day.AddDate(0, 0, 1)) {
		return time.Time{}, task.NewProblem(task.ErrInvalid, fmt.Sprintf("%s has no run on %s.", s.Name, text), "Give a time as well: "+text+"T03:00")
	}
	return o.Planned, nil
}
