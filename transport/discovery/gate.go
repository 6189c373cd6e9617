package discovery

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

const (
	// maxSessions is how many sessions of one node gossip keeps. One is normal, but a clone adds another, and an unstable network a few per
	// minute.
	maxSessions = 16
	// sessionKept is how long an ended session counts towards maxSessions. memberlist forgets it after half of that time.
	sessionKept = time.Minute
	// unprovenQueue is how many unauthenticated machines may wait for a TLS check. More are dropped; gossip announces them again.
	unprovenQueue = 16
)

var (
	errUnproven     = errors.New("not an authenticated machine of this cluster")
	errManySessions = errors.New("too many sessions of one machine")
)

// gossipGate decides which machines memberlist keeps. Anybody with the gossip key, such as a recently removed machine, could announce any
// number of fake nodes. So the gate accepts only nodes that are in the address book or have authenticated over TLS. It connects to the
// others first, a few at a time.
type gossipGate struct {
	book     *Book
	clock    task.Clock
	unproven chan unprovenNode

	mu       sync.Mutex
	self     task.NodeID
	proven   map[task.NodeID]bool
	sessions map[task.NodeID]map[identity.Session]time.Duration // awake time of its end; 0 = alive
}

// unprovenNode is a machine that gossip names and that has not proven who it is.
type unprovenNode struct {
	node task.NodeID
	addr string
}

func newGossipGate(book *Book, clock task.Clock) *gossipGate {
	return &gossipGate{book: book, clock: clock, unproven: make(chan unprovenNode, unprovenQueue),
		proven: map[task.NodeID]bool{}, sessions: map[task.NodeID]map[identity.Session]time.Duration{}}
}

// prove records that a node has authenticated over TLS.
func (g *gossipGate) prove(id task.NodeID) {
	if id == "" {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.proven) >= 2*MaxPeers { // safe to clear: real peers are also in the address book
		clear(g.proven)
	}
	g.proven[id] = true
}

// knows reports whether a node has authenticated over TLS or is already in the address book.
func (g *gossipGate) knows(id task.NodeID) bool {
	if _, known := g.book.Peer(id); known {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return id == g.self || g.proven[id]
}

// admit refuses a node that memberlist must not keep. It is called under memberlist's lock and waits for nothing.
func (g *gossipGate) admit(n *memberlist.Node) error {
	id, session, ok := parseGossipName(n.Name)
	if !ok || len(id) > task.MaxNameLength || len(n.Meta) > maxMeta || len(n.Addr) != 4 && len(n.Addr) != 16 {
		return errBadMeta
	}
	if !g.knows(id) {
		select {
		case g.unproven <- unprovenNode{id, n.Address()}:
		default:
		}
		return errUnproven
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	all := g.sessions[id]
	if all == nil {
		all = map[identity.Session]time.Duration{}
		g.sessions[id] = all
	}
	if _, known := all[session]; !known && len(all) >= maxSessions {
		g.forgetEnded(all)
		if len(all) >= maxSessions {
			return errManySessions
		}
	}
	all[session] = 0
	return nil
}

func (g *gossipGate) forgetEnded(all map[identity.Session]time.Duration) {
	now := g.clock.Awake()
	for s, ended := range all {
		if ended > 0 && now-ended >= sessionKept {
			delete(all, s)
		}
	}
}

// ended notes that a session is over.
func (g *gossipGate) ended(name string) {
	id, session, ok := parseGossipName(name)
	if !ok {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if _, known := g.sessions[id][session]; known {
		g.sessions[id][session] = max(g.clock.Awake(), 1)
	}
}

// begin forgets all sessions, for a new memberlist of this node.
func (g *gossipGate) begin(self task.NodeID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.self = self
	clear(g.sessions)
}

// forget drops a node that was removed from the cluster.
func (g *gossipGate) forget(id task.NodeID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.proven, id)
	delete(g.sessions, id)
}
