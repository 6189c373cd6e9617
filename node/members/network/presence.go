package network

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// presence records since when nodes have been unreachable, and why their connections were refused. It is used only for display.
type presence struct {
	clock   task.Clock
	started time.Duration

	mu      sync.Mutex
	lost    map[task.NodeID]time.Duration // when gossip lost contact with each node (Clock.Awake)
	refused map[task.NodeID]string        // why each node's last connection was refused
}

func newPresence(clock task.Clock) presence {
	return presence{clock: clock, started: clock.Awake(), lost: map[task.NodeID]time.Duration{}, refused: map[task.NodeID]string{}}
}

// note records that gossip has found or lost a node.
func (p *presence) note(id task.NodeID, alive bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if alive {
		delete(p.lost, id)
		delete(p.refused, id)
	} else {
		p.lost[id] = p.clock.Awake()
	}
}

// refused records a connection that either side refused, and calls Config.Refused.
func (n *Network) refused(r *transport.Refusal) {
	self, other := n.cfg.Self.NodeID, r.By
	if other == self {
		other = r.To
	}
	if other != "" && other != self {
		n.presence.mu.Lock()
		n.presence.refused[other] = r.Reason.Error()
		n.presence.mu.Unlock()
	}
	n.cfg.Refused(r)
}

// Refusal returns why the last connection with an unreachable node was refused, or "" if none was refused.
func (n *Network) Refusal(id task.NodeID) string {
	if n.Gossip.Alive(id) {
		return ""
	}
	n.presence.mu.Lock()
	defer n.presence.mu.Unlock()
	return n.presence.refused[id]
}

// Away returns how long a node has been unreachable, or 0 if it is reachable.
func (n *Network) Away(id task.NodeID) time.Duration {
	if n.Gossip.Alive(id) {
		return 0
	}
	n.presence.mu.Lock()
	defer n.presence.mu.Unlock()
	at, ok := n.presence.lost[id]
	if !ok {
		at = n.presence.started // a peer that was never seen counts as unreachable since this node's start
	}
	return max(n.presence.clock.Awake()-at, time.Millisecond)
}

// Members returns the members in the address book.
func (n *Network) Members() []task.NodeID {
	if !n.Joined() {
		return nil
	}
	return n.Book.IDs()
}

// Others returns all known members except this node.
func (n *Network) Others() []task.NodeID {
	return slices.DeleteFunc(n.Members(), func(id task.NodeID) bool { return id == n.cfg.Self.NodeID })
}

// IsLarge reports whether the cluster has more members than this node has contacts.
func (n *Network) IsLarge() bool { return n.Joined() && n.Book.IsLarge() }

// Contacts returns the few members that this node asks when any member could answer.
func (n *Network) Contacts() []task.NodeID {
	if !n.Joined() {
		return nil
	}
	return n.Gossip.Contacts()
}

// Informed returns the contacts that probably know the leader.
func (n *Network) Informed() []task.NodeID {
	if !n.Joined() {
		return nil
	}
	return n.Gossip.Informed()
}

// Watched returns the members whose ports and clocks this node watches: its contacts, or all members if it votes. A voter may have to lead
// at any moment.
func (n *Network) Watched() []task.NodeID {
	if n.cfg.Votes() {
		return n.Others()
	}
	return n.Contacts()
}

// Answering returns the members that gossip currently reports as alive.
func (n *Network) Answering() []task.NodeID {
	return slices.DeleteFunc(n.Members(), func(id task.NodeID) bool { return !n.Gossip.Alive(id) })
}

// Name returns a node's display name, or its id if the name is unknown.
func (n *Network) Name(id task.NodeID) string {
	if id == n.cfg.Self.NodeID {
		return n.cfg.Self.Name
	}
	if n.Book == nil {
		return string(id)
	}
	p, _ := n.Book.Peer(id)
	return cmp.Or(p.Name, string(id))
}
