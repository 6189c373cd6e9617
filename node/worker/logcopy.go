package worker

import (
	"context"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

const (
	copyEvery       = 10 * time.Second // interval between copies of the logs of running tasks
	copyPause       = 200 * time.Millisecond
	copyTimeout     = 10 * time.Second // timeout of one request
	lastCopyTimeout = 2 * time.Second  // timeout for the final copy of the logs when the node stops
	copySpeed       = 2 << 20          // maximum bytes per second for copying logs
	copyBytes       = 1 << 20          // maximum bytes of logs in one request
	maxEndedLogs    = 1000             // maximum number of complete logs that wait to be copied; the oldest is dropped
)

// logCopier copies the logs of tasks to a backup machine, so that users can read them when this machine is off. The leader chooses the
// backup machine. New output is sent periodically, and at once when an attempt ends.
type logCopier struct {
	cfg    *Config
	leases *leaseTable
	wake   signal

	mu      sync.Mutex
	to      task.NodeID
	refused bool                              // the last request to the backup machine failed
	ended   []task.ExecutionID                // ended attempts whose logs are not yet completely copied to a second machine
	short   map[task.ExecutionID]task.LogPart // logs that wait for their report; bounded by the outbox

	// The fields below need no mutex, because only one goroutine uses them.
	sender   logSender
	nextCopy time.Duration // when the logs of running attempts are copied next, by Clock.Awake
}

func newLogCopier(c *Config, l *leaseTable) *logCopier {
	return &logCopier{cfg: c, leases: l, wake: newSignal(), short: map[task.ExecutionID]task.LogPart{}}
}

// backup returns the machine that stores copies of this node's task logs ("" if none), and whether that machine refuses them.
func (c *logCopier) backup() (id task.NodeID, refused bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.to, c.refused
}

// setBackup sets the machine that receives the log copies; "" means none. A change clears the refusal and wakes the copier.
func (c *logCopier) setBackup(id task.NodeID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.to != id {
		c.to, c.refused = id, false
		c.wake.send()
	}
}

// attemptEnded queues the log of an ended attempt for copying in the background. Beyond maxEndedLogs, the oldest entry is dropped.
func (c *logCopier) attemptEnded(x task.ExecutionID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ended = append(c.ended, x)
	c.ended = c.ended[max(len(c.ended)-maxEndedLogs, 0):]
	c.wake.send()
}

// run copies logs until ctx ends. It then makes one last copy, because the machine may be shutting down.
func (c *logCopier) run(ctx context.Context) {
	if c.cfg.Logs == nil {
		return
	}
	for ctx.Err() == nil {
		rest := copyPause
		if !c.copy(ctx, c.dueLogs(c.cfg.Clock.Awake())) {
			rest = copyEvery
		}
		if async.WaitFor(ctx, c.cfg.Clock, rest, nil) {
			async.WaitFor(ctx, c.cfg.Clock, c.untilNextCopy(), c.wake)
		}
	}
	last, cancel := transport.WithTimeout(context.WithoutCancel(ctx), c.cfg.Clock, lastCopyTimeout)
	defer cancel()
	c.copy(last, c.dueLogs(c.nextCopy))
}

// untilNextCopy returns how long the log copier may wait before the next copy is due.
func (c *logCopier) untilNextCopy() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.to == "" || len(c.ended) == 0 && c.leases.none((*attempt).live) {
		return time.Hour
	}
	return max(c.nextCopy-c.cfg.Clock.Awake(), 0)
}

// dueLogs returns the attempts whose logs must be copied now: all ended ones, and every copyEvery the running ones too. It schedules the next
// periodic copy, and resets the copy offsets if the backup machine has changed.
func (c *logCopier) dueLogs(now time.Duration) []task.ExecutionID {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.to != c.sender.to {
		c.sender, c.nextCopy = logSender{cfg: c.cfg, to: c.to, copied: map[task.ExecutionID]output.Copied{}, speed: copySpeed}, now
	}
	if c.to == "" {
		return nil
	}
	if len(c.sender.copied) > 2*maxEndedLogs { // safe, because the backup machine reports how much of each log it has
		clear(c.sender.copied)
	}
	list := slices.Clone(c.ended)
	if now >= c.nextCopy {
		c.nextCopy = now + copyEvery
		for _, a := range c.leases.filter((*attempt).live) {
			list = append(list, a.Execution())
		}
	}
	return list
}

