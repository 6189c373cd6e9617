package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/spec/origin"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

const (
	maxNext     = 100 // the most future runs that a client may request for a schedule
	defaultNext = 5   // future runs shown for a single schedule by default
)

// scheduleHandlers serve the API routes for schedules.
type scheduleHandlers struct {
	resource[*fsm.Schedule, apitype.ScheduleView]
}

func scheduleView(v *view.View, s *fsm.Schedule) apitype.ScheduleView {
	return v.ScheduleView(s, defaultNext)
}

// list answers GET /v1/schedules with a page of schedules, sorted by name.
func (h *scheduleHandlers) list(_ context.Context, q *request) (*apitype.List[apitype.ScheduleView], error) {
	limit := q.page()
	next := q.count("next", 1, maxNext)
	after := q.query.Get("after")
	return h.look(q, func(v *view.View) (*apitype.List[apitype.ScheduleView], error) {
		out := newList[apitype.ScheduleView](v, "ScheduleList")
		for _, s := range v.Schedules.All() {
			if len(out.Items) == limit {
				out.Next = out.Items[limit-1].Name
			} else if s.Name > after {
				out.Items = append(out.Items, v.ScheduleView(s, next))
			}
		}
		return &out, nil
	})
}

// details answers GET /v1/schedules/{ref}. The parameter "next" says how many future runs to include.
func (h *scheduleHandlers) details(_ context.Context, q *request) (*apitype.ScheduleView, error) {
	next := q.count("next", defaultNext, maxNext)
	return h.find(q, func(v *view.View, s *fsm.Schedule) (*apitype.ScheduleView, error) {
		out := withRevision(v, s, next)
		out.ColleaguesSchedule = isColleagues(s, q)
		return &out, nil
	})
}

// withRevision returns the view of a single schedule. A viewer gets no revision, because that is a hash of a text with passwords.
func withRevision(v *view.View, s *fsm.Schedule, next int) apitype.ScheduleView {
	out := v.ScheduleView(s, next)
	if v.Commands {
		out.Revision = s.Revision()
		out.Steps = v.Steps(s)
	}
	return out
}

// edit answers PUT /v1/schedules/{ref}/spec.
func (h *scheduleHandlers) edit(ctx context.Context, q *request, b apitype.EditBody) (*apitype.ScheduleView, error) {
	if b.Revision == "" || len(b.Spec) == 0 {
		return nil, invalidf("an edit needs the fields revision and spec")
	}
	spec, _, err := decodeSpec(b.Spec)
	if err != nil {
		return nil, err
	}
	if spec.Schedule == nil || spec.Name != names.Normal(q.ref) {
		return nil, invalidf("the spec must have a schedule, and the name %s", view.Quote(q.ref))
	}
	edited, err := newSubmission(spec, b.Spec, q.arrived)
	if err != nil {
		return nil, err
	}
	unlock, err := h.lockToChange(ctx, q)
	if err != nil {
		return nil, err
	}
	defer unlock()
	edited.setRequestID(q.id)
	command := edited.command(q.By)
	command.Replaces = b.Revision
	results, errs := h.leader.SubmitAll(ctx, []fsm.SubmitJob{command})
	if errs[0] != nil {
		return nil, errs[0]
	}
	return h.find(q, func(v *view.View, s *fsm.Schedule) (*apitype.ScheduleView, error) {
		switch refusal := results[0].Err; {
		case refusal == nil:
		case s.Revision() != b.Revision:
			return nil, task.NewProblem(task.ErrConflict, cmp.Or(s.By, "somebody")+" has changed the schedule "+s.Name+" meanwhile, so your change was not stored.",
				"To see what it is now: "+paste.Command("lanjobs schedule show %s", s.Name))
		default:
			_, err := view.FindQueue(v.State, spec.Queue)
			return nil, cmp.Or(err, error(refusal))
		}
		out := withRevision(v, s, defaultNext)
		out.Note = cmp.Or(out.Note, obstacles(v, &s.Spec.Spec))
		return &out, nil
	})
}

// act returns the handler of POST /v1/schedules/{ref}/pause, resume or ack.
func (h *scheduleHandlers) act(act fsm.ScheduleAction) handlerOf[*apitype.ScheduleView] {
	return func(ctx context.Context, q *request) (*apitype.ScheduleView, error) {
		return h.update(ctx, q, func(s *fsm.Schedule) (fsm.Command, error) {
			return &fsm.SetSchedule{Name: s.Name, Action: act, By: q.By, RequestID: q.id}, nil
		})
	}
}

// remove answers DELETE /v1/schedules/{ref}. The jobs that the schedule has started are not affected.
func (h *scheduleHandlers) remove(ctx context.Context, q *request) (*apitype.ScheduleView, error) {
	unlock, err := h.lockToChange(ctx, q)
	if err != nil {
		return nil, err
	}
	defer unlock()
	removed := h.resource
	removed.show = func(v *view.View, s *fsm.Schedule) apitype.ScheduleView { return v.ScheduleView(s, 0) } // a removed schedule has no future runs
	return removed.delete(ctx, q, func(s *fsm.Schedule) fsm.Command {
		return &fsm.SetSchedule{Name: s.Name, Action: fsm.ScheduleRemove, By: q.By, RequestID: q.id}
	})
}

