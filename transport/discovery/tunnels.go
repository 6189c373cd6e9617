package discovery

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
)

// This file decides when a member is reached through a VPN. doc.go has the rules.

const (
	// maxTunnels is how many VPN addresses a node announces.
	maxTunnels = 3
	// callsIgnoredFor is how long after the end of a path the member's calls through the VPN begin no new one. The member needs some
	// seconds to return to the LAN too, and until then the two would draw each other back into the VPN.
	callsIgnoredFor = 20 * time.Second
)

// TunnelPath is the way to a member through a VPN. The zero value is no path.
type TunnelPath struct {
	Remote netip.AddrPort `json:"remote"`
	Local  netip.Addr     `json:"local"` // this machine's address in the VPN
}

// openedPath is a path that this node has opened, because its user has chosen the VPN.
type openedPath struct {
	TunnelPath
	since time.Duration // by Clock.Awake
}

// Tunnels keeps the paths through VPNs. It implements transport.Tunnels, and is safe for concurrent use.
type Tunnels struct {
	gossip *Gossip

	mu     sync.Mutex
	chosen netip.Prefix // see Config.VPN
	own    []netip.Addr // this machine's addresses in VPNs, as gossip has last read them
	// opened is not saved, because this node can find these paths again. The paths that members have opened are in the address book.
	opened map[task.NodeID]openedPath
	direct map[task.NodeID]bool          // whether each member has answered the last dial to its announced addresses
	ended  map[task.NodeID]time.Duration // when the path to each member has last ended
}

func newTunnels(g *Gossip) *Tunnels {
	return &Tunnels{gossip: g, chosen: g.VPN, opened: map[task.NodeID]openedPath{}, direct: map[task.NodeID]bool{}, ended: map[task.NodeID]time.Duration{}}
}

// tunnelAddrs returns the interface's addresses in a VPN, IPv4 first.
func (i Interface) tunnelAddrs() []netip.Prefix {
	addrs := slices.DeleteFunc(i.usableAddrs(), func(p netip.Prefix) bool { return i.kindOf(p) != kindTunnel || p.Addr().IsLinkLocalUnicast() })
	slices.SortStableFunc(addrs, func(a, b netip.Prefix) int { return trueFirst(a.Addr().Is4(), b.Addr().Is4()) })
	return addrs
}

// isIn reports whether the interface belongs to a chosen VPN. Its name may change at each connection, and its address within the network.
func (i Interface) isIn(vpn netip.Prefix) bool {
	return slices.ContainsFunc(i.tunnelAddrs(), func(p netip.Prefix) bool { return vpn.Contains(p.Addr()) })
}

// VPNToward returns this machine's address in the VPN through which it sends to an address, as a value for Config.VPN. The result is
// invalid if the route leaves by no VPN.
func (s Surroundings) VPNToward(to netip.AddrPort) netip.Prefix {
	from, _ := s.source(to)
	for _, i := range s.Interfaces {
		for _, p := range i.tunnelAddrs() {
			if p.Addr() == from {
				return p
			}
		}
	}
	return netip.Prefix{}
}

// Chosen returns the VPN that this machine's user has chosen. It is invalid if there is none.
func (t *Tunnels) Chosen() netip.Prefix {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.chosen
}

// Choose replaces Config.VPN.
func (t *Tunnels) Choose(vpn netip.Prefix) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.chosen = vpn
}

// Exist reports whether this machine has an address in any VPN.
func (t *Tunnels) Exist() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.own) > 0
}

