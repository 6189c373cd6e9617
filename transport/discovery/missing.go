package discovery

import (
	"net"
	"net/netip"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// The intervals at which a node searches the local network while members are missing. The interval doubles up to a limit and varies by a
// fifth, so that machines do not all search at the same moment.
const (
	firstWait     = 500 * time.Millisecond
	maxWaitUrgent = 30 * time.Second // the longest interval while no other member is reachable, or a missing one may be unable to call
	maxWait       = 5 * time.Minute  // the longest interval otherwise
	callWait      = 3 * time.Second  // minimum time between two dials to a member that sends search queries
	callOuts      = 4                // see Gossip.callOut; the last one goes out after about 7 s, when Wi-Fi is back
	maxPorts      = 3                // how many ports one search query is sent to
	queryQueue    = 16               // capacity of the queues of received queries; excess queries are dropped, and their senders retry
)

// lanSearch searches the local network for missing members and handles the searches of other machines. Queries from members and non-members
// have separate queues and limits. Only the cipher and the queues are safe for concurrent use.
type lanSearch struct {
	seal    *querySeal
	members chan missingMember
	open    chan openQuery
	answers responseLimit

	wait     searchBackoff
	timer    task.Timer // fires when it is time to search the LAN for missing members
	armed    bool
	isUrgent bool // the timer was set for an urgent search
	calls    int  // how many more searches go out even if only sleepers are missing
	called   cooldown[task.NodeID]
}

// openQuery is an unencrypted search query from a machine without a cluster.
type openQuery struct {
	nonce nonce
	from  netip.AddrPort
}

func newLANSearch(cfg Config) (lanSearch, error) {
	seal, err := newQuerySeal(cfg.SearchKey, cfg.Cluster)
	s := lanSearch{seal: seal, members: make(chan missingMember, queryQueue), open: make(chan openQuery, queryQueue),
		wait: searchBackoff{clock: cfg.Clock}, timer: cfg.Clock.NewTimer(maxWait)}
	s.timer.Stop() // the timer runs only while a search is scheduled
	return s, err
}

// take parses a received search query and queues it for the main gossip loop.
func (s *lanSearch) take(packet []byte, from net.Addr) {
	at, err := netip.ParseAddrPort(from.String())
	if m, ok := s.seal.open(packet); ok {
		trySend(s.members, m)
	} else if n, ok := readQuery(packet); ok && err == nil {
		trySend(s.open, openQuery{n, netip.AddrPortFrom(at.Addr().Unmap(), at.Port())})
	}
}

// arm schedules a search soon, after this node's address has changed or a peer has disappeared.
func (s *lanSearch) arm() {
	s.armed = true
	s.timer.Reset(s.wait.restart())
}

// callOut begins to search after this node has started, woken or moved. If members sleep, it searches at once and a few more times,
// whoever is missing. Those that take it for asleep send nothing until they hear from it, and those that it takes for asleep may have woken.
func (g *Gossip) callOut() {
	g.search.arm()
	if g.Sleepers.AnyHasSlept() {
		g.search.calls = callOuts
		g.search.timer.Reset(0)
	}
}

// missing counts the nodes in the address book that are not alive in gossip, apart from the sleepers that will call. isUrgent reports
// whether none is alive, or one may be unable to call.
func (g *Gossip) missing() (n int, isUrgent bool) {
	alone := true
	for _, id := range g.Book.IDs() {
		switch {
		case id == g.Self || g.gone(id):
		case g.Alive(id):
			alone = false
		case g.Sleepers.Seeks(id):
			isUrgent = true
			n++
		case !g.Sleepers.Asleep(id):
			n++
		}
	}
	return n, isUrgent || alone
}

// hurrySearch schedules a search soon if one has become urgent since the last.
func (g *Gossip) hurrySearch() {
	n, isUrgent := g.missing()
	if n > 0 && isUrgent && !g.search.isUrgent {
		g.search.isUrgent = true
		g.search.arm()
	}
}

// searchForMissing searches the local network if members are missing, and schedules the next search.
func (g *Gossip) searchForMissing() {
	s := &g.search
	n, isUrgent := g.missing()
	s.isUrgent = n > 0 && isUrgent
	callsOut := s.calls > 0
	s.calls = max(s.calls-1, 0)
	s.armed = n > 0 || callsOut
	if !s.armed {
		return
	}
	s.timer.Reset(s.wait.next(isUrgent))
	own := g.current()
	if g.running.Load() == nil || !g.Sleepers.MayReach("") {
		return // the search is scheduled again when gossip starts, or the machine wakes
	}
	targets := queryTargets(g.interfaces(), g.Listen.Addr(), g.peerPorts())
	for _, t := range targets {
		// Put this node's address on the target network first, because the receivers of the query can certainly reach it.
		first := netip.AddrPortFrom(t.From, g.Listen.Port())
		addrs := append([]netip.AddrPort{first}, slices.DeleteFunc(slices.Clone(own), func(a netip.AddrPort) bool { return a == first })...)
		query := s.seal.query(missingMember{g.Self, g.Session(), addrs})
		if _, err := g.UDP.WriteTo(query, net.UDPAddrFromAddrPort(t.To)); err != nil {
			g.Log.Debug("cannot send a search query to the local network", "to", t.To, "error", err)
		}
	}
	g.Log.Debug("searched the local network for missing members", "missing", n, "networks", len(targets), "again", s.wait)
}

// peerPorts returns the ports to search: this node's own, then the last known ports of its peers.
func (g *Gossip) peerPorts() []uint16 {
	ports := []uint16{g.Listen.Port()}
	for _, id := range g.Book.IDs() {
		for _, text := range g.Book.Lookup(id) {
			if a, err := netip.ParseAddrPort(text); err == nil && len(ports) < maxPorts && !slices.Contains(ports, a.Port()) {
				ports = append(ports, a.Port())
			}
		}
	}
	return ports
}

// dialSearcher dials and answers a member that has sent a search query, unless the query is outdated or the member has found this node
// already. All members get the query, and only a few answer it.
func (g *Gossip) dialSearcher(m missingMember) {
	p, _ := g.Book.Peer(m.Node)
	if g.running.Load() == nil || m.Node == g.Self || g.gone(m.Node) || m.Session.Less(p.Session) {
		return
	}
	isReached := m.Session == p.Session && g.Alive(m.Node) && g.Sleepers.MayReach(m.Node)
	g.Sleepers.Called(m.Node)
	isConnected := isReached && g.hasRouteTo(m.Node) // gossip also passes from hand to hand between machines that cannot call each other
	if isConnected || !g.Sleepers.MayReach(m.Node) || !g.isAmongFew() {
		return
	}
	isDue := g.search.called.allow(m.Node, g.Clock.Awake(), callWait)
	if !isDue {
		return
	}
	g.Log.Debug("a member is searching the local network", "node", m.Node, "session", m.Session, "addrs", m.Addrs)
	if !isReached {
		g.dialPeer(&g.unproven, m.Node, addrStrings(m.Addrs))
	}
	g.queryBack(m)
}

// queryBack tells a searching member where this node is, in case that member cannot be dialled. Some firewalls, such as that of Windows,
// let in the answers to a broadcast.
func (g *Gossip) queryBack(m missingMember) {
	if len(m.Addrs) == 0 {
		return
	}
	query := g.search.seal.query(missingMember{g.Self, g.Session(), g.current()})
	if _, err := g.UDP.WriteTo(query, net.UDPAddrFromAddrPort(m.Addrs[0])); err != nil {
		g.Log.Debug("cannot answer a member's search", "node", m.Node, "error", err)
	}
}

// answer responds to a machine on the local network that is searching for a cluster to join.
func (g *Gossip) answer(q openQuery) {
	if g.Announce == nil || !g.Sleepers.MayReach("") || !g.search.answers.allow(q.from.Addr(), g.Clock.Awake()) {
		return
	}
	table, err := g.Interfaces()
	if err != nil || !isLocalNetwork(table, q.from.Addr()) {
		return
	}
	a := g.Announce()
	a.Port = g.Listen.Port()
	packet := newAnswer(q.nonce, a)
	if a.CA == "" || packet == nil {
		return
	}
	if _, err := g.UDP.WriteTo(packet, net.UDPAddrFromAddrPort(q.from)); err != nil {
		g.Log.Debug("cannot answer a search for clusters", "from", q.from, "error", err)
		return
	}
	g.Log.Debug("a machine looked for clusters", "from", q.from)
}

// Rate limits for answers to searches: the burst, the rate per second, and the interval per machine.
const (
	answerBurst  = 32
	answerEvery  = time.Second / 16
	answerSource = 200 * time.Millisecond
)

// responseLimit limits the rate of responses to cluster searches, in total and per sender.
type responseLimit struct {
	debt time.Duration // the time until the token bucket is full again
	last time.Duration
	from cooldown[netip.Addr]
}

// allow reports whether the rate limits permit a response to a sender, and if so counts the response.
func (p *responseLimit) allow(from netip.Addr, now time.Duration) bool {
	p.debt = max(0, p.debt-(now-p.last))
	p.last = now
	if p.debt > (answerBurst-1)*answerEvery || !p.from.allow(from, now, answerSource) {
		return false
	}
	p.debt += answerEvery
	return true
}

// cooldown records when each sender was last served, for rate limiting. It is cleared when it reaches maxSenders entries.
type cooldown[K comparable] map[K]time.Duration

const maxSenders = 256

// allow reports whether a sender has waited long enough since it was last served. If so, it records the new time.
func (c *cooldown[K]) allow(sender K, now, wait time.Duration) bool {
	if last, known := (*c)[sender]; known && now-last < wait {
		return false
	}
	if *c == nil || len(*c) >= maxSenders {
		*c = cooldown[K]{}
	}
	(*c)[sender] = now
	return true
}

// isLocalNetwork reports whether an address is in one of this machine's own networks.
func isLocalNetwork(table []Interface, from netip.Addr) bool {
	from = from.WithZone("")
	return slices.ContainsFunc(table, func(i Interface) bool {
		return slices.ContainsFunc(i.Addrs, func(p netip.Prefix) bool { return p.Masked().Contains(from) })
	})
}

// searchBackoff is the backoff between a node's searches for missing members.
type searchBackoff struct {
	clock task.Clock
	waits async.Backoff
}

// restart resets the backoff and returns the first wait.
func (w *searchBackoff) restart() time.Duration {
	w.waits = async.Backoff{First: firstWait, Limit: maxWait}
	return w.waits.NextJittered(w.clock)
}

// next returns the wait after an unsuccessful search.
func (w *searchBackoff) next(isUrgent bool) time.Duration {
	if w.waits.First == 0 {
		w.restart() // the timer has fired before anything armed it
	}
	w.waits.Limit = maxWait
	if isUrgent {
		w.waits.Limit = maxWaitUrgent
	}
	return w.waits.NextJittered(w.clock)
}
