package follow

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// The shortest and longest interval between two polls of a job. Polling starts fast, so that the end of a short job is noticed at once.
const (
	minPoll = 100 * time.Millisecond
	maxPoll = time.Second
)

// Display shows jobs while they run.
type Display interface {
	open(list shardLister)         // is called before the first update
	update(jobs []apitype.JobView) // shows the current state of the jobs
	event(e task.Event)            // receives an event of one of the jobs
	trouble(text string)           // shows why the node cannot answer at the moment
	close()                        // is called once, after the last update
}

// Jobs displays jobs until all have ended, starting with the events after from. It returns their last known states, even if ctx ends. While
// the node or the leader is unavailable, it says so and retries.
func Jobs(ctx context.Context, cl *client.Client, ids []task.JobID, from client.Cursor, d Display) ([]apitype.JobView, error) {
	d.open(listerOf(ctx, cl))
	defer d.close()
	jobs := slices.Repeat([]apitype.JobView{{State: task.JobPending}}, len(ids))
	cursors := slices.Repeat([]client.Cursor{from}, len(ids))
	changed := make(chan struct{}, 1)
	if len(ids) == 1 { // stream events only for a single job: with more, each event would trigger a request per job
		defer client.Background(ctx, func(ctx context.Context) { listen(ctx, cl, ids[0], changed) })()
	}
	for start := cl.Clock.Awake(); ; {
		var err error
		for i := 0; i < len(ids) && err == nil; i++ {
			if !jobs[i].State.Final() {
				err = poll(ctx, cl, ids[i], &jobs[i], &cursors[i], d)
			}
		}
		switch {
		case ctx.Err() != nil:
			return jobs, context.Cause(ctx)
		case errors.Is(err, transport.ErrNoNode):
			d.trouble(screen.FirstLine(exit.Explain(transport.ErrNoNode)))
		case exit.Code(err) == exit.Unreachable:
			d.trouble(screen.FirstLine(exit.Explain(err)))
		case err != nil:
			return nil, err
		default:
			d.update(jobs)
			if !slices.ContainsFunc(jobs, func(j apitype.JobView) bool { return !j.State.Final() }) {
				return jobs, nil
			}
		}
		select {
		case <-cl.Clock.After(min(max(minPoll, (cl.Clock.Awake()-start)/10), maxPoll)):
		case <-changed:
		case <-ctx.Done():
			return jobs, context.Cause(ctx)
		}
	}
}

// listen signals changed whenever the state of a job changes, until the event stream ends. Missed events do no harm, because the job is
// also polled.
func listen(ctx context.Context, cl *client.Client, id task.JobID, changed chan<- struct{}) {
	first := true // also signal once at the start, in case the job has already ended
	_ = client.StreamEvents(ctx, cl, url.Values{"job": {string(id)}, "kind": {string(task.EventJobState)}}, func(e task.Event) error {
		if first || e.Kind != "" {
			async.Wake(changed)
		}
		first = false
		return nil
	})
}

// poll updates the view of a job and passes its new events to the display. It requests the view first, so that no event of a finished job
// is missed.
func poll(ctx context.Context, cl *client.Client, id task.JobID, view *apitype.JobView, cursor *client.Cursor, d Display) error {
	v, err := cl.Read(ctx, apitype.GetJob.At(id))
	if err != nil {
		return err
	}
	q := url.Values{"job": {string(id)}, "kind": {string(followKinds)}}
	err = cursor.Read(ctx, cl, q, func(e task.Event) error { d.event(e); return nil })
	if err == nil {
		*view = *v
	}
	return err
}

// followKinds are the kinds of events that displays need. Lease renewals are omitted, because they are very frequent.
const followKinds = task.EventLeaseGrant + "," + task.EventLeaseExpire + "," + task.EventLeaseRelease + "," + task.EventShardState + "," + task.EventStop + "," + task.EventCheckpoint
