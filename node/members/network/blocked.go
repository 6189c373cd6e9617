package network

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"sync"
	"syscall"

	"lanjobs/task/system/macos"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
)

// dials remembers how the latest connection to each address has fared, to notice that macOS keeps this node from the local network.
type dials struct {
	mu   sync.Mutex
	last map[string]dialResult
}

type dialResult uint8

const (
	dialUnanswered dialResult = iota
	dialAnswered              // the machine has accepted or refused the connection, so packets leave this one
	dialNoRoute
)

// maxDials limits the addresses that are remembered between two checks. Further ones are ignored.
const maxDials = 4096

// watch returns a dial function that records the results of another.
func (d *dials) watch(dial transport.NetDial) transport.NetDial {
	d.last = map[string]dialResult{}
	return func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := dial(ctx, addr)
		result := dialUnanswered
		switch {
		case errors.Is(err, context.Canceled): // another address was faster
			return conn, err
		case err == nil, errors.Is(err, syscall.ECONNREFUSED):
			result = dialAnswered
		case errors.Is(err, syscall.EHOSTUNREACH):
			result = dialNoRoute
		}
		d.mu.Lock()
		defer d.mu.Unlock()
		if _, known := d.last[addr]; known || len(d.last) < maxDials {
			d.last[addr] = result
		}
		return conn, err
	}
}

// blocked reports whether none of the members' addresses answers, and one in a network of this machine has given "no route to host". One
// such error alone proves nothing, because a machine that is off causes it too. blocked forgets all other addresses.
func (d *dials) blocked(addrs []string, interfaces func() ([]discovery.Interface, error)) bool {
	var noRoute []string
	answered := false
	d.mu.Lock()
	maps.DeleteFunc(d.last, func(addr string, _ dialResult) bool { return !slices.Contains(addrs, addr) })
	for addr, result := range d.last {
		answered = answered || result == dialAnswered
		if result == dialNoRoute {
			noRoute = append(noRoute, addr)
		}
	}
	d.mu.Unlock()
	if answered || len(noRoute) == 0 {
		return false
	}
	table, _ := interfaces() // without the table, no address counts as local
	return slices.ContainsFunc(noRoute, func(addr string) bool {
		at, _ := netip.ParseAddrPort(addr)
		return slices.ContainsFunc(table, func(i discovery.Interface) bool {
			return i.Up && slices.ContainsFunc(i.Addrs, func(p netip.Prefix) bool { return p.Contains(at.Addr().WithZone("")) })
		})
	})
}

// Blocked reports whether this is a Mac that seems to keep the node from the local network.
func (n *Network) Blocked() bool {
	if runtime.GOOS != "darwin" || !n.Joined() {
		return false
	}
	var addrs []string
	for _, id := range n.Others() {
		addrs = append(addrs, n.Book.Lookup(id)...)
	}
	return n.dials.blocked(addrs, n.cfg.System.Interfaces)
}

// BlockedNotice is what lanjobs status says while Blocked is true.
var BlockedNotice = `This Mac reaches no other machine ("no route to host"). If they are on, macOS is blocking lanjobs. ` + macos.LocalNetworkFix
