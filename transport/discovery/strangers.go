package discovery

import (
	"maps"
	"slices"
	"sync"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// strangers are the members that may not know this node: it has their addresses from its join, and has not exchanged its list of members
// with them. It is safe for concurrent use.
type strangers struct {
	mu  sync.Mutex
	ids map[task.NodeID]bool
}

// findStrangers returns the members of the address book that this node has never heard in gossip.
func findStrangers(book *Book) *strangers {
	s := &strangers{ids: map[task.NodeID]bool{}}
	neverHeard := func(p Peer) bool { return p.Session == identity.Session{} }
	for _, id := range book.where(neverHeard) {
		s.ids[id] = true
	}
	return s
}

func (s *strangers) list() []task.NodeID {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.ids))
}

func (s *strangers) remove(id task.NodeID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.ids, id)
}

// greetStrangers dials a few of the strangers that are alive, each of them once.
//
// A member dials a new node when gossip tells it of that node. But datagrams go to random members and can miss one. That member could not
// reach the new node until its next periodic exchange, minutes later.
func (g *Gossip) greetStrangers() {
	if g.busy() {
		return // most of them are only late
	}
	isAway := func(id task.NodeID) bool { return !g.Alive(id) } // Gossip.join dials those
	alive := slices.DeleteFunc(g.strangers.list(), isAway)
	for _, id := range g.fewOf(alive) {
		g.strangers.remove(id)
		g.dialPeer(&g.known, id, g.Book.Lookup(id))
	}
}
