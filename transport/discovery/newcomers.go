package discovery

import (
	"maps"
	"time"

	"lanjobs/task"
)

// newcomers are the nodes that gossip has told of, and that have not authenticated yet. Only the goroutine of Gossip.Run uses it.
//
// Gossip tells of a node again only at its next periodic exchange, minutes later. A first dial often fails for a short reason: a member
// that has just started knows no detour yet.
type newcomers map[task.NodeID]newcomer

type newcomer struct {
	addr    string
	heardAt time.Duration // by Clock.Awake
}

// meet dials a node that gossip has told of, and remembers it for dialNewcomers.
func (g *Gossip) meet(n nodeAddr) {
	if len(g.newcomers) < maxUnproven {
		g.newcomers[n.node] = newcomer{addr: n.addr, heardAt: g.Clock.Awake()}
	}
	g.dialPeer(&g.unproven, n.node, []string{n.addr})
}

// dialNewcomers dials each newcomer again, until it has authenticated or gossip would have told of it again.
func (g *Gossip) dialNewcomers() {
	maps.DeleteFunc(g.newcomers, func(id task.NodeID, n newcomer) bool {
		isOutdated := g.Clock.Awake()-n.heardAt >= pushPullInterval
		return isOutdated || g.Alive(id)
	})
	if g.busy() {
		return // most of them are only late
	}
	for id, n := range g.newcomers {
		g.dialPeer(&g.unproven, id, []string{n.addr})
	}
}
