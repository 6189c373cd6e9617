package transfer

import (
	"context"
	"errors"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/transport"
)

// progressEvery is the time between two reports of a transfer to the leader.
const progressEvery = 500 * time.Millisecond

// errMoved ends an attempt whose shard the leader wants on another machine.
var errMoved error = &workspace.Ended{End: task.EndMoved}

// watch reports the progress of an attempt's file transfer to the leader until done is called. It cancels the returned context if the attempt
// loses its lease, or is to move. download is nil unless the attempt fetches the inputs that it needs to start.
func (a *Attempts) watch(parent context.Context, w *workspace.Workspace, m *meter, download func() task.Download) (ctx context.Context, done func()) {
	ctx, end := context.WithCancelCause(parent)
	var told, toldDownload bool
	tell := func(ctx context.Context, text string) (reply transport.ProgressReply, err error) {
		q := &transport.ProgressRequest{Ref: w.Ref, Fence: w.Fence, Text: task.OneLine(text)}
		if download != nil {
			if d := download(); d.Left > 0 || toldDownload {
				q.Download, toldDownload = &d, true
			}
		}
		told = true
		err = a.cluster.askLeader(ctx, transport.MethodProgress, q, &reply)
		return reply, err
	}
	var telling sync.WaitGroup
	telling.Go(func() {
		for last := a.cluster.Clock.Awake(); a.cluster.pause(ctx, progressEvery); {
			elapsed := a.cluster.Clock.Awake() - last
			last += elapsed
			reply, err := tell(ctx, m.text(elapsed))
			if reply.Move && toldDownload && download().Left > 0 {
				end(errMoved)
			}
			// A deposed leader may wrongly report the lease as lost. To be sure, try to record an empty list of results, because
			// only the current leader can accept or reject a write.
			if errors.Is(err, task.ErrStaleFence) && errors.Is(a.record(ctx, w, &transport.ResultsRequest{}), task.ErrStaleFence) {
				end(task.ErrStaleFence)
			}
		}
	})
	return ctx, func() {
		end(nil)
		telling.Wait()
		if told && context.Cause(ctx) != errMoved {
			_, _ = tell(parent, "") // clear the progress text; a failure is harmless
		}
	}
}
