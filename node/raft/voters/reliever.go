package voters

import (
	"context"
	"fmt"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

const (
	reliefAfter = 5 * time.Minute  // how long the same voter must have been the right successor
	reliefIdle  = 30 * time.Second // how long no shard must have run
	// reliefPause is the time between two tries of this node, whether or not the first worked. Slowness is remembered for as long.
	reliefPause = 24 * time.Hour
	pingsKept   = 15
)

// reliever chooses the moment at which the leader follows relief. Only the goroutine of the current term uses it.
type reliever struct {
	Config
	notBefore time.Duration // all times come from Clock.Awake
	slowUntil map[task.NodeID]time.Duration
	pings     map[task.NodeID][]time.Duration // the last pingsKept of each machine

	next      task.NodeID
	nextSince time.Duration
	fence     task.Fence // the newest at the last look; it shows the shards that have come and gone between two looks
	idleSince time.Duration
}

func newReliever(cfg Config) *reliever {
	return &reliever{Config: cfg, slowUntil: map[task.NodeID]time.Duration{}, pings: map[task.NodeID][]time.Duration{}}
}

// consider transfers leadership if the time has come. stableSince is when the leader or the voters last changed.
func (r *reliever) consider(ctx context.Context, seats []seat, stableSince time.Duration) {
	now := r.Clock.Awake()
	r.addHistory(seats, now)
	next, name := relief(seats), ""
	r.Ledger.Read(func(s *fsm.State) {
		if s.Leases.Len() > 0 || s.NewestFence() != r.fence {
			r.fence, r.idleSince = s.NewestFence(), now
		}
		if upgrading(s, seats) {
			next = ""
		}
		name = s.Nodes.NameOf(next)
	})
	if next != r.next {
		r.next, r.nextSince = next, now
	}
	if next == "" || now < max(r.notBefore, max(stableSince, r.nextSince)+reliefAfter, r.idleSince+reliefIdle) {
		return
	}
	r.notBefore = now + reliefPause
	r.Log.Info("transferring leadership, so that this machine is free for tasks", "node", next,
		"reason", fmt.Sprintf("it is at least %g times as fast as each other voter, and %s is as dependable", clearlyFaster, name))
	if err := r.HandOver(ctx, next); err != nil { // unlike term.step, this is not worth the leader's vote
		r.Log.Warn("cannot transfer leadership; this machine goes on leading", "node", next, "error", err, "retry_in", reliefPause)
	}
}

// addHistory sets WasSlow, and replaces each Ping by the median of the last ones.
func (r *reliever) addHistory(seats []seat, now time.Duration) {
	for i := range seats {
		s := &seats[i]
		if s.showsSlowness() {
			r.slowUntil[s.ID] = now + reliefPause
		}
		s.WasSlow = now < r.slowUntil[s.ID]
		pings := append(r.pings[s.ID], s.Ping)
		pings = pings[max(len(pings)-pingsKept, 0):]
		r.pings[s.ID] = pings
		s.Ping = slices.Sorted(slices.Values(pings))[len(pings)/2]
	}
}

// upgrading reports whether lanjobs upgrade is at work, or the voters run different versions, as during an upgrade by hand.
func upgrading(s *fsm.State, seats []seat) bool {
	versions := map[string]bool{}
	for _, voter := range seats {
		if n := s.Nodes.Get(voter.ID); n != nil && voter.Voter {
			versions[n.Info.Version] = true
		}
	}
	return len(versions) > 1 || s.Upgrading() != nil
}
