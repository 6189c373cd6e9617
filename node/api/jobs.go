package api

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/timeline"
	"lanjobs/node/api/view"
	"lanjobs/node/observe"
	"lanjobs/task"
	"lanjobs/transport"
)

// jobHandlers answer the routes of jobs, except those of their shards.
type jobHandlers struct {
	ledger ledgerAccess
	audit  Audit // nil where there is none
}

// get answers GET /v1/jobs/{ref}.
func (h *jobHandlers) get(_ context.Context, q *request) (*reply, error) {
	var out task.JobView
	err := find(h.ledger.look, q, view.FindJob, func(v *view.View, j *fsm.Job) error { out = v.WholeJobView(j); return nil })
	return ok(out, err)
}

// spec answers GET /v1/jobs/{ref}/spec.
func (h *jobHandlers) spec(_ context.Context, q *request) (*reply, error) {
	return specReply(h.ledger, q, view.FindJob, func(j *fsm.Job) *fsm.Spec { return j.Spec })
}

// specReply returns a job file as it was submitted, or with format=json the parsed spec. Only operators may ask for it: its env may hold
// passwords.
func specReply[T any](l ledgerAccess, q *request, by func(*fsm.State, string) (T, error), spec func(T) *fsm.Spec) (*reply, error) {
	format := q.query.Get("format")
	if format != "" && format != "json" {
		return nil, view.Invalid("format "+view.Quote(format)+" is not known", "write json, or leave it out for the file as it was submitted")
	}
	var source, text string
	err := find(l.look, q, by, func(_ *view.View, found T) error {
		source, text = spec(found).Source, spec(found).JSON
		return nil
	})
	if err != nil {
		return nil, err
	}
	if source == "" || format == "json" {
		return (&reply{status: http.StatusOK, body: []byte(text)}).set("Content-Type", typeJSON), nil
	}
	return textReply([]byte(source)), nil
}

// change commits the command that f builds for the job named in the path, and returns the updated job.
func (h *jobHandlers) change(ctx context.Context, q *request, f func(*fsm.Job) (fsm.Command, error)) (*reply, error) {
	var id task.JobID
	err := change(ctx, h.ledger, q, view.FindJob, func(_ *view.View, j *fsm.Job) (fsm.Command, error) {
		id = j.ID
		return f(j)
	})
	if err != nil {
		return nil, err
	}
	var out *task.JobView
	h.ledger.look(q, func(v *view.View) {
		if j := v.Jobs.Get(id); j != nil {
			w := v.JobView(j)
			out = &w
		}
	})
	if out == nil {
		return nil, task.NewProblem(task.ErrNotFound, "job "+string(id)+" has been collected meanwhile", "")
	}
	return ok(out, nil)
}

// maxGrace bounds how long a cancelled shard may take to stop.
const maxGrace = 24 * time.Hour

// cancel answers DELETE /v1/jobs/{ref}.
func (h *jobHandlers) cancel(ctx context.Context, q *request) (*reply, error) {
	grace, err := q.duration("grace", maxGrace)
	if err != nil {
		return nil, err
	}
	reason := q.query.Get("reason")
	if !view.OneLine(reason, task.MaxMessageLength) {
		return nil, view.Invalid(fmt.Sprintf("reason is not one line of at most %d bytes", task.MaxMessageLength), "")
	}
	return h.change(ctx, q, func(j *fsm.Job) (fsm.Command, error) {
		return &fsm.CancelJob{Job: j.ID, Grace: task.MillisOf(grace), Reason: reason, By: q.by, RequestID: q.id}, nil
	})
}

// retry answers POST /v1/jobs/{ref}/retry.
func (h *jobHandlers) retry(ctx context.Context, q *request, b transport.RetryBody) (*reply, error) {
	if b.All && b.Dead {
		return nil, view.Invalid("all and dead exclude each other", "dead is meant when neither is given")
	}
	for _, r := range b.Shards {
		if r.First < 0 || r.Last < r.First {
			return nil, view.Invalid(fmt.Sprintf("shards %d-%d is not a range", r.First, r.Last), "")
		}
	}
	return h.change(ctx, q, func(j *fsm.Job) (fsm.Command, error) {
		c := &fsm.RetryJob{RequestID: q.id, Job: j.ID, Stage: b.Stage, Shards: b.Shards, All: b.All, Dead: b.Dead, FromStart: b.FromStart, By: q.by}
		return c, canRetry(j, &b)
	})
}

// canRetry checks that the stage and shards named in a retry exist.
func canRetry(j *fsm.Job, b *transport.RetryBody) error {
	at := 0
	if b.Stage != "" {
		var err error
		if at, err = view.FindStage(j, b.Stage); err != nil {
			return err
		}
	}
	if len(b.Shards) > 0 && b.Stage == "" && len(j.Stages) > 1 {
		return view.Invalid("shards of which stage? job "+string(j.ID)+" has "+task.Count(len(j.Stages), "stage"), "")
	}
	for _, r := range b.Shards {
		if _, err := view.FindShard(j, at, r.Last); err != nil {
			return err
		}
	}
	return nil
}

// act returns the handler for an action without a body: pause or resume.
func (h *jobHandlers) act(act fsm.JobAction) handler {
	return func(ctx context.Context, q *request) (*reply, error) { return h.set(ctx, q, fsm.SetJob{Action: act}) }
}

func (h *jobHandlers) set(ctx context.Context, q *request, c fsm.SetJob) (*reply, error) {
	return h.change(ctx, q, func(j *fsm.Job) (fsm.Command, error) {
		c.Job, c.By, c.RequestID = j.ID, q.by, q.id
		return &c, nil
	})
}

// prioritize answers POST /v1/jobs/{ref}/priority.
func (h *jobHandlers) prioritize(ctx context.Context, q *request, b transport.PriorityBody) (*reply, error) {
	if b.Priority == nil || *b.Priority < 0 || *b.Priority > maxPriority {
		return nil, view.Invalid(fmt.Sprintf("priority is from 0 to %d, higher goes first", maxPriority), "")
	}
	return h.set(ctx, q, fsm.SetJob{Action: fsm.JobPriority, Priority: *b.Priority})
}

const maxPriority = 100

// timelineRows is the number of shards in a timeline if the caller does not say how many.
const timelineRows = 40

// timeline answers GET /v1/jobs/{ref}/timeline.
func (h *jobHandlers) timeline(ctx context.Context, q *request) (_ *reply, err error) {
	c := timeline.Choice{Stage: q.query.Get("stage")}
	if c.Rows, err = q.count("rows", timelineRows, 500); err != nil {
		return nil, err
	}
	if c.Shards, err = q.ranges("shards"); err != nil {
		return nil, err
	}
	var t task.Timeline
	about := observe.Filter{Stage: c.Stage, Shards: c.Shards}
	err = find(h.ledger.look, q, view.FindJob, func(v *view.View, j *fsm.Job) (err error) {
		if c.Stage != "" {
			_, err = view.FindStage(j, c.Stage)
		}
		t, about.Job, about.Oldest = timeline.Of(v, j, c), j.ID, j.Index
		if j.State.Final() {
			about.Until = time.UnixMilli(j.Ended)
		}
		return err
	})
	if err == nil && h.audit != nil && len(t.Rows) > 0 {
		err = timeline.AddEvents(ctx, &t, h.audit, about)
	}
	return ok(t, err)
}
