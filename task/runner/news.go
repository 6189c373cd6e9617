package runner

import (
	"context"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/async"
)

// CanWatchLog reports whether WatchLogs notices the next output of an attempt. It does not before the task has started, or after it has ended.
func (r *Runner) CanWatchLog(x task.ExecutionID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.attempts[x].canWatchLog()
}

// WatchLogs waits until one of the logs may have output from Query.From on, or its attempt has ended, but at most for hold. It returns at
// once unless CanWatchLog holds for all of them.
func (r *Runner) WatchLogs(ctx context.Context, logs []output.Query, hold time.Duration) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, q := range logs {
		news, canWatch := r.watchLog(q)
		if !canWatch {
			return
		}
		go func() {
			async.Wait(ctx, news)
			cancel()
		}()
	}
	async.WaitFor(ctx, r.clock, hold, r.ctx.Done())
}

// watchLog asks the guard for news of a log, and returns a channel that the answer closes.
func (r *Runner) watchLog(q output.Query) (news <-chan struct{}, canWatch bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.attempts[q.Execution]
	if !a.canWatchLog() {
		return nil, false
	}
	a.send(guard.Message{Op: guard.OpWatch, Stream: q.Stream, From: q.From})
	return a.logNews.Changed(), true
}

// canWatchLog reports whether the attempt runs, and its guard is connected. The caller holds Runner.mu. The attempt may be nil.
func (a *attempt) canWatchLog() bool {
	isRunning := a != nil && a.started && !a.ended
	return isRunning && a.link != nil
}
