package relay

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// Config configures a Relay. Its callbacks must not block.
type Config struct {
	Dialer *transport.Dialer
	Mux    *transport.Mux
	// Others returns all other members, and Contacts those to which this node keeps control connections.
	Others   func() []task.NodeID
	Contacts func() []task.NodeID
	// Voters returns the contacts that all members have in common.
	Voters func() []task.NodeID
	// Alive reports whether a member is probably awake. Such members are preferred as relays.
	Alive func(task.NodeID) bool
	// Datagram receives what another member has given to SendDatagram.
	Datagram func(data []byte, from net.Addr)
	// Unreached, if not nil, is called when a member begins to say that it cannot dial this node.
	Unreached func(by task.NodeID)
	Clock     task.Clock
	Log       *slog.Logger
}

// Relay keeps a node's control connections, dials by detours, and relays for other members. It implements transport.Detour.
type Relay struct {
	cfg      Config
	listener net.Listener
	routes   routes
	calls    calls
	relayed  *transport.ConnSet // what this node relays for others
	// viaRelay has what this node has dialled through relays. It is closed when a shorter route opens, so that no lease or vote
	// depends on a third machine without need.
	viaRelay transport.ConnSet
	dialers  sync.Map      // a *controlDialer for the id of each contact, and of each member under test; only Run changes it
	review   chan struct{} // makes Run assign them anew
	voters   voterWatch
	offer    atomic.Pointer[offer]
	offered  async.Signal // is notified for each new offer
	work     sync.WaitGroup
	// tests limits the port tests after failed dials to members that are no contacts, because a whole classroom may have been switched off.
	tests transport.RateLimit
	// firstRelay differs from node to node, so that a classroom of blocked members does not use only one voter as its relay.
	firstRelay int
}

// New returns a Relay, which knows no detours until Run is called.
func New(cfg Config) *Relay {
	r := &Relay{cfg: cfg, firstRelay: async.Dice(cfg.Clock).IntN(1 << 16), tests: transport.RateLimit{Max: 1, Period: maxRedial, Clock: cfg.Clock},
		listener: cfg.Mux.Open(transport.ALPNRelay), review: make(chan struct{}, 1),
		relayed: transport.NewConnSet(2*maxRelayed, maxRelayedPerMember)}
	r.voters.seenAt = cfg.Clock.Awake()
	r.offer.Store(&offer{whole: message{Kind: kindReport}, changes: message{Kind: kindChanges}})
	return r
}

// Run keeps and serves control connections until ctx ends.
func (r *Relay) Run(ctx context.Context) error {
	defer r.work.Wait()
	defer r.listener.Close()
	r.work.Go(func() { r.acceptAll(ctx) })
	r.work.Go(func() { r.makeOffers(ctx) })
	var members map[task.NodeID]bool
	for {
		members = r.assignDialers(ctx, members)
		if !async.WaitFor(ctx, r.cfg.Clock, async.UntilTick(r.cfg.Clock, maxRedial), r.review) {
			return nil
		}
	}
}

// Port returns what this node knows about the port of a member, which may be itself. If the member is no contact, it believes the
// members that can relay to it.
func (r *Relay) Port(id task.NodeID) Port {
	if id == r.cfg.Dialer.Trust.Self() {
		return r.routes.ownPort()
	}
	testsItself := r.dialerOf(id) != nil
	if !testsItself && r.routes.reportedBlocked(id) {
		return Blocked
	}
	return r.routes.get(id).port
}

// HasDetour reports whether a detour to a member is known.
func (r *Relay) HasDetour(id task.NodeID) bool { return len(r.detours(id)) > 0 }

// Connected returns the members whose control connection to this node is open. Each has given a sign of life within silenceLimit.
func (r *Relay) Connected() []task.NodeID {
	return r.routes.where(func(from route) bool { return from.in != nil })
}

// SendDatagram sends a datagram on the control connections if the member needs a detour and there is one, and reports whether it did.
func (r *Relay) SendDatagram(id task.NodeID, data []byte) bool {
	if !r.Port(id).NeedsDetour() {
		return false
	}
	to := r.routes.get(id)
	if to.in != nil {
		to.in.trySend(message{Kind: kindDatagram, Data: data})
		return true
	}
	for _, via := range r.detours(id) {
		if c := r.routes.get(via).out; c != nil {
			c.trySend(message{Kind: kindForward, Node: id, Data: data})
			return true
		}
	}
	return false
}
