package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// wholeJobHandlers serve the routes that stand for many requests about one job: its end, all of its output, and all of its results. They
// run on the member that the caller is connected to, and send the leader only short requests that every version knows. So they outlast a
// change of leader.
type wholeJobHandlers struct {
	api       *API
	jobs      *jobHandlers
	shards    *shardHandlers
	files     *fileHandlers
	schedules *scheduleHandlers
}

// read sends a read request to the leader, and repeats it for a while if a machine does not answer. It returns a refusal as an error.
func (h *wholeJobHandlers) read(ctx context.Context, q *request, local handler) (*reply, error) {
	clock := h.api.cfg.Clock
	for start := clock.Awake(); ; {
		try := *q
		rep, err := h.api.read(ctx, &try, local)
		if err == nil && rep.status != http.StatusOK {
			err = rep.decode(nil)
		}
		waited := clock.Awake() - start
		if !errors.Is(err, task.ErrNoLeader) || waited >= defaultWait || !async.Sleep(ctx, clock, electionPause(waited)) {
			return rep, err
		}
	}
}

// get sends a read request to the leader, and decodes the JSON response into v.
func (h *wholeJobHandlers) get[R any, A answerWith[R]](ctx context.Context, q *request, e apitype.Endpoint[apitype.None, R], local handlerOf[A], v *R) error {
	rep, err := h.read(ctx, q.with(e.Request), untyped(local))
	if err != nil {
		return err
	}
	return rep.decode(v)
}

// job returns the job that a request names. It makes the request name that job by its id, because a name may come to mean a newer job.
func (h *wholeJobHandlers) job(ctx context.Context, q *request) (j apitype.JobView, err error) {
	if q.err != nil {
		return j, q.err
	}
	if err = h.get(ctx, q, apitype.GetJob.At(q.ref), h.jobs.details, &j); err == nil {
		q.ref = string(j.ID)
	}
	return j, err
}

// firstLook is the pause before a wait looks at its job again. The pauses grow to maxPause.
const firstLook = 50 * time.Millisecond

var errStopping = task.NewProblem(task.ErrNoLeader, "this machine is stopping; the job goes on.", "Repeat the request, here or at another member.")

// wait answers GET /v1/jobs/{ref}/wait.
func (h *wholeJobHandlers) wait(ctx context.Context, q *request) (*encoded[apitype.JobView], error) {
	clock, limit := h.api.cfg.Clock, duration.Max.Duration()
	if q.query.Has("timeout") {
		limit = q.duration("timeout", limit)
	}
	if q.err != nil {
		return nil, q.err
	}
	queuedIn := "" // the schedule in which the job was last seen as a queued run
	for start, pause := clock.Awake(), firstLook; ; pause = min(pause+pause/4, maxPause) {
		seen, err := h.lookForJobOrRun(ctx, q)
		isQueued := seen.queuedIn != ""
		queuedIn = cmp.Or(seen.queuedIn, queuedIn)
		if err == nil {
			q.ref = string(seen.job.ID)
			queuedIn = ""
		}
		left := limit - (clock.Awake() - start)
		mayAppear := errors.Is(err, task.ErrNoLeader) || isQueued && left > 0
		wasDropped := errors.Is(err, task.ErrNotFound) && !isQueued && queuedIn != ""
		switch {
		case ctx.Err() != nil:
			return nil, errStopping
		case wasDropped:
			return nil, task.NewProblem(task.ErrNotFound, fmt.Sprintf("the schedule %s has dropped its run %s before it started.", queuedIn, q.ref),
				"The audit log has the reason: "+paste.Command("lanjobs events --kind schedule"))
		case err != nil && !mayAppear:
			return nil, err
		case err == nil && (seen.job.State.Final() || left <= 0):
			return &encoded[apitype.JobView]{seen.reply}, nil
		case left <= 0 || h.api.cfg.Ledger.Standing().Out:
			return nil, h.api.views.NoLeader()
		}
		async.Sleep(ctx, clock, min(pause, left))
	}
}

// sighting is what a wait has seen of its job.
type sighting struct {
	job      apitype.JobView
	reply    *reply // job, as the leader has encoded it
	queuedIn string // the name of a schedule, if the job was not found because it is still a queued run
}

// lookForJobOrRun looks for a job, and then for a queued run with that id.
func (h *wholeJobHandlers) lookForJobOrRun(ctx context.Context, q *request) (sighting, error) {
	seen, missing := h.lookForJob(ctx, q)
	if !errors.Is(missing, task.ErrNotFound) {
		return seen, missing
	}
	var schedules apitype.List[apitype.ScheduleView]
	all := apitype.ListSchedules.Set("next", "0").Set("limit", strconv.Itoa(task.MaxSchedules))
	if _, err := h.readCurrent(ctx, q.with(all.Request), untyped(h.schedules.list), &schedules); err != nil {
		return sighting{}, err
	}
	for _, s := range schedules.Items {
		if string(s.WaitingJob) == q.ref {
			return sighting{queuedIn: s.Name}, missing
		}
	}
	return h.lookForJob(ctx, q) // the run may have started between the two requests
}

func (h *wholeJobHandlers) lookForJob(ctx context.Context, q *request) (seen sighting, err error) {
	seen.reply, err = h.readCurrent(ctx, q.with(apitype.GetJob.At(q.ref).Request), untyped(h.jobs.details), &seen.job)
	return seen, err
}

// readCurrent decodes the leader's answer into v. It takes no answer from an old copy of the ledger, unless the caller accepts that. Such a
// copy may show the end of a job that has been retried since, or know only an older job of that name.
func (h *wholeJobHandlers) readCurrent(ctx context.Context, q *request, local handler, v any) (*reply, error) {
	rep, err := h.api.read(ctx, q, local)
	if err == nil {
		err = rep.decode(v)
	}
	if err == nil && !q.stale && rep.header[transport.HeaderStale] != "" {
		return nil, h.api.views.NoLeader()
	}
	return rep, err
}
