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
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// searchTime is how long a search for clusters waits for responses.
const searchTime = 1500 * time.Millisecond

// searchPauses are the waits before each query. The query is repeated because packets get lost, especially on Wi-Fi.
var searchPauses = []time.Duration{0, 300 * time.Millisecond, 500 * time.Millisecond}

// maxFound limits the number of results of a search.
const maxFound = 256

// SearchConfig configures Search.
type SearchConfig struct {
	Interfaces func() ([]Interface, error) // lists this machine's network interfaces
	Ports      []uint16                    // the UDP ports to which the query is sent
	// Listen opens the socket that sends the query. If it is nil, a real UDP socket is used.
	Listen func(context.Context) (net.PacketConn, error)
	Clock  task.Clock
}

// Found is a cluster member that responded to a search. Its data is not authenticated.
type Found struct {
	Announcement
	Addr string // the member's address as ip:port
}

// Search looks for clusters on the local networks and returns one result per node, sorted by cluster and node. It takes 1.5 seconds, and
// finds only members that listen on all addresses of their machine.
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
	_, _ = rand.Read(n[:]) // crypto/rand never returns an error
	var sending sync.WaitGroup
	sending.Go(func() {
		ask(ctx, cfg.Clock, conn, newQuery(n), queryTargets(table, netip.IPv6Unspecified(), cfg.Ports))
	})
	found := readFound(conn, n)
	cancel()
	sending.Wait()
	if whole.Err() != nil {
		return nil, context.Cause(whole)
	}
	return found, nil
}

// ask broadcasts the search query several times.
func ask(ctx context.Context, clock task.Clock, conn net.PacketConn, query []byte, targets []target) {
	for _, pause := range searchPauses {
		if !async.Sleep(ctx, clock, pause) {
			return
		}
		for _, t := range targets {
			_, _ = conn.WriteTo(query, net.UDPAddrFromAddrPort(t.To)) // ignore networks that are down
		}
	}
}

// readFound collects the responses to a search until the socket is closed.
func readFound(conn net.PacketConn, n nonce) []Found {
	found := map[string]Found{} // keyed by CA fingerprint and node name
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
		hasRoom := !known && len(found) < maxFound
		replacesIPv6 := known && strings.Contains(old.Addr, "[") // an IPv4 address is easier to type and to use on another machine
		if hasRoom || replacesIPv6 {
			found[key] = f
		}
	}
	return slices.SortedFunc(maps.Values(found), func(a, b Found) int {
		return cmp.Or(cmp.Compare(a.Cluster, b.Cluster), cmp.Compare(a.CA, b.CA), cmp.Compare(a.Node, b.Node))
	})
}