// copy sends the new output of some attempts to the backup machine. It returns false if a request fails.
func (c *logCopier) copy(ctx context.Context, todo []task.ExecutionID) bool {
	ok := c.sender.send(ctx, todo, c.markCopied)
	if len(todo) > 0 && ctx.Err() == nil {
		c.setRefused(c.sender.to, !ok)
	}
	return ok
}

// setRefused records whether the last request to backup machine to has failed. After a failure, the leader chooses another machine at the next
// poll. A failure of a former backup machine does not count.
func (c *logCopier) setRefused(to task.NodeID, refused bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refused = refused && c.to == to
}

// markCopied removes an ended attempt from the copy queue, because its whole log is copied. It does nothing for a running attempt.
func (c *logCopier) markCopied(x task.ExecutionID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.ended, x); i >= 0 {
		c.ended = slices.Delete(c.ended, i, i+1)
		delete(c.sender.copied, x)
	}
}

// logSender sends logs to one machine incrementally, and remembers the offset up to which each log is copied.
type logSender struct {
	cfg    *Config
	to     task.NodeID
	copied map[task.ExecutionID]output.Copied
	speed  int // in bytes per second; 0 for no limit
}

// send copies the new output of the attempts in todo, in requests of at most copyBytes and within the rate limit. It calls complete for each
// attempt that has no output left to copy. It returns false if a request fails or ctx ends.
func (c *logSender) send(ctx context.Context, todo []task.ExecutionID, complete func(task.ExecutionID)) bool {
	for len(todo) > 0 {
		q := &transport.CopyLogRequest{}
		var rest []task.ExecutionID
		size := 0
		for _, x := range todo {
			if size >= copyBytes {
				rest = append(rest, x)
				continue
			}
			part, err := c.cfg.Logs.Next(x, c.copied[x], copyBytes-size)
			if err != nil || len(part.Data) == 0 { // the task has printed nothing new, or its log was removed
				complete(x)
				continue
			}
			q.Parts = append(q.Parts, part)
			size += len(part.Data)
		}
		if len(q.Parts) == 0 {
			return true
		}
		sizes, ok := c.call(ctx, q, copyTimeout)
		if !ok {
			return false
		}
		for i, part := range q.Parts {
			has := sizes[i]
			c.copied[part.Execution] = output.Copied{Seq: part.Seq, Offset: has}
			switch end := part.Offset + int64(len(part.Data)); {
			case part.Last && has >= end:
				complete(part.Execution)
			case has > part.Offset: // send more of a log only if its copy grew; otherwise retry in the next round
				rest = append(rest, part.Execution)
			}
		}
		todo = rest
		if c.speed > 0 && !async.WaitFor(ctx, c.cfg.Clock, time.Duration(size)*time.Second/time.Duration(c.speed), nil) {
			return false
		}
	}
	return true
}

// call sends one request with parts of logs. For each part it returns how many bytes of that log file the other machine
// now has. ok is false if the request fails.
func (c *logSender) call(ctx context.Context, q *transport.CopyLogRequest, timeout time.Duration) (sizes []int64, ok bool) {
	var reply transport.CopyLogReply
	err := withStallTimeout(ctx, c.cfg.Clock, timeout, func(ctx context.Context) error {
		return c.cfg.Caller.Call(ctx, c.to, transport.MethodCopyLog, q, &reply)
	})
	if err != nil || len(reply.Sizes) != len(q.Parts) {
		c.cfg.Log.Debug("cannot copy task logs", "node", c.to, "error", err)
		return nil, false
	}
	return reply.Sizes, true
}
