package discovery

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// MaxAddrs is how many addresses a node announces and the book keeps of it.
const MaxAddrs = 4

// MaxPeers is how many nodes the book has room for. When it is full, a new one takes the place of the one that has not been seen for the
// longest time.
const MaxPeers = 256

// About is the information about itself that a node announces in gossip.
type About struct {
	Name    string `json:"name"` // display name
	Version string `json:"version"`
	Level   int    `json:"level"`
	Voter   bool   `json:"voter"` // willing to be a voter
	// Generation is the generation of the node's cluster, so that members of an older one notice it. 0 and 1 both mean the first.
	Generation uint64 `json:"generation,omitempty"`
}

// Peer is what the book knows of a node: how to reach it, and what it said of itself.
type Peer struct {
	About
	Session identity.Session `json:"session"`
	Addrs   []string         `json:"addrs"` // ip:port, best first, at most MaxAddrs
	Seen    time.Time        `json:"seen"`  // this machine's wall clock, for display only
}

// same reports whether two entries differ in nothing but the time.
func (p Peer) same(o Peer) bool {
	return p.About == o.About && p.Session == o.Session && slices.Equal(p.Addrs, o.Addrs)
}

// BookStore keeps the book over restarts. Save is called for changes only, so that an idle cluster lets disks sleep.
type BookStore interface {
	Load(most int) (map[task.NodeID]Peer, error) // at most so many entries
	Save(id task.NodeID, p Peer) error
	Delete(id task.NodeID) error
}

// Book is the address book: where each node was last. It proves nothing: whoever answers at an address must prove to be the node that was
// called. Entries stay until the node is removed from the cluster, since the last known addresses are all there is after a night in which
// all machines slept.
type Book struct {
	clock task.Clock
	log   *slog.Logger
	store BookStore

	saving sync.Mutex // keeps saves in the order of the updates; taken before mu

	mu       sync.Mutex
	peers    map[task.NodeID]Peer
	watchers map[int]func(task.NodeID)
	nextID   int
}

// OpenBook reads the stored book.
func OpenBook(store BookStore, clock task.Clock, log *slog.Logger) (*Book, error) {
	peers, err := store.Load(MaxPeers)
	if err != nil {
		return nil, fmt.Errorf("read the address book: %w", err)
	}
	b := &Book{clock: clock, log: log, store: store, peers: map[task.NodeID]Peer{}, watchers: map[int]func(task.NodeID){}}
	maps.Copy(b.peers, peers)
	return b, nil
}

// Lookup returns a node's addresses, best first; nil if it was never seen.
func (b *Book) Lookup(id task.NodeID) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.peers[id].Addrs)
}

// Peer returns a node's entry.
func (b *Book) Peer(id task.NodeID) (Peer, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	p, ok := b.peers[id]
	p.Addrs = slices.Clone(p.Addrs)
	return p, ok
}

// IDs returns all nodes of the book, sorted.
func (b *Book) IDs() []task.NodeID {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(maps.Keys(b.peers))
}

// Update stores a node's entry, unless the book has a later session of it, and reports whether it did. An entry without addresses keeps the
// old ones.
func (b *Book) Update(id task.NodeID, p Peer) bool { return b.enter(id, p, false) }

// adopt is like Update but also accepts an earlier session, for a node whose session counter was reset.
func (b *Book) adopt(id task.NodeID, p Peer) { b.enter(id, p, true) }

func (b *Book) enter(id task.NodeID, p Peer, earlier bool) bool {
	p.Addrs = slices.Clone(p.Addrs[:min(len(p.Addrs), MaxAddrs)])
	p.Seen = b.clock.Wall()

	b.saving.Lock()
	defer b.saving.Unlock()
	b.mu.Lock()
	old, known := b.peers[id]
	if p.Session.Less(old.Session) && !earlier {
		b.mu.Unlock()
		return false
	}
	if len(p.Addrs) == 0 {
		p.Addrs = old.Addrs
	}
	longest := b.longestUnseen(id)
	delete(b.peers, longest)
	b.peers[id] = p
	moved := !known || old.Session != p.Session || !slices.Equal(old.Addrs, p.Addrs)
	watchers := slices.Collect(maps.Values(b.watchers))
	b.mu.Unlock()

	if longest != "" {
		if err := b.store.Delete(longest); err != nil {
			b.log.Warn("address book not saved", "node", longest, "error", err)
		}
	}
	if !known || !old.same(p) {
		if err := b.store.Save(id, p); err != nil {
			// A failed save only matters after a restart, which would load the old address.
			b.log.Warn("address book not saved", "node", id, "error", err)
		}
	}
	if moved {
		for _, w := range watchers {
			w(id)
		}
	}
	return true
}

// longestUnseen returns the node to evict from a full book, or "" if there is room. The caller holds the lock.
func (b *Book) longestUnseen(id task.NodeID) (longest task.NodeID) {
	if _, known := b.peers[id]; known || len(b.peers) < MaxPeers {
		return ""
	}
	for other, p := range b.peers {
		if longest == "" || p.Seen.Before(b.peers[longest].Seen) {
			longest = other
		}
	}
	return longest
}

// Forget drops a node that was removed from the cluster.
func (b *Book) Forget(id task.NodeID) {
	b.saving.Lock()
	defer b.saving.Unlock()
	b.mu.Lock()
	delete(b.peers, id)
	watchers := slices.Collect(maps.Values(b.watchers))
	b.mu.Unlock()
	if err := b.store.Delete(id); err != nil {
		b.log.Warn("address book not saved", "node", id, "error", err)
	}
	for _, w := range watchers {
		w(id)
	}
}

// Watch calls f after each change of a node's session or addresses, until stop. f must return soon and not call the book's
// Update or Forget.
func (b *Book) Watch(f func(task.NodeID)) (stop func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	id := b.nextID
	b.nextID++
	b.watchers[id] = f
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.watchers, id)
	}
}
