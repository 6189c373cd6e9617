package transport

import (
	"crypto/tls"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// The protocols on the one port, chosen by ALPN. A browser never reaches a call between nodes.
const (
	ALPNRaft   = "lanjobs-raft/1"
	ALPNGossip = "lanjobs-gossip/1"
	ALPNRPC    = "lanjobs-rpc/1"   // HTTP/2 between nodes, see Client and ServeCalls
	ALPNFiles  = "lanjobs-files/1" // HTTP/1.1 between nodes, with the contents of files
	alpnHTTP2  = "h2"              // API, join
	alpnHTTP1  = "http/1.1"
)

// Trust decides whose connections this node accepts. It verifies that a certificate was signed by the cluster's authority and names a
// node or client of this cluster. Every handshake asks whether the node was removed, and Trust knows all open connections of a node, so
// that a removal works at once.
type Trust struct {
	removed func(task.NodeID) bool
	clock   task.Clock
	now     atomic.Pointer[identity.Credentials] // read at each handshake, so that they can be replaced while connections are open

	mu   sync.Mutex
	open map[*link]struct{} // the connections of nodes and clients
}

// NewTrust makes the trust of a member. removed is asked at every handshake and must return soon; nil = nobody was removed.
func NewTrust(i *identity.Identity, clock task.Clock, removed func(task.NodeID) bool) (*Trust, error) {
	if removed == nil {
		removed = func(task.NodeID) bool { return false }
	}
	t := &Trust{removed: removed, clock: clock, open: map[*link]struct{}{}}
	return t, t.Use(i)
}

// Use replaces the certificate and the authorities for future handshakes. Open connections stay.
func (t *Trust) Use(i *identity.Identity) error {
	c, err := i.Credentials()
	if err != nil {
		return err
	}
	t.now.Store(c)
	return nil
}

// Self returns this node's id.
func (t *Trust) Self() task.NodeID { return t.now.Load().Self }

// CloseNode closes all connections from and to a node at once. To remove a node, first make the removed callback return true for it, and
// then call CloseNode. In this order no connection is missed.
func (t *Trust) CloseNode(id task.NodeID) {
	t.closeIf(func(l *link) bool { return l.peer == id })
}

// CloseClients closes all connections of removed clients. The removal must already be in the ledger, so that requests on new connections
// are refused.
func (t *Trust) CloseClients(gone func(id string) bool) {
	t.closeIf(func(l *link) bool { return l.client.ID != "" && gone(l.client.ID) })
}

func (t *Trust) closeIf(match func(*link) bool) {
	t.mu.Lock()
	open := slices.Collect(maps.Keys(t.open))
	t.mu.Unlock()
	for _, l := range open {
		if match(l) { // its peer does not change once it is listed
			_ = l.Close()
		}
	}
}

// admit tracks a node's connection and then checks whether the node was removed. CloseNode relies on this order.
func (t *Trust) admit(l *link, id task.NodeID) error {
	if err := t.enter(l, id, identity.ClientProof{}); err != nil {
		return err
	}
	if t.removed(id) {
		return ErrRemoved
	}
	return nil
}

// enter lists a connection that belongs to a node or a client.
func (t *Trust) enter(l *link, node task.NodeID, client identity.ClientProof) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if l.closed {
		return ErrNotRunning
	}
	l.peer, l.client = node, client
	t.open[l] = struct{}{}
	return nil
}

// baseConfig is what both sides have in common. Sessions are never resumed, so each handshake proves who is there and asks whether the node was
// removed.
func (t *Trust) baseConfig(c *identity.Credentials) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{c.Pair}, SessionTicketsDisabled: true, Time: t.clock.Wall,
	}
}

// serverConfig selects the TLS settings by the ALPN protocol. Nodes must come with a certificate; it is verified after the handshake, so
// that the answer can say why it is refused (see WriteVerdict). HTTP may come without.
func (t *Trust) serverConfig() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			now := t.now.Load()
			c := t.baseConfig(now)
			for _, alpn := range []string{ALPNRaft, ALPNGossip, ALPNRPC, ALPNFiles} {
				if slices.Contains(hello.SupportedProtos, alpn) {
					c.NextProtos, c.ClientAuth = []string{alpn}, tls.RequireAnyClientCert
					return c, nil
				}
			}
			// The list of authorities keeps a browser from offering its owner's other certificates.
			c.NextProtos, c.ClientAuth, c.ClientCAs = []string{alpnHTTP2, alpnHTTP1}, tls.RequestClientCert, now.Roots
			return c, nil
		},
	}
}

// clientConfig accepts the node want, or any node of the cluster for "". found is set to who answered.
func (t *Trust) clientConfig(alpn string, want task.NodeID, found *task.NodeID) *tls.Config {
	now := t.now.Load()
	c := t.baseConfig(now)
	c.NextProtos = []string{alpn}
	// The name of the host is not verified; VerifyConnection verifies everything else. See Trust.
	c.InsecureSkipVerify = true
	c.VerifyConnection = func(s tls.ConnectionState) error {
		id, err := now.Node(s.PeerCertificates)
		if err != nil {
			return err
		}
		*found = id
		switch {
		case want != "" && id != want:
			return fmt.Errorf("%w: %s, not %s", ErrWrongNode, id, want)
		case s.NegotiatedProtocol != alpn:
			return fmt.Errorf("%w: %q instead of %q", ErrWrongVersion, s.NegotiatedProtocol, alpn)
		}
		return nil
	}
	return c
}
