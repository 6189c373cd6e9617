package worker

import (
	"context"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/output"
	"lanjobs/transport"
)

const (
	copyEvery = 10 * time.Second // if the machine is lost, so is the output of this last interval
	copyPause = 200 * time.Millisecond
	copyTime  = 10 * time.Second // timeout of one request
	lastCopy  = 2 * time.Second  // for the last requests of an agent that ends
	copySpeed = 2 << 20          // bytes a second
	copyBytes = 1 << 20          // in one request
	maxCopied = 1000             // ended attempts whose output waits to be copied; beyond it, the oldest is not copied
)

// logCopier sends the output of tasks to the machine that the leader chose, so that people can read it when this one is off. It sends what
// is new every copyEvery while something runs, and at once when an attempt ends.
type logCopier struct {
	cfg    *Config
	leases *leases
	wake   signal

	mu      sync.Mutex
	to      task.NodeID
	refused bool               // that machine did not take the last request
	ended   []task.ExecutionID // not yet copied to their end

	// Only run uses these.
	sentTo task.NodeID
	copied map[task.ExecutionID]output.Copied
	look   time.Duration // awake clock: when the running attempts are next looked at
}

func newLogCopier(c *Config, l *leases) *logCopier {
	return &logCopier{cfg: c, leases: l, wake: newSignal()}
}

// backup returns the machine that stores copies of this node's task logs ("" if none), and whether that machine refuses them.
func (c *logCopier) backup() (id task.NodeID, refused bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.to, c.refused
}

func (c *logCopier) setBackup(id task.NodeID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.to != id {
		c.to, c.refused = id, false
		c.wake.send()
	}
}

func (c *logCopier) attemptEnded(x task.ExecutionID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ended = append(c.ended, x)
	c.ended = c.ended[max(len(c.ended)-maxCopied, 0):]
	c.wake.send()
}

// run copies until ctx ends, and then once more: the machine may be shutting down.
func (c *logCopier) run(ctx context.Context) {
	if c.cfg.LogDir == "" {
		return
	}
	for ctx.Err() == nil {
		rest := copyPause
		if !c.copy(ctx, c.todo(c.cfg.Clock.Awake())) {
			rest = copyEvery
		}
		if pause(ctx, c.cfg.Clock, rest, nil) {
			pause(ctx, c.cfg.Clock, c.idle(), c.wake)
		}
	}
	last, cancel := transport.WithTimeout(context.WithoutCancel(ctx), c.cfg.Clock, lastCopy)
	defer cancel()
	c.copy(last, c.todo(c.look))
}

// idle returns how long there is nothing to copy unless an attempt starts or ends.
func (c *logCopier) idle() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.to == "" || len(c.ended) == 0 && len(c.leases.running()) == 0 {
		return time.Hour
	}
	return max(c.look-c.cfg.Clock.Awake(), 0)
}

// todo returns the attempts whose output may have to be copied at this time.
func (c *logCopier) todo(now time.Duration) []task.ExecutionID {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.to != c.sentTo {
		c.sentTo, c.copied, c.look = c.to, map[task.ExecutionID]output.Copied{}, now
	}
	if c.to == "" {
		return nil
	}
	if len(c.copied) > 2*maxCopied { // bound the map; the other machine reports its offsets again
		clear(c.copied)
	}
	list := slices.Clone(c.ended)
	if now >= c.look {
		c.look = now + copyEvery
		list = append(list, c.leases.running()...)
	}
	return list
}

// copy sends the new output of some attempts. It returns false if the other machine does not accept it.
func (c *logCopier) copy(ctx context.Context, todo []task.ExecutionID) bool {
	for len(todo) > 0 {
		q := &transport.CopyLogRequest{}
		var rest []task.ExecutionID
		size := 0
		for _, x := range todo {
			if size >= copyBytes {
				rest = append(rest, x)
				continue
			}
			part, err := output.Next(c.cfg.LogDir, x, c.copied[x], copyBytes-size)
			if err != nil || len(part.Data) == 0 { // nothing printed, or removed already
				c.complete(x)
				continue
			}
			q.Parts = append(q.Parts, part)
			size += len(part.Data)
		}
		if len(q.Parts) == 0 {
			return true
		}
		var reply transport.CopyLogReply
		err := within(ctx, c.cfg.Clock, copyTime, func(ctx context.Context) error {
			return c.cfg.Caller.Call(ctx, c.sentTo, transport.MethodCopyLog, q, &reply)
		})
		refused := err != nil || len(reply.Sizes) != len(q.Parts)
		c.note(refused)
		if refused {
			c.cfg.Log.Debug("output not copied", "node", c.sentTo, "error", err)
			return false
		}
		for i, part := range q.Parts {
			has := reply.Sizes[i]
			c.copied[part.Execution] = output.Copied{Seq: part.Seq, Offset: has}
			switch end := part.Offset + int64(len(part.Data)); {
			case part.Last && has >= end:
				c.complete(part.Execution)
			case has > part.Offset: // otherwise the copy was removed, and the next round starts it again
				rest = append(rest, part.Execution)
			}
		}
		todo = rest
		if !pause(ctx, c.cfg.Clock, time.Duration(size)*time.Second/copySpeed, nil) {
			return false
		}
	}
	return true
}

// note records whether the backup machine refused the task logs. If it did, the leader chooses another machine at the next poll.
func (c *logCopier) note(refused bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refused = refused && c.to == c.sentTo
}

// complete records that an attempt's output so far has been copied.
func (c *logCopier) complete(x task.ExecutionID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.ended, x); i >= 0 {
		c.ended = slices.Delete(c.ended, i, i+1)
		delete(c.copied, x)
	}
}
