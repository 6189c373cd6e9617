package logs

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// classroom has a hundred machines, of which some have a copy of every log.
type classroom struct {
	copies map[task.NodeID]transport.LogReply
	calls  atomic.Int64
}

func (r *classroom) Members() (all []view.Member) {
	for i := range 100 {
		all = append(all, view.Member{ID: task.NodeID(fmt.Sprint("m", i))})
	}
	return all
}

func (r *classroom) Call(_ context.Context, to task.NodeID, _ transport.Method, _, reply any) error {
	r.calls.Add(1)
	piece, has := r.copies[to]
	if !has {
		return task.ErrNotFound
	}
	*reply.(*transport.LogReply) = piece
	return nil
}

func TestAllMachinesAreAskedForALogOnlyIfTheNearOnesLackIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		whole := transport.LogReply{Data: []byte("whole"), Done: true, Ended: true}
		part := transport.LogReply{Data: []byte("wh"), Done: true}
		peers := &classroom{}
		reader := &Reader{Clock: memnet.NewClock(), Peers: peers}
		for _, step := range []struct {
			what   string
			after  time.Duration
			fence  task.Fence
			copies map[task.NodeID]transport.LogReply
			want   string
			calls  int64
		}{
			{"a near copy", 0, 1, map[task.NodeID]transport.LogReply{"m2": whole}, "whole", 3},
			{"a better copy far away", 0, 2, map[task.NodeID]transport.LogReply{"m2": part, "m70": whole}, "whole", 100},
			{"another log there", 0, 3, map[task.NodeID]transport.LogReply{"m70": whole}, "whole", 4},
			{"no copy", 0, 4, nil, "", 100},
			{"the reader waits", time.Second, 4, nil, "", 4},
			{"a machine has woken", askAllEvery, 4, map[task.NodeID]transport.LogReply{"m80": whole}, "whole", 100},
		} {
			time.Sleep(step.after)
			peers.copies = step.copies
			place := &Place{attempt: apitype.AttemptView{Node: "m0", Execution: step.fence.Execution()}, host: logHost{away: " is asleep"}, near: []task.NodeID{"m1", "m2"}}
			got := ""
			if piece, _, err := reader.Read(t.Context(), &transport.LogRequest{}, place); err == nil {
				got = string(piece.Data)
			}
			if calls := peers.calls.Swap(0); got != step.want || calls != step.calls {
				t.Errorf("%s: %q after %d calls, want %q after %d", step.what, got, calls, step.want, step.calls)
			}
		}
	})
}
