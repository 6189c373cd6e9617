package leader

import (
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/timeouts"
	"lanjobs/task"
	"lanjobs/transport"
)

// repeatOrder is the interval at which an order to stop an attempt is resent, in case the response that carried it was lost.
const repeatOrder = 5 * time.Second

// sentOrder records when a node was last told to stop an attempt, and with which grace period.
type sentOrder struct {
	at    time.Duration
	grace task.Millis
}

// ordersFor returns the orders to stop attempts on a node. Unless all is true, it omits orders that were sent recently
// with the same grace period.
func (s *sessions) ordersFor(id task.NodeID, all bool) []transport.StopOrder {
	var out []transport.StopOrder
	s.cfg.Log.Read(func(st *fsm.State) {
		for _, l := range st.Leases.Of(id) {
			if reason, grace, ok := timeouts.StopOrder(st, st.Clock, l); ok {
				out = append(out, transport.StopOrder{Fence: l.Fence, Reason: reason, Grace: grace})
			}
		}
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	n, now := s.session(id), s.cfg.Clock.Awake()
	fresh, orders := out[:0], make(map[task.Fence]sentOrder, len(out)) // rebuild the map, to forget stop orders for ended attempts
	for _, o := range out {
		last, sent := n.orders[o.Fence]
		isNews := !sent || o.Grace != last.grace
		if all || isNews || now-last.at >= repeatOrder {
			last = sentOrder{at: now, grace: o.Grace}
			fresh = append(fresh, o)
		}
		orders[o.Fence] = last
	}
	n.orders = orders
	return fresh
}

// sendOrders tells workers which attempts they must stop, in the replies to their waiting requests for work.
func (s *sessions) sendOrders() {
	s.mu.Lock()
	var ids []task.NodeID
	for id, n := range s.nodes {
		if n.poll != nil {
			ids = append(ids, id)
		}
	}
	s.mu.Unlock()
	for _, id := range ids {
		if orders := s.ordersFor(id, false); len(orders) > 0 {
			s.mu.Lock()
			s.nodes[id].reply(&transport.PollReply{Orders: orders}, s.cfg.Clock.Awake())
			s.mu.Unlock()
		}
	}
}
