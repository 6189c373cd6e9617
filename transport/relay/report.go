package relay

import (
	"context"
	"maps"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// pausePerMember is the least time between two offers, for each member that gets them. When a whole classroom starts, the changes then
// share messages.
const pausePerMember = 10 * time.Millisecond

// reach lists the members to which a node can relay, because it has control connections from them. The value is true if that node
// cannot dial the member.
type reach map[task.NodeID]bool

// offer is this node's reach at one time, and the two messages that tell a member of it. It is never changed.
type offer struct {
	number  int
	reach   reach
	whole   message
	changes message // since the offer with the previous number
}

func (o *offer) next(now reach) *offer {
	next := &offer{number: o.number + 1, reach: now, whole: message{Kind: kindReport}, changes: message{Kind: kindChanges}}
	for _, id := range slices.Sorted(maps.Keys(now)) {
		next.whole.addMember(id, now[id])
		wasBlocked, had := o.reach[id]
		if !had || wasBlocked != now[id] {
			next.changes.addMember(id, now[id])
		}
	}
	for id := range o.reach {
		_, has := now[id]
		if !has {
			next.changes.Ended = append(next.changes.Ended, id)
		}
	}
	return next
}

func (m *message) addMember(id task.NodeID, isBlocked bool) {
	m.Members = append(m.Members, id)
	if isBlocked {
		m.Closed = append(m.Closed, id)
	}
}

// makeOffers keeps this node's offer up to date until ctx ends.
func (r *Relay) makeOffers(ctx context.Context) {
	for {
		changed := r.routes.changed.Changed()
		last, now := r.offer.Load(), r.routes.ownReach()
		if !maps.Equal(now, last.reach) {
			r.offer.Store(last.next(now))
			r.offered.Notify()
			async.Sleep(ctx, r.cfg.Clock, time.Duration(len(now))*pausePerMember)
		}
		if !async.Wait(ctx, changed) {
			return
		}
	}
}

// report tells the owner of a control connection whether its port is blocked and to whom this node can relay, at first and after each
// change.
func (r *Relay) report(ctx context.Context, owner task.NodeID, c *controlConn) {
	sent := -1
	for {
		offered := r.offered.Changed()
		o := r.offer.Load()
		if o.number != sent {
			m := o.whole
			if o.number == sent+1 {
				m = o.changes
			}
			m.Blocked = o.reach[owner]
			c.send(ctx, m)
			sent = o.number
		}
		select {
		case <-offered:
		case <-c.ended:
			return
		}
	}
}

// report is what a member has said on this node's control connection to it. routes.mu protects it.
type report struct {
	blocked bool // the member cannot dial this node
	reach   reach
}

// apply takes over a kindReport or kindChanges, and returns the members to which the sender could not relay before.
func (r *report) apply(m message) (added []task.NodeID) {
	for _, id := range m.Members {
		if !r.relaysTo(id) {
			added = append(added, id)
		}
	}
	if m.Kind == kindReport || r.reach == nil {
		r.reach = reach{}
	}
	r.blocked = m.Blocked
	for _, id := range m.Members {
		r.reach[id] = false
	}
	for _, id := range m.Closed {
		r.reach[id] = true
	}
	for _, id := range m.Ended {
		delete(r.reach, id)
	}
	return added
}

func (r *report) relaysTo(id task.NodeID) bool {
	_, found := r.reach[id]
	return found
}
