package leader

import (
	"context"

	"lanjobs/fsm"
	"lanjobs/node/leader/rollout"
	"lanjobs/task"
)

// upgrade records a node's progress in an upgrade, and tells the node what to do next.
func (c *calls) upgrade(ctx context.Context, from task.NodeID, q *task.UpgradeReport) (*task.UpgradeOrder, error) {
	var order task.UpgradeOrder
	var step *fsm.StepUpgrade
	c.cfg.Log.Read(func(s *fsm.State) {
		step, order = rollout.NextStep(s, c.cfg.Self, from, q), rollout.Order(s, from, q)
	})
	if step == nil {
		return &order, nil
	}
	if _, err := c.commit(ctx, step); err != nil {
		return nil, err
	}
	c.cfg.Log.Read(func(s *fsm.State) { order = rollout.Order(s, from, q) })
	return &order, nil
}
