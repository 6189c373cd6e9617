package network

import (
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
	"lanjobs/transport/relay"
)

// gossipDetours implements discovery.Detours.
type gossipDetours struct {
	transport.GossipStreams
	*relay.Relay
}

func (d gossipDetours) Blocked(id task.NodeID) bool { return d.Port(id) == relay.Blocked }

// relayMembers returns the members to which this node may keep control connections. A refused clone keeps none, or it would get the
// original's connections.
func (n *Network) relayMembers() []task.NodeID {
	if n.cfg.Out() {
		return nil
	}
	return n.Others()
}

// Incoming returns apitype.NodeView.Incoming for a member, which may be this node.
func (n *Network) Incoming(id task.NodeID) string {
	if !n.Joined() {
		return ""
	}
	switch n.relay.Port(id) {
	case relay.Open:
		return apitype.IncomingOpen
	case relay.Blocked:
		return apitype.IncomingBlocked
	}
	return apitype.IncomingUnknown
}

// NeedsDetour reports whether a member probably accepts no incoming connections.
func (n *Network) NeedsDetour(id task.NodeID) bool {
	return n.Joined() && n.relay.Port(id).NeedsDetour()
}

// HasDetour reports whether a member could be reached if its port were blocked.
func (n *Network) HasDetour(id task.NodeID) bool { return n.Joined() && n.relay.HasDetour(id) }

// Connected returns the members that keep a control connection to this node open.
func (n *Network) Connected() []task.NodeID {
	if !n.Joined() {
		return nil
	}
	return n.relay.Connected()
}
