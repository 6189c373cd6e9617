package worker

import (
	"context"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner"
	"lanjobs/task/runner/output"
	"lanjobs/transport"
)

// If somebody waits for a task's output, the backup machine gets a copy before the leader hears that the task has exited. A short log
// is sent together with those of the other reports of a request. A long one is sent while the attempt still has its lease and its slot.
// If the backup machine fails, the leader gets the short logs, since the report must reach it anyway. It gets no long ones, because it may
// have little space or a slow link. Their reports are sent without a copy.
const (
	shortLog = 16 << 10
	// shortLogTimeout is how long a request for short logs may make no progress. Their leases are no longer renewed meanwhile.
	shortLogTimeout = time.Second
)

// queueEndedLog queues the log of an ended attempt for copying: before the report if somebody waits for it, or else in the background. It
// returns true for an awaited log that is long. The caller must then call copyNow before it reports the attempt.
func (c *logCopier) queueEndedLog(e *runner.Exit) (long bool) {
	x := e.Assignment.Execution()
	to, refused := c.backup()
	isAwaited := e.HasReader && e.Outcome.End.ByItself()
	canCopy := to != "" && c.cfg.Logs != nil
	if !isAwaited || !canCopy {
		if !e.Silent {
			c.attemptEnded(x)
		}
		return false
	}
	part := output.Silence(x)
	if !e.Silent {
		var err error
		if part, err = c.cfg.Logs.Next(x, output.Copied{}, shortLog); err != nil || !part.Last {
			if refused {
				c.attemptEnded(x)
			}
			return !refused
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.short[x] = part
	return false
}

// copyNow copies the whole log of an attempt to the backup machine without the rate limit, and blocks until it is done. After a failure it
// queues the log for copying in the background.
func (c *logCopier) copyNow(ctx context.Context, x task.ExecutionID) {
	to, _ := c.backup()
	now := &logSender{cfg: c.cfg, to: to, copied: map[task.ExecutionID]output.Copied{}}
	whole := false
	if ok := now.send(ctx, []task.ExecutionID{x}, func(task.ExecutionID) { whole = true }); !ok || !whole {
		c.setRefused(to, !ok)
		c.attemptEnded(x)
	}
}

// copyShort sends the short logs that queueEndedLog has set aside for these reports to the backup machine, in one request. After a failure it
// sends them to the leader, and queues them for the next backup machine.
func (c *logCopier) copyShort(ctx context.Context, reports []*pendingReport) {
	q := &transport.CopyLogRequest{}
	c.mu.Lock()
	to, refused := c.to, c.refused
	for i := 0; i < len(reports) && len(c.short) > 0; i++ {
		x := reports[i].report.Fence.Execution()
		if part, waits := c.short[x]; waits {
			q.Parts = append(q.Parts, part)
			delete(c.short, x)
		}
	}
	c.mu.Unlock()
	if len(q.Parts) == 0 {
		return
	}
	if to != "" && !refused {
		if _, ok := (&logSender{cfg: c.cfg, to: to}).call(ctx, q, shortLogTimeout); ok {
			return
		}
		c.setRefused(to, true)
	}
	if leader := c.cfg.OtherLeader(); leader != "" && leader != to {
		(&logSender{cfg: c.cfg, to: leader}).call(ctx, q, shortLogTimeout)
	}
	for _, part := range q.Parts {
		c.attemptEnded(part.Execution)
	}
}
