package memnet

import (
	"net/netip"
	"time"
)

// This file has what makes a link work in one direction only: firewalls and routers. Both let open streams live.

// Firewall is the kind of a host's firewall. Each kind lets everything out.
type Firewall int

// The kinds of firewalls.
const (
	NoFirewall Firewall = iota
	// StrictFirewall lets in only the answers to what the host has sent to one address, as ufw and firewalld do.
	StrictFirewall
	// WindowsFirewall also lets in the answers to a broadcast.
	WindowsFirewall
)

func (f Firewall) String() string {
	return [...]string{"no firewall", "a strict firewall", "a Windows firewall"}[f]
}

const (
	// flowMemory is how long after the last datagram between two addresses a firewall or a router lets in the next one.
	flowMemory = 30 * time.Second
	// broadcastMemory is how long Windows lets in the answers to a broadcast.
	broadcastMemory = 3 * time.Second
	// firstMappedPort is where the ports begin that a router with NAT gives to its hosts.
	firstMappedPort = 40000
)

// SetFirewall changes the host's firewall. It stays when the host gets another address.
func (h *Host) SetFirewall(kind Firewall) {
	h.net.note("%s has %s", h.id, kind)
	h.net.change(func() { h.firewall = kind })
}

// Firewall returns the kind of the host's firewall.
func (h *Host) Firewall() Firewall {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.firewall
}

// AddRouter puts a /24 behind a router, as a guest network is. The hosts inside can dial out, and only answers come in. No broadcast passes.
func (n *Network) AddRouter(inside netip.Prefix) { n.AddNAT(inside, netip.Addr{}) }

// AddNAT puts a /24 behind a router that translates addresses: all other hosts see the router's address in place of those inside.
func (n *Network) AddNAT(inside netip.Prefix, outside netip.Addr) {
	n.change(func() { n.routers[inside] = outside })
}

// DropBroadcasts makes the network lose all broadcasts, as many wireless ones do.
func (n *Network) DropBroadcasts() {
	n.note("the network passes no broadcasts")
	n.change(func() { n.dropsBroadcasts = true })
}

// Admits reports whether the firewalls and routers let another host dial this one. It ignores faults.
func (h *Host) Admits(from *Host) bool {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.admits(from)
}

// HearsBroadcastsOf reports whether the broadcasts of another host reach this one. It ignores faults.
func (h *Host) HearsBroadcastsOf(from *Host) bool {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.hearsBroadcastsOf(from)
}

// The callers of the following methods hold the network's mutex.

func (h *Host) admits(from *Host) bool {
	return h == from || h.firewall == NoFirewall && !h.hasRouterToward(from)
}

func (h *Host) hearsBroadcastsOf(from *Host) bool {
	passes := !h.net.dropsBroadcasts && !from.hasRouterToward(h)
	return h == from || passes && h.admits(from)
}

func (h *Host) subnet() netip.Prefix { return netip.PrefixFrom(h.ip, 24).Masked() }

// hasRouterToward reports whether this host is behind a router, and the other one is not behind the same.
func (h *Host) hasRouterToward(other *Host) bool {
	_, hasRouter := h.net.routers[h.subnet()]
	return hasRouter && h.subnet() != other.subnet()
}

// addrSeenBy returns the address that this host's packets have when they reach another host.
func (h *Host) addrSeenBy(other *Host) addr {
	outside := h.net.routers[h.subnet()]
	if !outside.IsValid() || !h.hasRouterToward(other) {
		return h.netAddr()
	}
	port := firstMappedPort + uint16(h.ip.As4()[3])
	return addr(netip.AddrPortFrom(outside, port).String())
}

// admitsDatagram reports whether a datagram that is addressed to this host alone gets in.
func (h *Host) admitsDatagram(from *Host) bool {
	if h.admits(from) {
		return true
	}
	source := string(from.addrSeenBy(h))
	isInFlow := time.Since(h.flows[source]) < flowMemory
	awaitsAnswers := h.firewall == WindowsFirewall && time.Since(h.broadcastAt) < broadcastMemory
	answersBroadcast := awaitsAnswers && h.subnet() == from.subnet()
	if !isInFlow && !answersBroadcast {
		return false
	}
	h.flows[source] = time.Now()
	return true
}
