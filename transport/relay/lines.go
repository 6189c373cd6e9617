package relay

import (
	"context"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// This file decides to which members a node keeps lines.

// assignDialers starts a lineDialer for each contact, and for each other member whose port must be tested. It stops all others, and forgets
// the members that have gone since the last call.
func (r *Relay) assignDialers(ctx context.Context, before map[task.NodeID]bool) (members map[task.NodeID]bool) {
	members = setOf(r.cfg.Others())
	wanted := setOf(r.cfg.Contacts())
	for _, id := range r.routes.where(func(to route) bool { return to.needsTest }) {
		wanted[id] = wanted[id] || r.mayBeBlockedOnlyHere(id)
	}
	for key, value := range r.dialers.Range {
		id := key.(task.NodeID)
		if !wanted[id] || !members[id] {
			value.(*lineDialer).stop()
			r.dialers.Delete(id)
		}
	}
	for id := range members {
		if !wanted[id] {
			r.routes.endTest(id)
		} else if r.dialerOf(id) == nil {
			r.startDialer(ctx, id)
		}
	}
	for id := range before {
		if !members[id] {
			r.routes.forget(id)
		}
	}
	return members
}

// mayBeBlockedOnlyHere reports whether a member runs, and the members that have its line can dial it.
func (r *Relay) mayBeBlockedOnlyHere(id task.NodeID) bool {
	return r.HasDetour(id) && !r.routes.reportedBlocked(id)
}

func setOf(ids []task.NodeID) map[task.NodeID]bool {
	set := make(map[task.NodeID]bool, len(ids))
	for _, id := range ids {
		set[id] = true
	}
	return set
}

func (r *Relay) startDialer(ctx context.Context, id task.NodeID) {
	ctx, stop := context.WithCancel(ctx)
	k := &lineDialer{Relay: r, member: id, wake: make(chan struct{}, 1), stop: stop}
	r.dialers.Store(id, k)
	r.work.Go(func() { k.run(ctx) })
}

// dialerOf returns the lineDialer of a member, or nil.
func (r *Relay) dialerOf(id task.NodeID) *lineDialer {
	value, _ := r.dialers.Load(id)
	k, _ := value.(*lineDialer)
	return k
}

// Review makes the Relay read its members and contacts again.
func (r *Relay) Review() { async.Wake(r.review) }

// Reconnect replaces the line to a member, if there is one. Call it when the member is new, or its connections may be dead.
func (r *Relay) Reconnect(id task.NodeID) {
	k := r.dialerOf(id)
	if k != nil {
		k.replace.Store(true)
		async.Wake(k.wake)
	}
	r.Review()
}

// Seen opens the missing line to a contact that has turned out to run.
func (r *Relay) Seen(id task.NodeID) {
	k := r.dialerOf(id)
	if k != nil && r.routes.get(id).out == nil {
		async.Wake(k.wake)
	}
}

// testPort finds out whether a member can still be dialled. The line to a contact stays open.
func (r *Relay) testPort(id task.NodeID) {
	r.routes.update(id, func(to *route) { to.needsTest = true })
	k := r.dialerOf(id)
	if k == nil {
		r.Review()
		return
	}
	async.Wake(k.wake)
}
