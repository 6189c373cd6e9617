package discovery_test

import (
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/transport/discovery"
	"lanjobs/transport/memnet"
)

var (
	ownInVPN    = netip.MustParsePrefix("100.64.0.3/32")
	ownInOffice = netip.MustParsePrefix("172.20.0.9/16") // in an employer's VPN
	ownInLAN    = netip.MustParsePrefix("192.168.50.7/24")
	nasInVPN    = netip.MustParseAddrPort("100.64.0.1:7420")
)

// traveller is a laptop with two VPNs, of which its user has chosen one. It knows one member, "nas".
type traveller struct {
	*discovery.Tunnels
	route netip.Prefix // its own address on the route to any other
}

func newTraveller(t *testing.T) *traveller {
	t.Helper()
	clock := memnet.NewClock()
	book, err := discovery.OpenBook(&memBook{}, clock, discard)
	if err != nil {
		t.Fatal(err)
	}
	book.Update("nas", discovery.Peer{Addrs: []string{"10.0.0.1:7420"}, Tunnels: []netip.AddrPort{nasInVPN}})
	adapters := []discovery.Interface{
		{Name: "wlan0", Up: true, Addrs: []netip.Prefix{ownInLAN}},
		{Name: "tailscale0", Up: true, Addrs: []netip.Prefix{ownInVPN}},
		{Name: "tun0", Up: true, Addrs: []netip.Prefix{ownInOffice}},
	}
	laptop := &traveller{route: ownInVPN}
	gossip, err := discovery.NewGossip(discovery.Config{
		Self: "laptop", Cluster: "home", Key: gossipKey, Book: book, VPN: ownInVPN, Clock: clock, Log: discard,
		Listen:     netip.MustParseAddrPort("0.0.0.0:7420"),
		Interfaces: func() ([]discovery.Interface, error) { return adapters, nil },
		Toward:     func(netip.AddrPort) (netip.Addr, bool) { return laptop.route.Addr(), true },
	})
	if err != nil {
		t.Fatal(err)
	}
	laptop.Tunnels = gossip.Tunnels
	laptop.ReadAdapters(adapters)
	return laptop
}

func TestVPNAddressIsUsedOnlyWhileItsRouteLeavesByTheChosenVPN(t *testing.T) {
	for route, want := range map[netip.Prefix]bool{ownInVPN: true, ownInOffice: false, ownInLAN: false} {
		laptop := newTraveller(t)
		laptop.Opened("nas", nasInVPN.String())
		laptop.route = route
		if got := laptop.Fallbacks("nas"); slices.Contains(got, nasInVPN.String()) != want {
			t.Errorf("with a route from %s, got the fallbacks %v, want any: %v", route, got, want)
		}
		if got := laptop.InUse("nas"); (got != "") != want {
			t.Errorf("with a route from %s, got %q in use, want an address: %v", route, got, want)
		}
	}
}

func TestOnlyAFreshCallThroughAVPNBeginsAPath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		laptop := newTraveller(t)
		if laptop.Called("nas", netip.MustParseAddr("192.168.50.1"), ownInLAN.Addr()) {
			t.Error("a call in the LAN has begun a path, want none")
		}
		laptop.End("nas")
		if laptop.Called("nas", nasInVPN.Addr(), ownInVPN.Addr()) {
			t.Error("a call just after the return to the LAN has begun a path, want none")
		}
		time.Sleep(time.Minute)
		laptop.Called("nas", nasInVPN.Addr(), ownInVPN.Addr())
		if got := laptop.InUse("nas"); got != nasInVPN.String() {
			t.Errorf("after a later call, got %q in use, want %s", got, nasInVPN)
		}
	})
}
