package discovery

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/transport/identity"
)

// Gossip keeps the book up to date: each node tells all others where it is. Run does everything; the rest may be called from
// anywhere.
type Gossip struct {
	Config
	sockets *gossipSockets
	gate    *gossipGate
	inbox   *gossipInbox
	wake    chan struct{}
	joins   sync.WaitGroup
	timing  gossipTiming

	// Owned by Run.
	list   *memberlist.Memberlist // nil = no network yet
	proofs *gossipProofs
	heard  aliveSessions
	search lanSearch

	mu         sync.Mutex
	echoes     *memberlist.Memberlist // same as list, for use by Echo
	session    identity.Session
	addrs      []netip.AddrPort
	meta       []byte
	joining    map[task.NodeID]bool
	udpBlocked struct{ first, last time.Duration } // awake times at which UDP looked blocked; 0 = never
	up         map[task.NodeID]bool
	copies     map[task.NodeID][]Copy
}

// gossipTiming has the settings that tests change.
type gossipTiming struct {
	rejoin, probe time.Duration
	suspicion     int
}

// NewGossip makes a Gossip that does nothing yet.
func NewGossip(cfg Config) (*Gossip, error) {
	seals, err := newGossipSeals(cfg.Key, cfg.Cluster, cfg.Clock)
	if err != nil {
		return nil, err
	}
	gate := newGossipGate(cfg.Book, cfg.Clock)
	return &Gossip{
		Config:  cfg,
		sockets: &gossipSockets{udp: cfg.UDP, streams: cfg.Streams, clock: cfg.Clock, seals: seals, proven: gate.prove},
		gate:    gate,
		inbox:   newGossipInbox(),
		wake:    make(chan struct{}, 1),
		timing:  gossipTiming{rejoin: rejoinInterval, probe: probeInterval, suspicion: suspicionMult},
		joining: map[task.NodeID]bool{},
		up:      map[task.NodeID]bool{},
	}, nil
}

// ChangeKey switches gossip datagrams to a new key. Older keys are accepted for two more minutes.
func (g *Gossip) ChangeKey(key []byte) error { return g.sockets.seals.change(key) }

// Run takes part in gossip until ctx ends, then tells the others that it leaves. Without a usable network it waits for one.
func (g *Gossip) Run(ctx context.Context) error {
	search, err := newLANSearch(g.Config)
	if err != nil {
		return err
	}
	g.search = search
	g.proofs = newGossipProofs(g.sockets.streams, g.Clock)
	g.sockets.question = g.search.take
	g.sockets.start()
	check := g.Clock.NewTimer(checkInterval)
	rejoin := g.Clock.NewTimer(spread(g.timing.rejoin))
	defer func() {
		check.Stop()
		rejoin.Stop()
		g.search.timer.Stop()
		g.leave()
		g.sockets.stop()
		g.joins.Wait()
		g.proofs.calls.Wait()
	}()
	g.refresh()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-g.inbox.ready:
			for _, e := range g.inbox.take() {
				g.note(ctx, e)
			}
		case s := <-g.gate.unproven:
			g.callUnproven(s.node, []string{s.addr})
		case a := <-g.proofs.answers:
			g.proofs.take(a)
			if a.proven {
				g.enterAll(ctx, a.node)
			}
		case <-check.C():
			g.refresh()
			g.settle(ctx)
			check.Reset(checkInterval)
		case <-rejoin.C():
			g.join(false)
			rejoin.Reset(spread(g.timing.rejoin))
		case <-g.search.timer.C():
			g.askForMissing()
		case m := <-g.search.members:
			g.callMissing(m)
		case q := <-g.search.open:
			g.answer(q)
		case <-g.wake:
			g.refresh()
			g.join(true)
			g.search.arm()
		}
	}
}

// Wake makes Run look at the interfaces and call all peers at once: the machine has slept, or the network has changed.
func (g *Gossip) Wake() { bell.Wake(g.wake) }

// Session is this node's session now; zero before there was a network.
func (g *Gossip) Session() identity.Session {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.session
}

// Alive reports whether gossip hears of a node. It is a hint.
func (g *Gossip) Alive(id task.NodeID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.up[id]
}

// Copy is one of several machines that run under one node's id.
type Copy struct {
	Session identity.Session
	Addr    string // ip:port
}

// Copies returns the sessions of a node, the earliest first, if more than one has been alive for more than 20 s: somebody copied
// a data folder. Otherwise it is empty.
func (g *Gossip) Copies(id task.NodeID) []Copy {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.copies[id]
}

// blockedFor is how long datagrams must be lost before a firewall is suspected. They are also lost for some seconds while the machines
// change to a new gossip key.
const blockedFor = 20 * time.Second

// UDPBlocked reports that peers have answered over TCP but not over UDP for a while, and within the last minute: a firewall, most likely.
func (g *Gossip) UDPBlocked() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.udpBlocked.last-g.udpBlocked.first >= blockedFor && g.Clock.Awake()-g.udpBlocked.last < time.Minute
}

// Addrs are the addresses announced now, best first.
func (g *Gossip) Addrs() []string {
	var out []string
	for _, a := range g.current() {
		out = append(out, a.String())
	}
	return out
}

func (g *Gossip) current() []netip.AddrPort {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.addrs)
}

// readLog scans memberlist's log lines for events that have no callback.
func (g *Gossip) readLog(line string) {
	if strings.Contains(line, "UDP probes failed") {
		g.mu.Lock()
		defer g.mu.Unlock()
		now := g.Clock.Awake()
		if g.udpBlocked.last == 0 || now-g.udpBlocked.last >= time.Minute {
			g.udpBlocked.first = now
		}
		g.udpBlocked.last = now
	}
}

// echoTries is how many datagrams are sent to a node that has answered none. More would take longer than a check may.
const echoTries = 3

// Echo sends n datagrams to a node, one after the other, and counts those that it answers within a second. sent is 0 while gossip
// does not hear of the node.
func (g *Gossip) Echo(ctx context.Context, id task.NodeID, n int) (sent, got int) {
	g.mu.Lock()
	list := g.echoes
	g.mu.Unlock()
	if list == nil {
		return 0, 0
	}
	var to *memberlist.Node
	for _, m := range list.Members() {
		if peer, _, ok := parseGossipName(m.Name); ok && peer == id {
			to = m
		}
	}
	if to == nil {
		return 0, 0
	}
	for ; sent < n && (got > 0 || sent < echoTries) && ctx.Err() == nil; sent++ {
		if _, err := list.Ping(to.Name, &net.UDPAddr{IP: to.Addr, Port: int(to.Port)}); err == nil {
			got++
		}
	}
	return sent, got
}
