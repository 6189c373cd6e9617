package worker

import (
	"context"
	"errors"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// keeper stores the files of cancelled attempts after the leader has answered their reports. By then they have neither a lease nor a
// slot, so nothing waits for the copy.
type keeper struct {
	*shared
	wake signal

	mu      sync.Mutex
	waiting []keeping // at most one for each report that was in the outbox
}

// keeping is an ended attempt whose private folder still has its files.
type keeping struct {
	ref   task.ShardRef
	fence task.Fence
	files runner.Unsaved
}

// mayKeepFiles reports whether the cluster may keep the files of cancelled tasks. Just after a start, its level is not known.
func (l *link) mayKeepFiles() bool {
	level := int(l.level.Load())
	return level == 0 || level >= task.CancelledFiles.Level
}

// add takes over an attempt from the reporter. The keeper makes the runner forget it.
func (k *keeper) add(r *task.Report, files runner.Unsaved) {
	k.mu.Lock()
	defer k.mu.Unlock()
	ref := task.ShardRef{Job: r.Job, Stage: r.Stage, Shard: r.Shard}
	k.waiting = append(k.waiting, keeping{ref, r.Fence, files})
	k.wake.send()
}

func (k *keeper) take() (all []keeping) {
	k.mu.Lock()
	defer k.mu.Unlock()
	all, k.waiting = k.waiting, nil
	return all
}

// run stores files until ctx ends. The runner delivers an attempt that was interrupted again after the node has restarted.
func (k *keeper) run(ctx context.Context) {
	var copies sync.WaitGroup
	defer copies.Wait()
	for async.Wait(ctx, k.wake) {
		for _, one := range k.take() {
			copies.Go(func() { k.keep(ctx, one) })
		}
	}
}

func (k *keeper) keep(ctx context.Context, one keeping) {
	limited, cancel := transport.WithTimeout(ctx, k.cfg.Clock, task.MaxKeepTime.Duration())
	defer cancel()
	var reply transport.WantsFilesReply
	err := k.ask(limited, transport.MethodWantsFiles, &transport.WantsFilesRequest{Ref: one.ref, Fence: one.fence}, &reply)
	if err == nil && reply.Wanted {
		err = one.files.Keep(limited, func(ctx context.Context, files []task.File, problem string) error {
			request := &transport.KeepFilesRequest{Ref: one.ref, Fence: one.fence, Files: files, Problem: problem}
			return k.ask(ctx, transport.MethodKeepFiles, request, &transport.Ack{})
		})
	}
	if ctx.Err() != nil {
		return
	}
	if err != nil && !errors.Is(err, task.ErrStaleFence) {
		k.cfg.Log.Warn("cannot keep the files of a cancelled task", "job", one.ref.Job, "shard", one.ref.Shard, "token", one.fence, "error", err)
	}
	k.cfg.Runner.Forget(one.fence.Execution())
}

// ask calls the leader, and repeats that while there is none.
func (k *keeper) ask(ctx context.Context, method transport.Method, request, reply any) error {
	for {
		limited, cancel := transport.WithTimeout(ctx, k.cfg.Clock, reportTimeout)
		err := k.cfg.Control.Do(limited, method, request, reply)
		cancel()
		if err == nil || !retryable(err) || !async.Sleep(ctx, k.cfg.Clock, time.Second) {
			return err
		}
	}
}
