package relay

import (
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// Port is what this node knows about the cluster port of a member.
type Port uint8

// The states of a port.
const (
	Unknown Port = iota
	Open
	Unconfirmed // a detour was quicker than the direct route, which is now being checked
	Blocked     // the member has answered on a detour, and then not at its addresses
)

// NeedsDetour reports whether the direct route probably fails.
func (p Port) NeedsDetour() bool { return p == Unconfirmed || p == Blocked }

// route is what this node knows about how to reach one member.
type route struct {
	port   Port
	in     *controlConn // the member's control connection to this node, or nil
	out    *controlConn // this node's control connection to the member, or nil
	report report       // what the member has said on out
	// needsTest is set from a dial that has failed or taken a detour until the port is known to be open, or the member to be off.
	needsTest bool
	// lateSince is when dials began to fail as if for lack of CPU time, by Clock.Awake; 0 if they do not.
	lateSince time.Duration
}

// routes is the routing table. The zero value is empty.
type routes struct {
	changed async.Signal

	mu sync.Mutex
	to map[task.NodeID]route
}

func (t *routes) get(id task.NodeID) route {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.to[id]
}

// update changes a route, and returns what it was before.
func (t *routes) update(id task.NodeID, change func(*route)) (old route) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.to == nil {
		t.to = map[task.NodeID]route{}
	}
	old = t.to[id]
	now := old
	change(&now)
	t.to[id] = now
	t.changed.Notify()
	return old
}

// movePort sets the state of a port if it is one of from, and reports whether it was.
func (t *routes) movePort(id task.NodeID, from []Port, to Port) (moved bool) {
	if !slices.Contains(from, t.get(id).port) {
		return false // most dials change nothing, and should wake nobody
	}
	t.update(id, func(r *route) {
		moved = slices.Contains(from, r.port)
		if moved {
			r.port = to
		}
	})
	return moved
}

// noteLate records a dial that seemed late and has failed, and returns how long that has gone on.
func (t *routes) noteLate(id task.NodeID, now time.Duration) time.Duration {
	since := t.get(id).lateSince
	if since != 0 {
		return now - since
	}
	t.update(id, func(r *route) { r.lateSince = now })
	return 0
}

// endLate records that a direct dial has worked.
func (t *routes) endLate(id task.NodeID) {
	if t.get(id).lateSince != 0 {
		t.update(id, func(r *route) { r.lateSince = 0 })
	}
}

// forget drops the route to a former member, and closes its control connections.
func (t *routes) forget(id task.NodeID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range []*controlConn{t.to[id].in, t.to[id].out} {
		if c != nil {
			c.close()
		}
	}
	delete(t.to, id)
	t.changed.Notify()
}

// where returns the sorted members whose routes match.
func (t *routes) where(match func(route) bool) []task.NodeID {
	t.mu.Lock()
	defer t.mu.Unlock()
	var ids []task.NodeID
	for id, r := range t.to {
		if match(r) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// endTest forgets that the direct route to a member has failed. Call it when no controlDialer would notice that it works again.
func (t *routes) endTest(id task.NodeID) {
	known := t.get(id)
	if !known.needsTest && !known.port.NeedsDetour() {
		return
	}
	t.update(id, func(r *route) { r.port, r.needsTest = Unknown, false })
}

// reportedBlocked reports whether any member says that it can relay to another one, but cannot dial it.
func (t *routes) reportedBlocked(id task.NodeID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range t.to {
		if r.report.reach[id] {
			return true
		}
	}
	return false
}

// ownReach returns the members to which this node can relay.
func (t *routes) ownReach() reach {
	t.mu.Lock()
	defer t.mu.Unlock()
	own := reach{}
	for id, r := range t.to {
		if r.in != nil {
			own[id] = r.port == Blocked
		}
	}
	return own
}

// ownPort returns what the others say about this node's port. It is blocked if none of them can dial it.
func (t *routes) ownPort() Port {
	t.mu.Lock()
	defer t.mu.Unlock()
	port := Unknown
	for _, r := range t.to {
		switch {
		case r.report.blocked:
			port = Blocked
		case r.in != nil && r.out != nil:
			return Open
		case r.in != nil && port == Unknown: // this member sends no reports, and its connection may be older than a firewall
			port = Open
		}
	}
	return port
}
