package discovery

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

const (
	// settleTime is how long after the start of a session no peer is reported as gone. The new memberlist needs that time to find them all.
	settleTime = 10 * time.Second
	// copyTime is how long two sessions of one node must both be alive to indicate a clone. The session of a crashed node is declared dead
	// sooner.
	copyTime = 20 * time.Second
)

// aliveSessions are the sessions that the present memberlist has. They belong to Run.
type aliveSessions struct {
	list     uint64 // number of the current memberlist; events of earlier ones are ignored
	began    time.Duration
	sessions map[task.NodeID]map[identity.Session]heardSession
	double   map[task.NodeID]time.Duration // since when (awake) a node has had more than one
	refused  map[task.NodeID]refusedPeer   // entries that the book refused because it knows a later session
}

// heardSession is the metadata that one session has announced in gossip.
type heardSession struct {
	addr string // the first one
	peer Peer
}

type refusedPeer struct {
	peer  Peer
	since time.Duration
}

// begin forgets everything for a new memberlist, and returns the number of it.
func (h *aliveSessions) begin(now time.Duration) uint64 {
	h.list++
	h.began = now
	h.sessions = map[task.NodeID]map[identity.Session]heardSession{}
	h.double, h.refused = map[task.NodeID]time.Duration{}, map[task.NodeID]refusedPeer{}
	return h.list
}

// note applies a memberlist event (a node joined, changed or left) to the address book.
func (g *Gossip) note(ctx context.Context, e gossipEvent) {
	id, session, ok := parseGossipName(e.name)
	if !ok || e.list != g.heard.list {
		return
	}
	all := g.heard.sessions[id]
	if e.gone {
		delete(all, session)
	} else {
		if all == nil {
			all = map[identity.Session]heardSession{}
			g.heard.sessions[id] = all
		}
		all[session] = heardSession{e.addr, g.peerOf(session, e)}
		g.enter(ctx, id, all[session].peer)
	}
	g.report(id)
}

// peerOf decodes a session's gossip metadata.
func (g *Gossip) peerOf(session identity.Session, e gossipEvent) Peer {
	m, err := decodeMeta(e.meta)
	if err != nil {
		g.Log.Debug("gossip metadata", "node", e.name, "error", err)
	}
	p := Peer{About: m.About, Session: session}
	for _, a := range m.Addrs {
		p.Addrs = append(p.Addrs, a.String())
	}
	if len(p.Addrs) == 0 {
		p.Addrs = []string{e.addr}
	}
	return p
}

// enter writes a node's addresses into the book. New ones count once the node has answered there; until then the old ones stay.
func (g *Gossip) enter(ctx context.Context, id task.NodeID, p Peer) {
	if id == g.Self || g.gone(id) {
		return
	}
	old, _ := g.Book.Peer(id)
	if len(old.Addrs) > 0 && !slices.Equal(old.Addrs, p.Addrs) && !g.answersAt(ctx, id, p.Addrs) {
		return
	}
	if g.Book.Update(id, p) {
		delete(g.heard.refused, id)
	} else if g.heard.refused[id].peer.Session != p.Session {
		g.heard.refused[id] = refusedPeer{p, g.Clock.Awake()}
	}
}

// answersAt reports whether a node has answered at one of these addresses a moment ago. If not, it starts checking them.
func (g *Gossip) answersAt(ctx context.Context, id task.NodeID, addrs []string) (there bool) {
	for _, addr := range addrs {
		there = g.proofs.has(ctx, gossipPlace{id, addr}) || there
	}
	return there
}

// enterAll retries entering those sessions of a node that differ from its address book entry.
func (g *Gossip) enterAll(ctx context.Context, id task.NodeID) {
	for _, s := range g.heard.sessions[id] {
		if old, _ := g.Book.Peer(id); !old.same(s.peer) {
			g.enter(ctx, id, s.peer)
		}
	}
}

// adoptEarlier accepts an earlier session than the one in the book after a while, if no other is alive. That happens if the node's session
// counter was reset, for example by a manual repair. Otherwise the node would never be found again.
func (g *Gossip) adoptEarlier(now time.Duration) {
	for id, r := range g.heard.refused {
		live := g.heard.sessions[id]
		_, there := live[r.peer.Session]
		switch {
		case !there:
			delete(g.heard.refused, id)
		case len(live) == 1 && now-r.since > copyTime:
			g.Book.adopt(id, r.peer)
			delete(g.heard.refused, id)
		}
	}
}

