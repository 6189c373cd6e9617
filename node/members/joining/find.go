package joining

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/node/machine/local"
	"lanjobs/task/text/names"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
)

// FindClusters looks for clusters on the local network; see discovery.Search.
func FindClusters(ctx context.Context, cfg local.Config) ([]discovery.Found, error) {
	ports := []uint16{transport.DefaultPort}
	if addr, err := cfg.ListenAddr(local.Settings{}); err == nil && addr.Port() != transport.DefaultPort {
		ports = append(ports, addr.Port()) // if this machine uses a custom port, the others may too
	}
	return discovery.Search(ctx, discovery.SearchConfig{Interfaces: discovery.SystemInterfaces, Ports: ports, Clock: cfg.Clock})
}

// lookupTimeout is how long to wait for the system's resolver before searching the local network. Without mDNS, a name like mini-1.local
// takes many seconds to fail.
const lookupTimeout = 500 * time.Millisecond

// FindPeer returns the address of a named node on the local network. It returns the name unchanged if the system can resolve it, or if the
// search fails.
func FindPeer(ctx context.Context, cfg local.Config, peer string) string {
	label, port, ok := nodeLabel(peer)
	if !ok {
		return peer
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	resolved := make(chan bool, 1)
	go func() {
		_, err := net.DefaultResolver.LookupHost(ctx, transport.Host(peer))
		resolved <- err == nil
	}()
	select {
	case known := <-resolved:
		if known {
			return peer
		}
	case <-cfg.Clock.After(lookupTimeout):
	case <-ctx.Done():
		return peer
	}
	found, err := FindClusters(ctx, cfg)
	if err != nil {
		return peer
	}
	return memberAt(found, label, port, peer)
}

// memberAt returns the address of the discovered member whose name is label. Unless exactly one matches, it returns the user's input.
func memberAt(found []discovery.Found, label, port, typed string) string {
	found = slices.DeleteFunc(slices.Clone(found), func(f discovery.Found) bool { return f.Node != label })
	if len(found) != 1 {
		return typed
	}
	at := found[0].Addr
	if port == "" || port == strconv.Itoa(transport.DefaultPort) {
		return at // no port was typed, so use the member's own
	}
	return net.JoinHostPort(transport.Host(at), port)
}

// nodeLabel extracts the node name from NAME or NAME.local, with an optional :PORT. It returns false for IP addresses and other domain
// names.
func nodeLabel(peer string) (label, port string, ok bool) {
	host := peer
	if h, p, err := net.SplitHostPort(peer); err == nil {
		host, port = h, p
	}
	if _, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		return "", "", false
	}
	label = strings.TrimSuffix(strings.ToLower(strings.TrimSuffix(host, ".")), ".local")
	if label == "" || label != names.Clean(label) {
		return "", "", false
	}
	return label, port, true
}