// trigger answers POST /v1/schedules/{ref}/trigger. It starts an extra run, subject to the schedule's overlap rule. The job id is derived
// from the request id, so that a retry does not start a second job.
func (h *scheduleHandlers) trigger(ctx context.Context, q *request, b apitype.TriggerBody) (*encoded[apitype.SubmitReply], error) {
	c := &fsm.FireSchedule{Name: names.Normal(q.ref), Job: triggeredJobID(q.id), Due: q.arrived.UnixMilli(), Manual: true, By: q.By, RequestID: q.id}
	c.Nominal = view.ManualRun + time.UnixMilli(c.Due).UTC().Format(time.RFC3339)
	var stored *task.Spec
	err := h.inspect(q, func(v *view.View, s *fsm.Schedule) error {
		stored = &s.Spec.Spec
		if b.ScheduledFor != "" {
			planned, err := parsePlannedTime(firstOfChain(v, s), b.ScheduledFor)
			if err != nil {
				return err
			}
			c.Due = planned.UnixMilli()
		}
		if j := lastSuccess(v, s.Spec.Follows(), b.ScheduledFor != "", c.Due); j != nil {
			c.After, c.Due = j.ID, j.DueOfFollowers()
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(b.Params) > 0 {
		spec, err := withValues(stored, b.Params)
		if err != nil {
			return nil, err
		}
		if c.Spec, err = spec.CanonicalJSON(); err != nil {
			return nil, err
		}
		c.Digest = spec.LedgerDigest()
		if !slices.Equal(origin.PlainValues(spec.Params), origin.PlainValues(stored.Params)) {
			c.Nominal += task.WithOtherValues
		}
	}
	r, err := h.leader.Propose(ctx, c)
	if err := fsm.ErrorOf(r, err); err != nil {
		return nil, err
	}
	return h.find(q, func(v *view.View, s *fsm.Schedule) (*encoded[apitype.SubmitReply], error) {
		out := apitype.SubmitReply{ID: r.Job, Name: c.Name, Schedule: c.Name}
		switch j, running := v.Jobs.Get(r.Job), view.Running(v.State, s); {
		case r.Job == "":
			return nil, task.NewProblem(task.ErrConflict, "nothing was started: the cluster has no room for another job.", "The audit log has the reason: "+paste.Command("lanjobs events --kind schedule"))
		case j != nil && j.After == "" && s.Spec.Follows() != "":
			out.Note = "no successful job " + s.Spec.Follows() + " was found for this run, so $LANJOBS_AFTER_JOB_ID is not set"
		case j != nil:
			out.Note = v.Why().CannotRunNew(&j.Spec.Spec)
		case running != "":
			out.Note = waitingNote(s, v.Jobs.Get(running))
		}
		return encode(http.StatusCreated, &out)
	})
}

// waitingNote says what becomes of a triggered run that waits for another one.
func waitingNote(s *fsm.Schedule, running *fsm.Job) string {
	note := fmt.Sprintf("it starts when run %s has ended", running.ID)
	if s.Spec.Schedule.Overlap != task.OverlapReplace {
		return note
	}
	if running.WasReplaced() {
		note = fmt.Sprintf("it cancels run %s, and starts when that has stopped", running.ID)
	}
	return note + ", unless a later run replaces it (overlap: replace)"
}

// triggeredJobID derives the id of a triggered job from the request id.
func triggeredJobID(id task.RequestID) task.JobID { return task.JobIDFrom("trigger " + string(id)) }

// firstOfChain returns the schedule whose planned times the runs of a schedule get: itself, unless it runs after another schedule.
func firstOfChain(v *view.View, s *fsm.Schedule) *fsm.Schedule {
	for _, name := range v.Schedules.Chain(&s.Spec.Spec) {
		s = cmp.Or(v.Schedules.Get(name), s)
	}
	return s
}

// lastSuccess returns the job of a name that has succeeded last, or nil. If dated is true, it considers only jobs for the planned time due.
func lastSuccess(v *view.View, name string, dated bool, due int64) (last *fsm.Job) {
	if name == "" {
		return nil
	}
	for j := range v.Jobs.Each {
		if j.Spec.Name != name || j.Spec.IsExec() || !j.State.Successful() {
			continue
		}
		isForTime := !dated || j.DueOfFollowers()/1000 == due/1000
		isNewest := last == nil || j.EndedUptime >= last.EndedUptime
		if isForTime && isNewest {
			last = j
		}
	}
	return last
}

// parsePlannedTime parses the planned time of a manually triggered run. A time without a zone is in the schedule's zone. A date alone means the
// first run planned on that day.
func parsePlannedTime(s *fsm.Schedule, text string) (time.Time, error) {
	spec := *s.Spec.Schedule
	spec.Jitter, spec.Paused = 0, false
	c, err := schedule.Compile(spec, s.Name, time.UnixMilli(s.Created))
	if err != nil {
		return time.Time{}, err
	}
	for _, form := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04", "2006-01-02 15:04"} {
		if t, err := time.ParseInLocation(form, text, c.Zone()); err == nil {
			return t, nil
		}
	}
	day, err := time.ParseInLocation(time.DateOnly, text, c.Zone())
	if err != nil {
		return time.Time{}, view.Invalid("scheduled_for "+view.Quote(text)+" is neither a date nor a time", "Write 2026-01-03, or 2026-01-03T03:00")
	}
	before := day.Add(-time.Second)
	if before.Before(time.UnixMilli(s.Created)) && spec.Every == 0 { // allow dates before the schedule was created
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
