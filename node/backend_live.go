package node

import (
	"context"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// measureWait is how long a machine may list its processes. The caller waits a little longer, so it gets the other facts in any case.
const measureWait = 1200 * time.Millisecond

// answerLive answers transport.MethodLive.
func (m backend) answerLive(ctx context.Context, _ task.NodeID, r *transport.LiveRequest) (*transport.LiveReply, error) {
	tasks := m.opened.Load()
	if tasks == nil { // the node is still starting
		return &transport.LiveReply{}, nil
	}
	ctx, cancel := transport.WithTimeout(ctx, m.cfg.Clock, measureWait)
	defer cancel()
	return &transport.LiveReply{Attempts: tasks.Live(ctx, r.Fences)}, nil
}
