package transport

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// clusterTransport sends the HTTP requests of a client to a member of the cluster. Every member answers for all of them, so it stays with one
// until that is gone or knows no leader, and then tries the next one.
type clusterTransport struct {
	access *identity.Access
	creds  *identity.Credentials
	net    NetDial
	clock  task.Clock
	web    *http.Transport

	mu    sync.Mutex
	addrs []string // best first
	at    string   // where the last connection went
}

// ClusterTransport returns a RoundTripper for a client that has logged in. An error of its RoundTrip is a *task.Problem, no_leader if no
// member could be reached, or that of a broken connection.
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
	resp, err := d.web.RoundTrip(r) // plain http for net/http, because dial already adds TLS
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

// dial connects to the first member that answers, each address a little after the one before.
func (d *clusterTransport) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	d.mu.Lock()
	addrs := slices.Clone(d.addrs)
	d.mu.Unlock()
	conn, addr, tried, err := race(ctx, d.clock, addrs, d.one)
	if err != nil {
		return nil, err
	}
	if conn == nil {
		return nil, d.unreached(tried)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.at = addr
	if i := slices.Index(d.addrs, addr); i > 0 {
		d.addrs = slices.Insert(slices.Delete(d.addrs, i, i+1), 0, addr)
	}
	return conn, nil
}

// one connects to one address and verifies that the server is a member of this cluster.
func (d *clusterTransport) one(ctx context.Context, addr string) (net.Conn, error) {
	ctx, cancel := WithTimeout(ctx, d.clock, DialTimeout)
	defer cancel()
	return DialHTTP(ctx, d.clock, d.net, addr, func(chain []*x509.Certificate) error {
		_, err := d.creds.Node(chain)
		return err
	}, d.creds.Pair)
}

// unreached says why each address failed.
func (d *clusterTransport) unreached(tried []AddrError) error {
	var parts []string
	foreign := len(tried) > 0
	for _, t := range tried {
		foreign = foreign && (errors.Is(t.Err, identity.ErrWrongCluster) || errors.Is(t.Err, identity.ErrWrongIdentity))
		parts = append(parts, t.Addr+" ("+ShortReason(t.Err)+")")
	}
	if foreign {
		return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("no machine of %q answers: %s.", d.access.ClusterName, strings.Join(parts, ", ")),
			fmt.Sprintf("If that cluster was made anew: lanjobs logout --cluster %s, then log in again.", d.access.ClusterName))
	}
	return task.NewProblem(task.ErrNoLeader, fmt.Sprintf("cannot reach %q: %s.", d.access.ClusterName, strings.Join(parts, ", ")),
		"Is this machine on the network of the cluster? After all its addresses have changed: lanjobs login MACHINE again")
}
