package transport

import (
	"context"
	"errors"
	"sync"
	"time"

	"lanjobs/task"
)

// CallAll sends one request to several nodes in parallel and returns their replies. Nodes that fail or time out are left out.
// The request must be safe to repeat.
func CallAll[R any](ctx context.Context, c Caller, clock task.Clock, timeout time.Duration, to []task.NodeID, method Method, request any) map[task.NodeID]*R {
	ctx, cancel := WithTimeout(ctx, clock, timeout)
	defer cancel()
	var calls sync.WaitGroup
	var mu sync.Mutex
	replies := map[task.NodeID]*R{}
	for _, id := range to {
		calls.Go(func() {
			reply := new(R)
			err := c.Call(ctx, id, method, request, reply)
			if errors.Is(err, errDropped) { // or news of a node's start would make it count as silent
				err = c.Call(ctx, id, method, request, reply)
			}
			if err == nil {
				mu.Lock()
				defer mu.Unlock()
				replies[id] = reply
			}
		})
	}
	calls.Wait()
	return replies
}

// Ping asks a node for the state of its Raft log, disk and clock.
func Ping(ctx context.Context, c Caller, to task.NodeID) (reply PingReply, err error) {
	err = c.Call(ctx, to, MethodPing, &PingRequest{}, &reply)
	return reply, err
}

// PingAll pings several nodes in parallel. Nodes that fail or time out are left out of the result.
func PingAll(ctx context.Context, c Caller, clock task.Clock, timeout time.Duration, to []task.NodeID) map[task.NodeID]*PingReply {
	return CallAll[PingReply](ctx, c, clock, timeout, to, MethodPing, &PingRequest{})
}
