package follow

import (
	"context"
	"slices"

	"lanjobs/cli/reach"
	"lanjobs/task"
	"lanjobs/task/bell"
)

// Order makes Logs.Follow print the output of each shard whole and in the order of the list, and only that of the attempt that counted.
type Order struct {
	Spec *task.Spec
	// Again runs shards of an ended job once more, because their output is lost.
	Again func(ctx context.Context, job task.JobID, stage string, shards []int) error
}

// maxAgain limits how often the shards of a stage are run again for their output.
const maxAgain = 2

// followInOrder is Follow for Logs.Order. Three things go on at once, and none waits for another: this goroutine shows the progress, the
// recorder reads output, and the printer writes it.
func (l *Logs) followInOrder(ctx context.Context, id task.JobID, progress Display) (jobs []task.JobView, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	rec := &recorder{logs: l, fail: cancel, stages: map[string][]shardRecordings{}}
	p := &printer{Logs: l, job: id, recorder: rec, changed: make(chan struct{}, 1), resumed: make(chan struct{}, 1), buffer: make([]byte, sharedPiece)}
	p.views = &reach.Client{Conn: currentOnly{l.API.Conn}, Clock: l.API.Clock, Target: l.API.Target}
	p.views.Known.Store(true)
	watch := &orderWatch{Display: progress, printer: p, granted: func(k ShardKey, number int) {
		rec.granted(ctx, k, number, l.Order.cuttable(k.Stage))
	}}
	printed := make(chan struct{})
	go func() {
		defer close(printed)
		if err := p.run(ctx); err != nil {
			cancel(err)
		}
	}()
	for again := true; again; {
		if jobs, err = Jobs(ctx, l.API, []task.JobID{id}, watch.seen, watch); err != nil {
			cancel(err)
		}
		select {
		case <-p.resumed:
		case <-printed:
			again = len(p.resumed) > 0
		case <-ctx.Done():
			again = false
		}
	}
	progress.close()
	err = context.Cause(ctx)
	cancel(nil)
	if bell.WaitFor(context.WithoutCancel(ctx), l.API.Clock, stuckWrite, printed); isClosed(printed) {
		rec.pool.wait()
	}
	rec.spool.close()
	if err == nil {
		if p.noteRetried(); p.last.State.Final() {
			jobs[0] = p.last // the other view may be older than a retry
		}
	}
	return jobs, err
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// cuttable reports whether the shards of a stage can be cut into parts.
func (o *Order) cuttable(stage string) bool {
	i := slices.IndexFunc(o.Spec.Stages, func(st task.StageSpec) bool { return st.Name == stage })
	return i >= 0 && (o.Spec.Stages[i].Range != nil || o.Spec.Stages[i].Size > 0)
}

// mayRepeat reports whether a finished shard of a stage may run once more. It may if it would also be repeated had its machine been lost a
// moment earlier, and if nothing has relied on its first run.
func (o *Order) mayRepeat(stage string) bool {
	return o.Spec.IdempotencyKey == "" && !slices.ContainsFunc(o.Spec.Stages, func(st task.StageSpec) bool {
		return slices.Contains(st.Needs, stage) || st.Name == stage && (st.Broadcast || st.ShardKey != "" || st.Retry.LeaseLosses <= 1)
	})
}

// orderWatch is a display that passes the news of a job to the recorder and the printer.
type orderWatch struct {
	Display // shows the progress of the job
	printer *printer
	granted func(k ShardKey, number int)
	seen    reach.Cursor
}

func (w *orderWatch) event(e task.Event) {
	w.seen.Pass(e)
	w.Display.event(e)
	for _, k := range ShardsOf(e) {
		switch e.Kind {
		case task.EventLeaseGrant:
			w.granted(k, e.Attempt)
		case task.EventLeaseRelease, task.EventLeaseExpire:
			if e.End == task.EndUnstarted {
				w.printer.recorder.unstarted(k)
			} else {
				w.printer.recorder.released(k)
			}
		}
	}
}

func (w *orderWatch) update(jobs []task.JobView) {
	w.Display.update(jobs)
	bell.Wake(w.printer.changed)
}

// close does nothing, because the job may go on after it has ended: see Order.Again.
func (w *orderWatch) close() {}
