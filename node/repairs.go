package node

import (
	"context"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// This file turns a repair of the log into an alert. The member tells its leader once, and from then on the ledger has the alert.

const (
	repairTimeout  = 10 * time.Second // of one report
	repairRetry    = 2 * time.Second  // the wait before the first report, in which a node registers; it doubles up to repairRetryMax
	repairRetryMax = time.Minute
)

// reportRepairs tells the leader of each repair of this node's log, until ctx ends.
func (inst *instance) reportRepairs(ctx context.Context) error {
	repairs := inst.stores.Repairs
	for {
		number := repairs.Unreported()
		if number > 0 && inst.core.ReportRepair(ctx) {
			repairs.SetReported(number)
		}
		if !async.Wait(ctx, repairs.News()) {
			return nil
		}
	}
}

// ReportRepair tells the leader that this node has repaired its log. It tries until the alert is committed, and returns false if ctx ends
// first.
func (c *Core) ReportRepair(ctx context.Context) bool {
	for wait := repairRetry; async.Sleep(ctx, c.parts.Clock, wait); wait = min(2*wait, repairRetryMax) {
		asking, cancel := transport.WithTimeout(ctx, c.parts.Clock, repairTimeout)
		err := c.control.Do(asking, transport.MethodRepaired, &transport.RepairedRequest{}, &transport.Ack{})
		cancel()
		if err == nil {
			return true
		}
	}
	return false
}

// hearRepair opens the alert about the repair of a member. Only the leader accepts it.
func (c *Core) hearRepair(ctx context.Context, from task.NodeID, _ *transport.RepairedRequest) (*transport.Ack, error) {
	if !c.leader.Leading() {
		return nil, task.ErrNoLeader
	}
	var commands []fsm.Command
	var refusal error
	c.Ledger.Read(func(s *fsm.State) { commands, refusal = alerts.Repaired(s, from) })
	if refusal != nil {
		return nil, refusal
	}
	for _, command := range commands {
		if err := c.commit(ctx, command); err != nil {
			return nil, err
		}
	}
	return &transport.Ack{}, nil
}
