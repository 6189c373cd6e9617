package network

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/task/text/paste"
	"lanjobs/transport/discovery"
)

// This file has the user's choice of a VPN, and the way back to the LAN. Package discovery decides when a VPN is used.

const (
	// tryLANEvery is how often a member that is reached through a VPN is dialled at its announced addresses.
	tryLANEvery = 4 * time.Second
	// confirmLANAfter is the pause before a second dial. At the edge of the Wi-Fi, one answer is no reason to cut the transfers in the VPN.
	confirmLANAfter = time.Second
	// travelsAfter is how long a machine must have worked through a VPN before the lead or a vote moves because of that.
	travelsAfter = 30 * time.Second
)

// ErrVPNNotSaved means that Connect has found a member, and has changed nothing.
var ErrVPNNotSaved = errors.New("the choice of a VPN cannot be saved")

// VPNToward returns this machine's address in the VPN through which it sends to an address. It is invalid if the route leaves by no VPN.
func (s System) VPNToward(to netip.AddrPort) netip.Prefix {
	table, _ := s.Interfaces() // without the table, no interface counts as a VPN
	return discovery.Surroundings{Interfaces: table, Toward: s.Toward}.VPNToward(to)
}

// Connect looks for a member at an address that a user has typed. If a member answers through a VPN, this machine may use that VPN from
// now on. If a member answers outside any VPN, this machine uses none any more. It changes nothing if this node answers itself.
func (n *Network) Connect(ctx context.Context, addr string) (*apitype.ConnectView, error) {
	id, at, err := n.Gossip.Try(ctx, addr)
	if err != nil {
		return nil, err
	}
	view := &apitype.ConnectView{Node: id, Address: addr}
	if id == n.cfg.Self.NodeID {
		return view, nil
	}
	before, now := n.Gossip.Tunnels.Chosen(), n.cfg.System.VPNToward(at)
	switch {
	case now.IsValid():
		view.VPN = apitype.VPNAllowed
	case before.IsValid():
		view.VPN = apitype.VPNWithdrawn
	}
	if now == before {
		return view, nil
	}
	if err := n.cfg.Store.SetVPN(now); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrVPNNotSaved, err)
	}
	n.Gossip.Tunnels.Choose(now)
	n.callAll()
	return view, nil
}

// called takes note of a member's connection. If the member has just begun to call through a VPN, the older connections to it are dead.
func (n *Network) called(id task.NodeID, remote, local netip.Addr) {
	if n.Gossip.Tunnels.Called(id, remote, local) {
		n.reconnect(id)
	}
}

// returnToLAN ends the paths through VPNs that are no longer needed, until ctx ends.
func (n *Network) returnToLAN(ctx context.Context) error {
	tunnels := n.Gossip.Tunnels
	for async.Tick(ctx, n.cfg.Clock, tryLANEvery) {
		var tries sync.WaitGroup
		for _, id := range n.Others() {
			if _, exists := tunnels.Path(id); !exists {
				continue
			}
			tries.Go(func() {
				if n.answersInLAN(ctx, id) || tunnels.IsOutdated(id) {
					n.cfg.Log.Info("a member is no longer reached through a VPN", "node", id)
					tunnels.End(id)
					n.Dialer.CloseTunnelled(id)
				}
			})
		}
		tries.Wait()
	}
	return nil
}

// answersInLAN reports whether a member that seems to run answers twice at its announced addresses.
func (n *Network) answersInLAN(ctx context.Context, id task.NodeID) bool {
	seemsToRun := n.Gossip.Alive(id) || n.Gossip.Tunnels.AnswersDirectly(id)
	if !seemsToRun || !n.Sleepers.MayReach(id) {
		return false
	}
	addrs := slices.DeleteFunc(n.Book.Lookup(id), n.Gossip.IsSleepersAddr) // a foreign LAN may have the same addresses as this one
	answers := func() bool { return n.Dialer.AnswersAt(ctx, id, addrs) }
	return answers() && async.Sleep(ctx, n.cfg.Clock, confirmLANAfter) && answers()
}

// Travels reports whether this machine has left its LAN, and has worked through a VPN for a while.
func (n *Network) Travels() bool {
	if !n.Joined() {
		return false
	}
	age, _ := n.Gossip.Tunnels.AwayFor()
	return age >= travelsAfter
}

// ThroughVPN reports whether this node reaches a member through a VPN, because one of the two has left the LAN.
func (n *Network) ThroughVPN(id task.NodeID) bool {
	return n.Joined() && n.Gossip.Tunnels.InUse(id) != ""
}

// HasLeft reports whether a member has left the LAN, while this machine has stayed there.
func (n *Network) HasLeft(id task.NodeID) bool {
	if !n.ThroughVPN(id) {
		return false
	}
	_, isAway := n.Gossip.Tunnels.AwayFor()
	return !isAway
}

// VPN returns apitype.NodeView.VPN for a member, which may be this node.
func (n *Network) VPN(id task.NodeID) apitype.VPNUse {
	if !n.Joined() {
		return ""
	}
	peer, _ := n.Book.Peer(id)
	isAllowed, isInUse := peer.VPN, n.HasLeft(id)
	if id == n.cfg.Self.NodeID {
		isAllowed = n.Gossip.Tunnels.Chosen().IsValid()
		_, isInUse = n.Gossip.Tunnels.AwayFor()
	}
	switch {
	case isAllowed && isInUse:
		return apitype.VPNInUse
	case isAllowed:
		return apitype.VPNAllowed
	}
	return ""
}

// DialledInVPNs returns the addresses at which members dial this node through a VPN at present.
func (n *Network) DialledInVPNs() (addrs []netip.AddrPort) {
	for _, id := range n.Others() {
		if path, exists := n.Gossip.Tunnels.Path(id); exists {
			addrs = append(addrs, netip.AddrPortFrom(path.Local, n.Port()))
		}
	}
	return addrs
}

// VPNAdvice returns advice for a machine that has a VPN and reaches none of the members that should be awake. Otherwise it returns "".
func (n *Network) VPNAdvice() string {
	// Gossip suspects nobody while this machine's firewall refuses to send its datagrams, so the last dial must have worked too.
	isReached := func(id task.NodeID) bool { return n.Gossip.Tunnels.AnswersDirectly(id) || n.ThroughVPN(id) }
	isAlone := n.Joined() && !slices.ContainsFunc(n.Answering(), isReached)
	isAnyAwake := slices.ContainsFunc(n.Others(), func(id task.NodeID) bool { return !n.Sleepers.Asleep(id) })
	if !isAlone || !isAnyAwake {
		return ""
	}
	const blocked = "If the other machines are on, a VPN or firewall on this machine may block the local network"
	switch {
	case n.Gossip.Tunnels.Chosen().IsValid(): // also while that VPN is disconnected, and has no address
		return blocked + ". If this machine is away from them, check that its VPN connects them"
	case n.Gossip.Tunnels.Exist():
		return blocked + ". To work through a VPN that they have too, name a member's address in it: " + paste.Command("lanjobs join VPN-ADDRESS")
	}
	return ""
}
