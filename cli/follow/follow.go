package follow

import (
	"bufio"
	"context"
	"errors"
	"net/url"
	"time"

	"lanjobs/cli/exit"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/transport"
)

// How often a follower looks: quickly at first, so that a short job ends as soon as it is done, then once a second.
const (
	followFirst = 100 * time.Millisecond
	followMost  = time.Second
)

// Display shows jobs while they run.
type Display interface {
	update(jobs []task.JobView) // shows the current state of the jobs
	event(e task.Event)         // something that happened to one of them
	trouble(text string)        // shows why the node cannot answer at the moment
	close()                     // nothing more comes
}

type followed struct {
	id     task.JobID
	view   *task.JobView
	cursor reach.Cursor
}

// Follow shows jobs until all have ended, with the events after from. It returns their last known states, also with an error. While no node
// or leader answers, it shows that and keeps trying.
func Follow(ctx context.Context, clock task.Clock, cl *reach.Client, ids []task.JobID, from reach.Cursor, displays ...Display) ([]task.JobView, error) {
	defer each(displays, Display.close)
	jobs := make([]*followed, len(ids))
	for i, id := range ids {
		jobs[i] = &followed{id: id, cursor: from}
	}
	start := clock.Awake()
	var news <-chan struct{} // stays nil for several jobs, or each job's end would poll all of them
	if len(ids) == 1 {
		listening, stop := context.WithCancel(ctx)
		heard, done := listen(listening, cl, ids[0])
		news = heard
		defer func() { stop(); <-done }()
	}
	for {
		all, err := look(ctx, cl, jobs, displays)
		switch {
		case ctx.Err() != nil:
			return views(jobs), context.Cause(ctx)
		case errors.Is(err, transport.ErrNoNode):
			tell(displays, exit.Explain(transport.ErrNoNode))
		case err != nil && exit.Code(err) != exit.Unreachable:
			return nil, err
		case err != nil:
			tell(displays, exit.Explain(err))
		default:
			now := views(jobs)
			each(displays, func(d Display) { d.update(now) })
			if all {
				return views(jobs), nil
			}
		}
		pause := min(max(followFirst, (clock.Awake()-start)/10), followMost)
		select {
		case <-clock.After(pause):
		case <-news:
		case <-ctx.Done():
			return views(jobs), context.Cause(ctx)
		}
	}
}

func each(displays []Display, do func(Display)) {
	for _, d := range displays {
		do(d)
	}
}

func tell(displays []Display, trouble string) {
	each(displays, func(d Display) { d.trouble(screen.FirstLine(trouble)) })
}

// listen reports on news when a job changes, while the stream of events lasts. Follow also looks at intervals, so missed events do no harm.
// done is closed when the stream or ctx has ended.
func listen(ctx context.Context, cl *reach.Client, id task.JobID) (news, done chan struct{}) {
	news, done = make(chan struct{}, 1), make(chan struct{})
	go func() {
		defer close(done)
		resp, err := cl.Open(ctx, "/v1/events", url.Values{"follow": {"1"}, "job": {string(id)}, "kind": {string(task.EventJobState)}})
		if err != nil {
			return
		}
		defer resp.Body.Close()
		first := true // the job may have ended before the stream began
		for lines := bufio.NewScanner(resp.Body); lines.Scan(); first = false {
			if !first && len(lines.Bytes()) == 0 {
				continue // an empty line is a keep-alive
			}
			bell.Wake(news)
		}
	}()
	return news, done
}

// look asks for the state and the new events of all unfinished jobs. It asks for the state first: if the job has ended, the events that
// follow are the last.
func look(ctx context.Context, cl *reach.Client, jobs []*followed, displays []Display) (allEnded bool, err error) {
	allEnded = true
	for _, f := range jobs {
		if f.view != nil && f.view.State.Final() {
			continue
		}
		v := &task.JobView{}
		if err := cl.Get(ctx, "/v1/jobs/"+url.PathEscape(string(f.id)), nil, v); err != nil {
			return false, err
		}
		if err := f.readEvents(ctx, cl, displays); err != nil {
			return false, err
		}
		f.view = v
		allEnded = allEnded && v.State.Final()
	}
	return allEnded, nil
}

// followKinds are the events that displays use. Renewals are left out: they are most of all events.
const followKinds = task.EventLeaseGrant + "," + task.EventLeaseExpire + "," + task.EventLeaseRelease + "," + task.EventShardState + "," + task.EventStop + "," + task.EventCheckpoint

func (f *followed) readEvents(ctx context.Context, cl *reach.Client, displays []Display) error {
	q := url.Values{"job": {string(f.id)}, "kind": {string(followKinds)}}
	return f.cursor.Read(ctx, cl, q, func(e task.Event) error {
		each(displays, func(d Display) { d.event(e) })
		return nil
	})
}

func views(jobs []*followed) []task.JobView {
	var out []task.JobView
	for _, f := range jobs {
		if f.view != nil {
			out = append(out, *f.view)
		}
	}
	return out
}
