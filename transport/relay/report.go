package relay

import (
	"context"
	"maps"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// pausePerLine is the least time between two offers, for each line that gets them. When a whole room starts, the changes then share messages.
const pausePerLine = 10 * time.Millisecond

// reach lists the members to which a node can relay, because it has their lines. The value is true if that node cannot dial the member.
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
		next.whole.addLine(id, now[id])
		wasBlocked, had := o.reach[id]
		if !had || wasBlocked != now[id] {
			next.changes.addLine(id, now[id])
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

func (m *message) addLine(id task.NodeID, isBlocked bool) {
	m.Lines = append(m.Lines, id)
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
			async.Sleep(ctx, r.cfg.Clock, time.Duration(len(now))*pausePerLine)
		}
		if !async.Wait(ctx, changed) {
			return
		}
	}
}

// report tells the owner of a line whether its port is blocked and to whom this node can relay, at first and after each change.
func (r *Relay) report(ctx context.Context, owner task.NodeID, l *line, wantsChanges bool) {
	sent := -1
	for {
		offered := r.offered.Changed()
		o := r.offer.Load()
		if o.number != sent {
			m := o.whole
			if wantsChanges && o.number == sent+1 {
				m = o.changes
			}
			m.Blocked = o.reach[owner]
			l.send(ctx, m)
			sent = o.number
		}
		select {
		case <-offered:
		case <-l.ended:
			return
		}
	}
}

// report is what a member has said on this node's line to it. Only routes may read or change it, with its mutex.
type report struct {
	blocked bool // the member cannot dial this node
	reach   reach
}

// apply takes over a kindReport or kindChanges, and returns the members whose lines are new.
func (r *report) apply(m message) (added []task.NodeID) {
	for _, id := range m.Lines {
		if !r.relaysTo(id) {
			added = append(added, id)
		}
	}
	if m.Kind == kindReport || r.reach == nil {
		r.reach = reach{}
	}
	r.blocked = m.Blocked
	for _, id := range m.Lines {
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
	_, hasLine := r.reach[id]
	return hasLine
}
