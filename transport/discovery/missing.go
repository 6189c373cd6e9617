package discovery

import (
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"

	"lanjobs/task"
)

// The intervals at which a node searches the local network while members are missing. The interval doubles up to a limit and varies by a
// fifth, so that machines do not all search at the same moment.
const (
	firstWait     = 500 * time.Millisecond
	mostWaitAlone = 30 * time.Second // while it hears of nobody
	mostWait      = 5 * time.Minute  // while only some are missing: machines that sleep for hours are normal
	callWait      = 3 * time.Second  // minimum time between connections to one searching node
	maxPorts      = 3                // how many ports one search query is sent to
	maxCalled     = 256              // nodes that are remembered for callWait; only holders of the cluster's key can fill it
	questionQueue = 16               // questions that wait for Run; more are dropped, their senders repeat them
)

// lanSearch searches the local network for missing members and handles the searches of others. seal, members and open are safe for
// concurrent use; only Run uses the rest. Members and non-members have separate queues and limits.
type lanSearch struct {
	seal    *questionSeal
	members chan missingMember
	open    chan openQuestion
	answers answerPace

	wait   searchWait
	timer  task.Timer // fires when the next search is due
	armed  bool
	called map[task.NodeID]time.Duration // awake time of the last call for a question of a node
}

// openQuestion is an unencrypted search query from a machine without a cluster.
type openQuestion struct {
	nonce nonce
	from  netip.AddrPort
}

func newLANSearch(cfg Config) (lanSearch, error) {
	seal, err := newQuestionSeal(cfg.SearchKey, cfg.Cluster)
	s := lanSearch{seal: seal, members: make(chan missingMember, questionQueue), open: make(chan openQuestion, questionQueue),
		timer: cfg.Clock.NewTimer(mostWait), called: map[task.NodeID]time.Duration{}}
	s.timer.Stop() // started by arm
	return s, err
}

// take queues a search query for Run. The socket's reader calls it.
func (s *lanSearch) take(packet []byte, from net.Addr) {
	if m, ok := s.seal.open(packet); ok {
		select {
		case s.members <- m:
		default:
		}
		return
	}
	n, ok := readQuestion(packet)
	at, err := netip.ParseAddrPort(from.String())
	if !ok || err != nil {
		return
	}
	select {
	case s.open <- openQuestion{n, netip.AddrPortFrom(at.Addr().Unmap(), at.Port())}:
	default:
	}
}

// arm schedules a search soon, after this node's address has changed or a peer has disappeared.
func (s *lanSearch) arm() {
	s.armed = true
	s.timer.Reset(s.wait.restart())
}

// missing counts the nodes in the address book that are not alive in gossip. alone reports whether all are missing.
func (g *Gossip) missing() (n int, alone bool) {
	alone = true
	for _, id := range g.Book.IDs() {
		switch {
		case id == g.Self || g.gone(id):
		case g.Alive(id):
			alone = false
		default:
			n++
		}
	}
	return n, alone
}

// askForMissing searches the local network if members are missing, and schedules the next search.
func (g *Gossip) askForMissing() {
	s := &g.search
	n, alone := g.missing()
	if s.armed = n > 0; !s.armed {
		return
	}
	s.timer.Reset(s.wait.next(alone))
	own := g.current()
	if g.list == nil || len(own) == 0 {
		return // a new session will arm it
	}
	table, err := g.Interfaces()
	if err != nil {
		g.Log.Warn("network interfaces not readable", "error", err)
		return
	}
	targets := questionTargets(table, g.Listen.Addr(), g.peerPorts())
	for _, t := range targets {
		// List this node's address on that network first, because the receivers can certainly reach it.
		first := netip.AddrPortFrom(t.From, g.Listen.Port())
		addrs := append([]netip.AddrPort{first}, slices.DeleteFunc(slices.Clone(own), func(a netip.AddrPort) bool { return a == first })...)
		question := s.seal.question(missingMember{g.Self, g.Session(), addrs})
		if _, err := g.sockets.udp.WriteTo(question, net.UDPAddrFromAddrPort(t.To)); err != nil {
			g.Log.Debug("cannot send a search query to the local network", "to", t.To, "error", err)
		}
	}
	g.Log.Debug("asked on the local network for missing members", "missing", n, "networks", len(targets), "again", s.wait)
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

// callMissing connects to a member whose search query arrived, unless that session is already alive or outdated.
func (g *Gossip) callMissing(m missingMember) {
	s, now := &g.search, g.Clock.Awake()
	p, _ := g.Book.Peer(m.Node)
	last, called := s.called[m.Node]
	switch {
	case g.list == nil || m.Node == g.Self || g.gone(m.Node):
		return
	case m.Session.Less(p.Session), m.Session == p.Session && g.Alive(m.Node):
		return
	case called && now-last < callWait:
		return
	}
	if len(s.called) >= maxCalled {
		clear(s.called)
	}
	s.called[m.Node] = now
	var addrs []string
	for _, a := range m.Addrs {
		addrs = append(addrs, a.String())
	}
	g.Log.Debug("a member asked on the local network", "node", m.Node, "session", m.Session, "addrs", addrs)
	g.callUnproven(m.Node, without(addrs, g.Addrs()))
}

// answer tells a machine of the local network that looks for a cluster about this one.
func (g *Gossip) answer(q openQuestion) {
	if g.Announce == nil || !g.search.answers.allow(q.from.Addr(), g.Clock.Awake()) {
		return
	}
	table, err := g.Interfaces()
	if err != nil || !isNear(table, q.from.Addr()) {
		return
	}
	a := g.Announce()
	if a.CA == "" {
		return
	}
	a.Port = g.Listen.Port()
	packet := newAnswer(q.nonce, a)
	if packet == nil {
		return
	}
	if _, err := g.sockets.udp.WriteTo(packet, net.UDPAddrFromAddrPort(q.from)); err != nil {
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
	maxSources   = 256
)

// answerPace bounds the answers to machines without a cluster.
type answerPace struct {
	debt time.Duration // how much of the burst is used up, as time
	last time.Duration
	from map[netip.Addr]time.Duration
}

// allow reports whether a machine is answered now, and counts it.
func (p *answerPace) allow(from netip.Addr, now time.Duration) bool {
	p.debt = max(0, p.debt-(now-p.last))
	p.last = now
	last, known := p.from[from]
	if known && now-last < answerSource || p.debt > (answerBurst-1)*answerEvery {
		return false
	}
	if p.from == nil || len(p.from) >= maxSources {
		p.from = map[netip.Addr]time.Duration{}
	}
	p.from[from] = now
	p.debt += answerEvery
	return true
}

// isNear reports whether an address is in one of this machine's own networks.
func isNear(table []Interface, from netip.Addr) bool {
	from = from.WithZone("")
	return slices.ContainsFunc(table, func(i Interface) bool {
		return slices.ContainsFunc(i.Addrs, func(p netip.Prefix) bool { return p.Masked().Contains(from) })
	})
}

// searchWait is the backoff between a node's searches for missing members.
type searchWait time.Duration

// restart begins with the shortest wait, after something has changed.
func (w *searchWait) restart() time.Duration {
	*w = searchWait(firstWait)
	return spread(firstWait)
}

// next returns the wait after an unsuccessful search.
func (w *searchWait) next(alone bool) time.Duration {
	most := mostWait
	if alone {
		most = mostWaitAlone
	}
	d := min(2*max(time.Duration(*w), firstWait), most)
	*w = searchWait(d)
	return spread(d)
}

// spread varies a wait by a fifth up or down.
func spread(d time.Duration) time.Duration { return d - d/5 + rand.N(d*2/5+1) }
