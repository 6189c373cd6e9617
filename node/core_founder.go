package node

import (
	"context"
	"errors"

	"lanjobs/fsm"
	"lanjobs/node/raft/consensus"
	"lanjobs/node/worker"
	"lanjobs/task"
	"lanjobs/transport"
)

// workerControl returns the worker's way to the leader.
func (c *Core) workerControl() worker.Control {
	control := keptTasks{c.control, c}
	if c.parts.Founding.Init == nil {
		return control
	}
	return founderControl{control, c.Ledger, c.parts.Self}
}

// founderControl is that way on a machine that creates or restores a cluster. The ledger gets the cluster first and then admits the machine,
// so it refuses a registration that arrives in between.
type founderControl struct {
	keptTasks
	ledger *consensus.Ledger
	self   task.NodeID
}

// Register implements worker.Control. It repeats a refused registration once the machine is admitted.
func (f founderControl) Register(ctx context.Context, r *transport.RegisterRequest) (*transport.RegisterReply, error) {
	reply, err := f.keptTasks.Register(ctx, r)
	if !errors.Is(err, task.ErrNotAllowed) {
		return reply, err
	}
	f.ledger.Await(ctx, func(s *fsm.State) bool { return s.Nodes.Get(f.self) != nil })
	return f.keptTasks.Register(ctx, r)
}