// report calls the Changed callback if a node has appeared in gossip or disappeared from it.
func (g *Gossip) report(id task.NodeID) {
	if id == g.Self {
		return
	}
	up := len(g.heard.sessions[id]) > 0
	if !up && g.Clock.Awake()-g.heard.began < settleTime {
		return // settle will look again
	}
	g.mu.Lock()
	changed := g.up[id] != up
	g.up[id] = up
	g.mu.Unlock()
	if changed && !up && !g.search.armed {
		g.search.arm()
	}
	if changed && g.Changed != nil {
		g.Changed(id, up)
	}
}

// settle reports the changes that were delayed by settleTime, forgets removed nodes, and looks for copies of data folders.
func (g *Gossip) settle(ctx context.Context) {
	g.mu.Lock()
	ids := slices.Collect(maps.Keys(g.up))
	g.mu.Unlock()
	for _, id := range ids {
		g.report(id)
	}
	for _, id := range g.Book.IDs() {
		if g.gone(id) {
			g.Book.Forget(id)
			g.gate.forget(id)
		}
	}
	for id := range g.heard.sessions {
		g.enterAll(ctx, id)
	}
	now := g.Clock.Awake()
	g.adoptEarlier(now)
	copies := map[task.NodeID][]Copy{}
	for id, all := range g.heard.sessions {
		since, known := g.heard.double[id]
		switch {
		case len(all) < 2:
			delete(g.heard.double, id)
		case !known:
			g.heard.double[id] = now
		case now-since > copyTime:
			for session, s := range all {
				if id == g.Self && session == g.Session() || g.proofs.has(ctx, gossipPlace{id, s.addr}) {
					copies[id] = append(copies[id], Copy{session, s.addr})
				}
			}
			if len(copies[id]) < 2 {
				delete(copies, id)
				continue
			}
			slices.SortFunc(copies[id], func(a, b Copy) int { return a.Session.Compare(b.Session) })
		}
	}
	g.mu.Lock()
	g.copies = copies
	g.mu.Unlock()
}

// join calls the known peers that are not alive, or all of them: memberlist by itself never finds a peer again that it has
// declared dead. Each peer is called by one goroutine at a time.
func (g *Gossip) join(all bool) {
	if g.list == nil {
		return
	}
	list, own := g.list, g.Addrs()
	alone := true
	for _, id := range g.Book.IDs() {
		up := g.Alive(id)
		alone = alone && !up
		if id != g.Self && !g.gone(id) && (all || !up) {
			g.call(list, id, without(g.Book.Lookup(id), own))
		}
	}
	if alone && g.Seeds != nil {
		g.call(list, "", without(g.Seeds(), own))
	}
}

// call tries a peer's addresses until one answers.
func (g *Gossip) call(list *memberlist.Memberlist, id task.NodeID, addrs []string) {
	g.mu.Lock()
	if g.joining[id] || len(addrs) == 0 {
		g.mu.Unlock()
		return
	}
	g.joining[id] = true
	g.mu.Unlock()
	g.joins.Go(func() {
		defer func() {
			g.mu.Lock()
			defer g.mu.Unlock()
			delete(g.joining, id)
		}()
		for _, addr := range addrs {
			if n, err := list.Join([]string{addr}); n > 0 && err == nil {
				return
			}
		}
	})
}

const (
	// unproven is a prefix that keeps the connections of callUnproven apart from those to the same node's old address.
	unproven    = "unproven "
	maxUnproven = 16
)

// callUnproven connects to a machine that is known only from a datagram, to authenticate it. Only a few such connections run at a time.
func (g *Gossip) callUnproven(id task.NodeID, addrs []string) {
	g.mu.Lock()
	calls := 0
	for who := range g.joining {
		if strings.HasPrefix(string(who), unproven) {
			calls++
		}
	}
	g.mu.Unlock()
	if g.list != nil && !g.gone(id) && calls < maxUnproven {
		g.call(g.list, unproven+id, addrs)
	}
}

// without leaves out this machine's own addresses, which may once have been a peer's.
func without(addrs, own []string) []string {
	return slices.DeleteFunc(slices.Clone(addrs), func(a string) bool { return slices.Contains(own, a) })
}
