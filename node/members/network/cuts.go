package network

import (
	"context"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

const (
	lookForCutsEvery = 10 * time.Second
	// lastingCut is how long two members must have had no connection before it is reported. After a start they need some seconds.
	lastingCut = 20 * time.Second
)

// cuts has the pairs of running members that reach each other only through a third one. It is used only for display.
type cuts struct {
	mu    sync.Mutex
	since map[pair]time.Duration // by Clock.Awake; has each pair in both orders
}

type pair struct{ from, to task.NodeID }

// watchCuts keeps n.cuts up to date until ctx ends. In a large cluster most members have no reason to connect, so it finds no cuts there.
func (n *Network) watchCuts(ctx context.Context) error {
	for async.Tick(ctx, n.cfg.Clock, lookForCutsEvery) {
		var running []task.NodeID
		if !n.IsLarge() {
			running = append(slices.DeleteFunc(n.Answering(), n.Sleepers.Asleep), n.cfg.Self.NodeID)
		}
		n.cuts.update(running, n.relay.Apart, n.cfg.Clock.Awake())
	}
	return nil
}

func (c *cuts) update(running []task.NodeID, areApart func(a, b task.NodeID) bool, now time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	current := map[pair]time.Duration{}
	for _, from := range running {
		for _, to := range running {
			if from == to || !areApart(from, to) {
				continue
			}
			since, isKnown := c.since[pair{from, to}]
			if !isKnown {
				since = now
			}
			current[pair{from, to}] = since
		}
	}
	c.since = current
}

// CutOffFrom returns the running members with which a member has had no direct connection for a while, in either direction.
func (n *Network) CutOffFrom(id task.NodeID) (others []task.NodeID) {
	n.cuts.mu.Lock()
	defer n.cuts.mu.Unlock()
	for p, since := range n.cuts.since {
		if p.from == id && n.cfg.Clock.Awake()-since >= lastingCut {
			others = append(others, p.to)
		}
	}
	slices.Sort(others)
	return others
}

// IsBehindCut reports whether this node and a member seem unable to dial each other, while another member dials that one. So it has no firewall.
func (n *Network) IsBehindCut(id task.NodeID) bool {
	if !n.Joined() || !n.relay.MayBeApart(id) {
		return false
	}
	return slices.ContainsFunc(n.Others(), func(other task.NodeID) bool { return n.relay.Dials(other, id) })
}

// Dials reports whether one member is known to reach the port of another.
func (n *Network) Dials(from, to task.NodeID) bool { return n.Joined() && n.relay.Dials(from, to) }
