package node

import (
	"context"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// Frozen reports whether a machine is stopped again and again without notice (package stalls). Only the leader knows that of others.
func (c *Core) Frozen(id task.NodeID) bool {
	if id == c.parts.Self {
		return c.stalls.Frozen()
	}
	seen, _ := c.leader.Seen(id)
	return seen.Frozen
}

// unstalled returns how long this node has run without a stall.
func (c *Core) unstalled() time.Duration { return c.stalls.Unstalled() }

// sleptSince implements stalls.Config.SleptSince.
func (c *Core) sleptSince(at time.Duration) bool {
	if c.sleep.prepared.Load() {
		return true
	}
	ended := time.Duration(c.sleep.ended.Load())
	return ended > 0 && ended >= at
}

// Poll implements worker.Control. The worker polls anew after each stall, so every leader soon learns that the machine is frozen, also
// through a firewall.
func (k keptTasks) Poll(ctx context.Context, r *transport.PollRequest) (*transport.PollReply, error) {
	told := *r
	told.Frozen = k.core.stalls.Frozen()
	return k.Control.Poll(ctx, &told)
}
