package memnet

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// link is one direction between two hosts.
type link struct{ from, to task.NodeID }

// Network holds hosts and the faults between them.
type Network struct {
	done context.CancelFunc
	ctx  context.Context // the parent context of all call handlers, cancelled by Close
	wg   sync.WaitGroup  // counts the calls in progress
	note func(format string, values ...any)

	mu       sync.Mutex // guards the following fields and all connections
	hosts    map[task.NodeID]*Host
	addrs    map[string]task.NodeID // the host that currently has each address
	cut      map[link]bool
	delay    map[link]time.Duration
	mtu      map[link]int // the largest packet that passes; 0 for any
	slow     map[task.NodeID]*slowLink
	isolated map[task.NodeID]bool
	black    map[task.NodeID]bool
	frozen   map[task.NodeID]bool
	conns    map[*conn]struct{}
	changed  async.Signal // signals that a fault has begun or ended
	closed   bool

	routers         map[netip.Prefix]netip.Addr // the outer address of each router, which is invalid unless it has NAT
	dropsBroadcasts bool
}

// New makes an empty network without faults.
func New() *Network {
	ctx, done := context.WithCancel(context.Background())
	return &Network{
		ctx: ctx, done: done, note: func(string, ...any) {},
		hosts: map[task.NodeID]*Host{}, addrs: map[string]task.NodeID{},
		cut: map[link]bool{}, mtu: map[link]int{}, delay: map[link]time.Duration{}, slow: map[task.NodeID]*slowLink{},
		isolated: map[task.NodeID]bool{}, black: map[task.NodeID]bool{}, frozen: map[task.NodeID]bool{},
		conns: map[*conn]struct{}{}, routers: map[netip.Prefix]netip.Addr{}}
}

// OnFault makes the network describe each fault that begins or ends. It must be called before the network is used.
func (n *Network) OnFault(note func(format string, values ...any)) { n.note = note }

// Close closes all listeners and connections, cancels the calls in progress, and waits for them.
func (n *Network) Close() {
	n.change(func() {
		n.closed = true
		for _, h := range n.hosts {
			h.closeListeners()
		}
		for c := range n.conns {
			c.abort()
		}
	})
	n.done()
	n.wg.Wait()
}

// change applies a change to the simulated network faults, and wakes all waiting goroutines.
func (n *Network) change(alter func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	alter()
	n.changed.Notify()
	for c := range n.conns {
		c.in.pump()
		c.out.pump()
	}
	for _, h := range n.hosts {
		h.releasePackets()
	}
}

// Cut drops all packets between two hosts, in both directions.
func (n *Network) Cut(a, b task.NodeID) {
	n.note("the link between %s and %s is cut", a, b)
	n.change(func() { n.cut[link{a, b}], n.cut[link{b, a}] = true, true })
}

// CutOneWay drops all packets from one host to another. The opposite direction keeps working.
func (n *Network) CutOneWay(from, to task.NodeID) {
	n.note("the link from %s to %s is cut", from, to)
	n.change(func() { n.cut[link{from, to}] = true })
}

// Isolate disconnects a host from all other hosts, including those created later.
func (n *Network) Isolate(id task.NodeID) {
	n.note("%s is isolated", id)
	n.change(func() { n.isolated[id] = true })
}

// Rejoin reconnects an isolated host.
func (n *Network) Rejoin(id task.NodeID) {
	n.note("%s is no longer isolated", id)
	n.change(func() { delete(n.isolated, id) })
}

// HealLink restores the link between two hosts in both directions.
func (n *Network) HealLink(a, b task.NodeID) {
	n.note("the link between %s and %s is healed", a, b)
	n.change(func() {
		delete(n.cut, link{a, b})
		delete(n.cut, link{b, a})
	})
}

// Heal ends all cuts and isolations. Delays, frozen and black-holed hosts stay as they are.
func (n *Network) Heal() {
	n.note("all cuts and isolations end")
	n.change(func() {
		clear(n.cut)
		clear(n.isolated)
	})
}

// Delay sets the latency between two hosts to d in each direction.
func (n *Network) Delay(a, b task.NodeID, d time.Duration) {
	n.DelayOneWay(a, b, d)
	n.DelayOneWay(b, a, d)
}

// DelayOneWay sets the latency from one host to another.
func (n *Network) DelayOneWay(from, to task.NodeID, d time.Duration) {
	n.note("the delay from %s to %s is %s", from, to, d)
	n.change(func() { n.delay[link{from, to}] = d })
}

// Freeze stops a host as SIGSTOP does: its kernel still receives data.
func (n *Network) Freeze(id task.NodeID) {
	n.note("%s stops sending and reading", id)
	n.change(func() { n.frozen[id] = true })
}

// Thaw resumes a frozen host and delivers the data that was sent to it in the meantime.
func (n *Network) Thaw(id task.NodeID) {
	n.note("%s sends and reads again", id)
	n.change(func() { delete(n.frozen, id) })
}

// BlackHole drops all packets from and to a host. Its open connections never recover, and their peers get no error.
func (n *Network) BlackHole(id task.NodeID) {
	n.note("%s vanishes from the network", id)
	n.change(func() {
		n.black[id] = true
		n.lose(id, false)
	})
}

// Restore makes a black-holed host reachable again.
func (n *Network) Restore(id task.NodeID) {
	n.note("%s is back on the network", id)
	n.change(func() { delete(n.black, id) })
}

// Kill ends a host's process: listeners and connections close, calls are no longer served. The other ends see a reset if their link works.
func (n *Network) Kill(id task.NodeID) {
	n.note("the process of %s is killed", id)
	n.change(func() {
		if h := n.hosts[id]; h != nil {
			h.closeListeners()
			h.handler = nil
		}
		for c := range n.conns {
			if c.local == id {
				c.reset()
			}
		}
	})
}

// lose breaks all connections of a host without notifying the peers. If silent is set, the peers get no reset even when the host is reachable
// again.
func (n *Network) lose(id task.NodeID, silent bool) {
	for c := range n.conns {
		if c.local == id || c.remote == id {
			for _, p := range []*pipe{c.in, c.out} {
				p.lost, p.silent = true, p.silent || silent
			}
		}
	}
}

// open reports whether packets pass from one host to another. It ignores whether a host is frozen.
func (n *Network) open(from, to task.NodeID) bool {
	if n.black[from] || n.black[to] {
		return false
	}
	apart := n.cut[link{from, to}] || n.isolated[from] || n.isolated[to]
	return from == to || !apart
}

// flows reports whether the link between two hosts works and neither host is frozen.
func (n *Network) flows(from, to task.NodeID) bool {
	return n.open(from, to) && !n.frozen[from] && !n.frozen[to]
}

// await blocks until ready returns true. It calls ready with the mutex held, after each change of the network.
func (n *Network) await(ctx context.Context, ready func() bool) error {
	for {
		n.mu.Lock()
		ok, changed := ready(), n.changed.Changed()
		n.mu.Unlock()
		if ok {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-n.ctx.Done():
			return errClosed
		}
	}
}

// pause waits for the total latency of the given links.
func (n *Network) pause(ctx context.Context, trips ...link) error {
	var d time.Duration
	n.mu.Lock()
	for _, l := range trips {
		d += n.delay[l]
	}
	n.mu.Unlock()
	if d == 0 {
		return nil
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-n.ctx.Done():
		return errClosed
	}
}
