package discovery

import (
	"cmp"
	"context"
	"crypto/rand"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// searchTime is how long Search listens.
const searchTime = 1500 * time.Millisecond

// searchPauses are the waits before each query. The query is repeated because packets get lost, especially on Wi-Fi.
func searchPauses() []time.Duration {
	return []time.Duration{0, 300 * time.Millisecond, 500 * time.Millisecond}
}

// maxFound limits the number of results of a search.
const maxFound = 256

// SearchConfig configures Search.
type SearchConfig struct {
	Interfaces func() ([]Interface, error) // SystemInterfaces
	Ports      []uint16                    // where members may listen
	// Listen opens the socket to ask from; nil = the system's.
	Listen func(context.Context) (net.PacketConn, error)
	Clock  task.Clock
}

// Found is a member that answered. What it says of itself is not proven.
type Found struct {
	Announcement
	Addr string // ip:port
}

// Search asks on the local networks which clusters there are. The answers are sorted by cluster and node, one of each node. It takes a
// second and a half, and finds only members that listen on all addresses of their machine.
func Search(ctx context.Context, cfg SearchConfig) ([]Found, error) {
	table, err := cfg.Interfaces()
	if err != nil {
		return nil, err
	}
	if cfg.Listen == nil {
		cfg.Listen = func(ctx context.Context) (net.PacketConn, error) {
			return (&net.ListenConfig{Control: allowBroadcast}).ListenPacket(ctx, "udp", ":0")
		}
	}
	whole := ctx
	ctx, cancel := transport.WithTimeout(whole, cfg.Clock, searchTime)
	defer cancel()
	conn, err := cfg.Listen(ctx)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	var n nonce
	_, _ = rand.Read(n[:]) // never fails
	asked := make(chan struct{})
	go func() {
		defer close(asked)
		ask(ctx, cfg.Clock, conn, newQuestion(n), questionTargets(table, netip.IPv6Unspecified(), cfg.Ports))
	}()
	found := readFound(conn, n)
	cancel()
	<-asked
	if whole.Err() != nil {
		return nil, context.Cause(whole)
	}
	return found, nil
}

// ask broadcasts the search query several times.
func ask(ctx context.Context, clock task.Clock, conn net.PacketConn, question []byte, targets []target) {
	for _, pause := range searchPauses() {
		timer := clock.NewTimer(pause)
		select {
		case <-timer.C():
		case <-ctx.Done():
			timer.Stop()
			return
		}
		for _, t := range targets {
			_, _ = conn.WriteTo(question, net.UDPAddrFromAddrPort(t.To)) // ignore networks that are down
		}
	}
}

// readFound takes answers until the socket is closed.
func readFound(conn net.PacketConn, n nonce) []Found {
	found := map[string]Found{} // by authority and node
	for buf := make([]byte, 2048); ; {
		size, from, err := conn.ReadFrom(buf)
		if err != nil {
			break
		}
		a, err := readAnswer(buf[:size], n)
		at, err2 := netip.ParseAddrPort(from.String())
		if err != nil || err2 != nil {
			continue
		}
		f := Found{a, netip.AddrPortFrom(at.Addr().Unmap(), a.Port).String()}
		key := f.CA + "\x00" + f.Node
		old, known := found[key]
		// Prefer an IPv4 address, which is easier to type and to use on another machine.
		if !known && len(found) < maxFound || known && strings.Contains(old.Addr, "[") {
			found[key] = f
		}
	}
	return slices.SortedFunc(maps.Values(found), func(a, b Found) int {
		return cmp.Or(cmp.Compare(a.Cluster, b.Cluster), cmp.Compare(a.CA, b.CA), cmp.Compare(a.Node, b.Node))
	})
}
