package transport

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"

	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport/identity"
)

// clusterTransport sends a client's HTTP requests to any member of the cluster. It keeps using one member until that member is unreachable or
// knows no leader, and then switches to the next.
type clusterTransport struct {
	access *identity.Access
	creds  *identity.Credentials
	net    NetDial
	clock  task.Clock
	web    *http.Transport

	mu    sync.Mutex
	addrs []string // the members' addresses, in the order in which they are tried
	at    string   // the address of the most recent connection
}

// ClusterTransport returns a RoundTripper for a client that has logged in. If no member is reachable, requests fail with a *task.Problem.
func ClusterTransport(a *identity.Access, net NetDial, clock task.Clock) (http.RoundTripper, error) {
	creds, err := a.Credentials()
	if err != nil {
		return nil, fmt.Errorf("login to %q: %w", a.ClusterName, err)
	}
	d := &clusterTransport{access: a, creds: creds, net: net, clock: clock, addrs: a.Addrs()}
	d.web = &http.Transport{DialContext: d.dial, DisableCompression: true}
	return d, nil
}

// RoundTrip implements http.RoundTripper.
func (d *clusterTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := d.web.RoundTrip(r) // the URL scheme is http, because the dial function already adds TLS
	if err != nil || resp.StatusCode == http.StatusServiceUnavailable {
		d.tryNext()
	}
	return resp, err
}

// CloseIdleConnections closes the unused HTTP connections to cluster members.
func (d *clusterTransport) CloseIdleConnections() { d.web.CloseIdleConnections() }

// tryNext makes the next request go to another member first.
func (d *clusterTransport) tryNext() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := slices.Index(d.addrs, d.at); i >= 0 {
		d.addrs = append(slices.Delete(d.addrs, i, i+1), d.at)
	}
	d.at = ""
	d.web.CloseIdleConnections()
}

// dial tries the members' addresses with staggered starts and returns the first connection that opens.
func (d *clusterTransport) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	d.mu.Lock()
	addrs := slices.Clone(d.addrs)
	d.mu.Unlock()
	conn, addr, err := DialFirst(ctx, d.clock, addrs, d.dialOne)
	if failed, ok := errors.AsType[*DialError](err); ok {
		return nil, d.unreachableError(failed.Tried)
	} else if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.at = addr
	if i := slices.Index(d.addrs, addr); i > 0 {
		d.addrs = slices.Insert(slices.Delete(d.addrs, i, i+1), 0, addr)
	}
	return conn, nil
}

// dialOne connects to one address and verifies that the server is a member of this cluster.
func (d *clusterTransport) dialOne(ctx context.Context, addr string) (net.Conn, error) {
	ctx, cancel := WithTimeout(ctx, d.clock, DialTimeout)
	defer cancel()
	return DialHTTP(ctx, d.clock, d.net, addr, func(chain []*x509.Certificate) error {
		_, err := d.creds.Node(chain)
		return err
	}, d.creds.Pair)
}

// unreachableError returns the error for an unreachable cluster, with the reason for each address.
func (d *clusterTransport) unreachableError(tried []AddrError) error {
	var parts []string
	foreign := len(tried) > 0
	hint := "Check that this machine is on the cluster's network. If all members have new addresses, log in again: " + paste.Command("lanjobs login MACHINE")
	for _, t := range tried {
		foreign = foreign && (errors.Is(t.Err, identity.ErrWrongCluster) || errors.Is(t.Err, identity.ErrWrongIdentity))
		parts = append(parts, t.Addr+" ("+ShortReason(t.Err)+")")
	}
	if foreign {
		return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("no machine of cluster %q answers: %s.", d.access.ClusterName, strings.Join(parts, ", ")),
			fmt.Sprintf("If that cluster was created again: %s, then log in again.", paste.Command("lanjobs logout --cluster %s", d.access.ClusterName)))
	}
	return task.NewProblem(task.ErrNoLeader, fmt.Sprintf("cannot reach %q: %s.", d.access.ClusterName, strings.Join(parts, ", ")),
		strings.TrimSpace(systemHint(runtime.GOOS, tried)+" "+hint))
}
