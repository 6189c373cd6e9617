package relay

import "lanjobs/task"

// This file answers questions about the links between any two members, from this node's routes and the members' reports.

// Dials reports whether one member is known to reach the port of another. Either may be this node.
func (r *Relay) Dials(from, to task.NodeID) bool {
	if from == r.cfg.Dialer.Trust.Self() {
		return r.Port(to) == Open
	}
	r.routes.mu.Lock()
	defer r.routes.mu.Unlock()
	isBlocked, isConnected := r.routes.to[from].report.reach[to]
	return isConnected && !isBlocked
}

// Apart reports whether two members are known to have no control connection in either direction. Either may be this node. It is also true
// for a moment after a start, and if one of them is off.
func (r *Relay) Apart(a, b task.NodeID) bool {
	self := r.cfg.Dialer.Trust.Self()
	if b == self {
		a, b = b, a
	}
	r.routes.mu.Lock()
	defer r.routes.mu.Unlock()
	toA, toB := r.routes.to[a], r.routes.to[b]
	if a == self {
		return toB.in == nil && toB.port == Blocked
	}
	bothReport := toA.report.reach != nil && toB.report.reach != nil
	return bothReport && !toA.report.relaysTo(b) && !toB.report.relaysTo(a)
}

// MayBeApart reports whether this node cannot dial a member, and has no proof that the member can dial it. While both control connections
// are open, they may be older than a cut.
func (r *Relay) MayBeApart(id task.NodeID) bool { return r.routes.get(id).mayBeApart() }

func (r route) mayBeApart() bool {
	isOneWay := r.in != nil && r.out == nil
	return r.port == Blocked && !isOneWay
}
