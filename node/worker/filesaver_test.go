package worker

import (
	"context"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/async"
)

// slowFiles implements runner.Unsaved. Its copy lasts until the channel is closed.
type slowFiles chan struct{}

func (done slowFiles) Keep(ctx context.Context, record workspace.CancelledRecorder) error {
	if !async.Wait(ctx, done) {
		return ctx.Err()
	}
	return record(ctx, []task.File{{Name: "model.bin"}}, "")
}

func TestNothingWaitsForTheFilesOfACancelledTask(t *testing.T) {
	for _, isWanted := range []bool{true, false} {
		bubble(t, func(t *testing.T, l *leaseCluster) {
			l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
			l.g.wantsFiles = isWanted
			copied := make(slowFiles)
			n := l.bareNode(1, 1, func(*task.Assignment) work { return work{takes: time.Hour, unsaved: copied} })
			var reports []task.Report
			l.g.answer = func(r task.Report) (code string, answered bool) {
				reports = append(reports, r)
				l.g.end(l.g.shards[0], r.Outcome.End, task.ShardFailed)
				return "", true
			}
			n.start()
			time.Sleep(time.Second)
			l.g.order(0, task.StopCancelTask, task.Second)
			time.Sleep(time.Minute)
			l.g.mu.Lock()
			if len(reports) != 1 || !reports[0].FilesFollow || reports[0].Outcome.End != task.EndCancelled {
				t.Errorf("before the copy has ended, the leader has %+v", reports)
			}
			l.g.mu.Unlock()
			if _, forgotten := n.r.count(); (forgotten == 0) != isWanted {
				t.Errorf("wanted %v: %d folders are deleted", isWanted, forgotten)
			}
			close(copied)
			l.until(time.Minute, "its folder is deleted", func() bool { _, forgotten := n.r.count(); return forgotten == 1 })
			if (len(l.g.keptFiles) == 1) != isWanted {
				t.Errorf("wanted %v: the leader has %v", isWanted, l.g.keptFiles)
			}
		})
	}
}
