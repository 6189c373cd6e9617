package joining

import (
	"context"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"lanjobs/node/local"
	"lanjobs/task/names"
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

// lookupLead is how long the system may take to resolve a name before the local network is asked as well: without mDNS a name
// like mini-1.local takes many seconds to fail.
const lookupLead = 500 * time.Millisecond

// FindPeer resolves a node name by searching the local network, if the system's resolver does not know it. Otherwise it returns the input
// unchanged.
func FindPeer(ctx context.Context, cfg local.Config, peer string) string {
	label, port, ok := nodeLabel(peer)
	if !ok {
		return peer
	}
	host := peer
	if port != "" {
		host, _, _ = net.SplitHostPort(peer)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	resolved := make(chan bool, 1)
	go func() {
		_, err := net.DefaultResolver.LookupHost(ctx, host)
		resolved <- err == nil
	}()
	timer := cfg.Clock.NewTimer(lookupLead)
	defer timer.Stop()
	select {
	case known := <-resolved:
		if known {
			return peer
		}
	case <-timer.C():
	case <-ctx.Done():
		return peer
	}
	found, err := FindClusters(ctx, cfg)
	if err != nil {
		return peer
	}
	return memberAt(found, label, port, peer)
}

// memberAt returns the address of the member with a name. If there is none, or more than one, it returns what was typed.
func memberAt(found []discovery.Found, label, port, typed string) string {
	at := ""
	for _, f := range found {
		if f.Node != label {
			continue
		}
		if at != "" {
			return typed
		}
		at = f.Addr
	}
	if at == "" {
		return typed
	}
	if port == "" || port == strconv.Itoa(transport.DefaultPort) {
		return at // no port was typed, so use the member's own
	}
	host, _, err := net.SplitHostPort(at)
	if err != nil {
		return typed
	}
	return net.JoinHostPort(host, port)
}

// nodeLabel takes the node name out of NAME, NAME.local or either with :PORT; false for addresses and for names that only the
// system's resolver can know.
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
