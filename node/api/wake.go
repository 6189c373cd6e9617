package api

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
)

// wake answers POST /v1/nodes/{ref}/wake: every member that answers sends the packets of Wake-on-LAN. It commits nothing, so any
// member can do it while nobody leads, which is when it is needed most.
func (h *nodeHandlers) wake(ctx context.Context, q *request) (*reply, error) {
	var macs []string
	var from []task.NodeID
	out := transport.WakeView{From: []transport.WakeSender{}}
	err := h.find(q, func(v *view.View, n *fsm.Node) error {
		out.Node = v.NodeView(n)
		macs = slices.Clone(n.Info.MACs)
		if n.Gone != "" {
			return task.NewProblem(task.ErrConflict, n.Name()+" is no longer a member.", "")
		}
		if len(macs) == 0 {
			return task.NewProblem(task.ErrConflict, fmt.Sprintf("no network card of %s is known, so no packet can wake it.", n.Name()),
				"A machine reports its network cards when it registers; one inside a container has none.")
		}
		view.Present(v.State, func(o *fsm.Node) {
			if o.Info.ID != n.Info.ID && o.Incarnation > 0 {
				from = append(from, o.Info.ID)
			}
		})
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(from) == 0 {
		return nil, task.NewProblem(task.ErrConflict, "there is no other machine that could wake it.", "")
	}
	for _, r := range sendWakeUps(ctx, h.clock, h.peers, from, macs) {
		s := transport.WakeSender{ID: r.node, Networks: r.sent}
		h.ledger.look(q, func(v *view.View) { s.Name = view.NameOf(v.State, r.node) })
		if r.err != nil {
			s.Problem = task.Explain(r.err).Detail
		} else {
			out.Sent++
		}
		out.From = append(out.From, s)
	}
	if out.Sent == 0 {
		return nil, task.NewProblem(task.ErrConflict, fmt.Sprintf("no machine could send a packet: %s: %s", out.From[0].Name, out.From[0].Problem),
			"Packets go to the broadcast addresses of IPv4 networks.")
	}
	return ok(out, nil)
}

// wakeTimeout is how long a machine may take to send the packets.
const wakeTimeout = 2 * time.Second

// wakeUp is what one machine sent to wake another.
type wakeUp struct {
	node task.NodeID
	sent []string // broadcast addresses
	err  error
}

// sendWakeUps asks each machine in from to send Wake-on-LAN packets to the network cards in macs. A packet reaches only the networks of its
// sender, and nobody knows in which of them the sleeping machine is. The results are in the order of from.
func sendWakeUps(ctx context.Context, clock task.Clock, caller transport.Caller, from []task.NodeID, macs []string) []wakeUp {
	ctx, cancel := transport.WithTimeout(ctx, clock, wakeTimeout)
	defer cancel()
	out := make([]wakeUp, len(from))
	var calls sync.WaitGroup
	for i, id := range from {
		calls.Go(func() {
			var r transport.WakeReply
			err := caller.Call(ctx, id, transport.MethodWake, &transport.WakeRequest{MACs: macs}, &r)
			out[i] = wakeUp{node: id, sent: r.Sent, err: err}
		})
	}
	calls.Wait()
	return out
}
