package discovery

import (
	"bytes"
	"maps"
	"slices"
	"sync"

	"github.com/hashicorp/memberlist"

	"lanjobs/task/bell"
)

// gossipEvent is what memberlist reported about one session of one node.
type gossipEvent struct {
	list uint64 // see aliveSessions
	name string
	meta []byte
	addr string
	gone bool
}

// gossipInbox takes events from memberlist's callbacks, which run under its lock and must not wait. Of each name only the
// last event is kept, so that it stays small however slow the reader is.
type gossipInbox struct {
	ready chan struct{}

	mu     sync.Mutex
	latest map[string]gossipEvent
}

func newGossipInbox() *gossipInbox {
	return &gossipInbox{ready: make(chan struct{}, 1), latest: map[string]gossipEvent{}}
}

func (b *gossipInbox) put(e gossipEvent) {
	b.mu.Lock()
	b.latest[e.name] = e
	b.mu.Unlock()
	bell.Wake(b.ready)
}

func (b *gossipInbox) take() []gossipEvent {
	b.mu.Lock()
	defer b.mu.Unlock()
	events := slices.Collect(maps.Values(b.latest))
	clear(b.latest)
	return events
}

// gossipDelegate has the callbacks of one memberlist.
type gossipDelegate struct {
	gossip *Gossip
	list   uint64
}

var (
	_ memberlist.Delegate      = (*gossipDelegate)(nil)
	_ memberlist.EventDelegate = (*gossipDelegate)(nil)
	_ memberlist.AliveDelegate = (*gossipDelegate)(nil)
)

// NodeMeta returns what this node says of itself.
func (d *gossipDelegate) NodeMeta(int) []byte {
	d.gossip.mu.Lock()
	defer d.gossip.mu.Unlock()
	return d.gossip.meta
}

// NotifyMsg is not used.
func (d *gossipDelegate) NotifyMsg([]byte) {}

// GetBroadcasts is not used.
func (d *gossipDelegate) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState is not used.
func (d *gossipDelegate) LocalState(bool) []byte { return nil }

// MergeRemoteState is not used.
func (d *gossipDelegate) MergeRemoteState([]byte, bool) {}

// NotifyAlive refuses nodes that memberlist must not keep.
func (d *gossipDelegate) NotifyAlive(n *memberlist.Node) error { return d.gossip.gate.admit(n) }

// NotifyJoin tells Run that a node has appeared.
func (d *gossipDelegate) NotifyJoin(n *memberlist.Node) { d.put(n, false) }

// NotifyUpdate queues a node's changed metadata for Run.
func (d *gossipDelegate) NotifyUpdate(n *memberlist.Node) { d.put(n, false) }

// NotifyLeave tells Run that a node has left or died.
func (d *gossipDelegate) NotifyLeave(n *memberlist.Node) { d.put(n, true) }

func (d *gossipDelegate) put(n *memberlist.Node, gone bool) {
	if gone {
		d.gossip.gate.ended(n.Name)
	}
	d.gossip.inbox.put(gossipEvent{list: d.list, name: n.Name, meta: bytes.Clone(n.Meta), addr: n.Address(), gone: gone})
}