// read notes this machine's addresses in VPNs. It returns those to announce: one for each VPN that has none among addrs.
func (t *Tunnels) read(table []Interface, addrs []netip.AddrPort) (announced []netip.AddrPort) {
	listen := t.gossip.Listen
	var own []netip.Addr
	for _, i := range table {
		inVPN := task.Map(i.tunnelAddrs(), netip.Prefix.Addr)
		own = append(own, inVPN...)
		isHeard := len(inVPN) > 0 && (inVPN[0].Is4() || listen.Addr().Is6())
		isAnnounced := slices.ContainsFunc(addrs, func(a netip.AddrPort) bool { return i.Has(a.Addr()) })
		if isHeard && !isAnnounced {
			announced = append(announced, netip.AddrPortFrom(inVPN[0], listen.Port()))
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.own = own
	return announced[:min(len(announced), maxTunnels)]
}

// Path returns the path to a member, whether or not its VPN is connected now.
func (t *Tunnels) Path(id task.NodeID) (_ TunnelPath, exists bool) {
	t.mu.Lock()
	opened, isOpened := t.opened[id]
	t.mu.Unlock()
	if isOpened {
		return opened.TunnelPath, true
	}
	called := t.gossip.Book.calledBy(id)
	return called, called.Remote.IsValid()
}

// InUse implements transport.Tunnels. While the VPN is disconnected it returns "", because the packets would go to some router.
func (t *Tunnels) InUse(id task.NodeID) string {
	path, exists := t.Path(id)
	if !exists {
		return ""
	}
	if from, _ := t.gossip.Toward(path.Remote); from != path.Local {
		return ""
	}
	return path.Remote.String()
}

// NoteDirect implements transport.Tunnels.
func (t *Tunnels) NoteDirect(id task.NodeID, hasAnswered bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.direct[id] = hasAnswered
}

// AnswersDirectly reports whether a member has answered the last dial to its announced addresses.
func (t *Tunnels) AnswersDirectly(id task.NodeID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.direct[id]
}

// Fallbacks implements transport.Tunnels. It returns the member's VPN addresses whose route leaves by the chosen VPN.
func (t *Tunnels) Fallbacks(id task.NodeID) (addrs []string) {
	if !t.mayOpen(id) {
		return nil
	}
	g, chosen := t.gossip, t.Chosen()
	inVPN := slices.DeleteFunc(slices.Clone(g.interfaces()), func(i Interface) bool { return !i.isIn(chosen) })
	around := Surroundings{Interfaces: inVPN, Toward: g.Toward}
	peer, _ := g.Book.Peer(id)
	for _, addr := range peer.Tunnels {
		if vpn := around.VPNToward(addr); vpn.IsValid() && vpn.Addr() != addr.Addr() {
			addrs = append(addrs, addr.String())
		}
	}
	return addrs
}

// mayOpen reports whether this machine has chosen a VPN and seems to have left the LAN of a member. A machine that still reaches others
// directly has not left, and must not follow a laptop whose user has chosen no VPN. But two laptops may have left together.
func (t *Tunnels) mayOpen(id task.NodeID) bool {
	if !t.Chosen().IsValid() {
		return false
	}
	g := t.gossip
	hasCompany := false
	for _, other := range g.Contacts() {
		isNear := other != id && t.AnswersDirectly(other) && g.Alive(other) && g.Sleepers.MayReach(other)
		if peer, _ := g.Book.Peer(other); isNear && !peer.VPN {
			return false
		}
		hasCompany = hasCompany || isNear
	}
	return !hasCompany || !t.sharesNetwork(id)
}

// sharesNetwork reports whether a member has announced an address in a network of this machine.
func (t *Tunnels) sharesNetwork(id task.NodeID) bool {
	table := t.gossip.interfaces()
	return slices.ContainsFunc(t.gossip.Book.Lookup(id), func(text string) bool {
		addr, err := netip.ParseAddrPort(text)
		return err == nil && isLocalNetwork(table, addr.Addr())
	})
}

// Opened implements transport.Tunnels.
func (t *Tunnels) Opened(id task.NodeID, addr string) {
	g := t.gossip
	remote := netip.MustParseAddrPort(addr) // it comes from Fallbacks
	local, _ := g.Toward(remote)
	path := TunnelPath{Remote: remote, Local: local}
	t.mu.Lock()
	isNew := t.opened[id].TunnelPath != path
	if isNew {
		t.opened[id] = openedPath{path, g.Clock.Awake()}
		clear(t.direct) // the members that sleep were last dialled from the LAN that this machine has left
	}
	t.mu.Unlock()
	if isNew {
		g.Log.Info("a member is reached through the VPN", "node", id, "address", addr)
		g.Wake()
	}
}

// Called takes note of a connection that a member has opened. If it has come through a VPN, that is the path to the member from now on.
// Called reports whether the path is new.
func (t *Tunnels) Called(id task.NodeID, remote, local netip.Addr) (isNew bool) {
	g := t.gossip
	t.mu.Lock()
	isInVPN := slices.Contains(t.own, local)
	_, isOpened := t.opened[id]
	endedAt, hasEnded := t.ended[id]
	t.mu.Unlock()
	hasJustEnded := hasEnded && g.Clock.Awake()-endedAt < callsIgnoredFor
	isAnnounced := slices.Contains(g.current(), netip.AddrPortFrom(local, g.Listen.Port())) // any member may dial such an address
	addrs := g.Book.Lookup(id)
	if !isInVPN || isOpened || hasJustEnded || isAnnounced || len(addrs) == 0 {
		return false
	}
	usual, err := netip.ParseAddrPort(addrs[0])
	if err != nil {
		return false
	}
	path := TunnelPath{Remote: netip.AddrPortFrom(remote, usual.Port()), Local: local}
	isNew = g.Book.setCalledBy(id, path)
	if isNew {
		g.Log.Info("a member has called through a VPN", "node", id, "address", path.Remote)
		g.Wake()
	}
	return isNew
}

// IsOutdated reports whether this node has opened the path to a member, and would not do so now.
func (t *Tunnels) IsOutdated(id task.NodeID) bool {
	t.mu.Lock()
	_, isOpened := t.opened[id]
	t.mu.Unlock()
	return isOpened && !t.mayOpen(id)
}

// End forgets the path to a member.
func (t *Tunnels) End(id task.NodeID) {
	t.mu.Lock()
	delete(t.opened, id)
	t.ended[id] = t.gossip.Clock.Awake()
	t.mu.Unlock()
	t.gossip.Book.setCalledBy(id, TunnelPath{})
}

// AwayFor returns the age of the oldest path that this node has opened. isAway is false if there is none.
func (t *Tunnels) AwayFor() (age time.Duration, isAway bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, path := range t.opened {
		age = max(age, t.gossip.Clock.Awake()-path.since)
	}
	return age, len(t.opened) > 0
}

// forget drops what is known about a node that was removed from the cluster.
func (t *Tunnels) forget(id task.NodeID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.opened, id)
	delete(t.direct, id)
	delete(t.ended, id)
}
