package transport

import (
	"crypto/tls"
	"fmt"
	"slices"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// The ALPN names of the protocols that share the cluster port. Browsers cannot select the protocols between nodes.
const (
	ALPNRaft   = "lanjobs-raft/1"
	ALPNGossip = "lanjobs-gossip/1"
	ALPNRPC    = "lanjobs-rpc/1"   // calls between nodes, over HTTP/2
	ALPNFiles  = "lanjobs-files/1" // file transfers between nodes, over HTTP/1.1
	ALPNRelay  = "lanjobs-relay/1" // reaches nodes that accept no incoming connections
	alpnHTTP2  = "h2"              // the HTTP API, the dashboard and join requests
	alpnHTTP1  = "http/1.1"
)

// Trust decides which peers this node accepts. A peer's certificate must be signed by the cluster's authority, and must not belong to a
// removed node. Trust also tracks the open connections, so that a removal takes effect immediately.
type Trust struct {
	removed func(task.NodeID) bool
	clock   task.Clock
	own     *identity.Credentials

	// These sets hold the underlying TCP connections. Closing a TLS connection sends a message, which can block if the peer is
	// unreachable.
	nodes, clients ConnSet
}

// NewTrust returns the Trust for a member. The optional callback removed reports whether a node was removed from the cluster. It is called in
// every handshake and must not block.
func NewTrust(i *identity.Identity, clock task.Clock, removed func(task.NodeID) bool) (*Trust, error) {
	if removed == nil {
		removed = func(task.NodeID) bool { return false }
	}
	own, err := i.Credentials()
	if err != nil {
		return nil, err
	}
	return &Trust{removed: removed, clock: clock, own: own}, nil
}

// Self returns this node's id.
func (t *Trust) Self() task.NodeID { return t.own.Self }

// CloseNode closes all connections from and to a node at once. To remove a node, first make the removed callback return true for it, and
// then call CloseNode. In this order no connection is missed.
func (t *Trust) CloseNode(id task.NodeID) { t.nodes.CloseNode(id) }

// CloseNodes closes the connections from and to all other nodes.
func (t *Trust) CloseNodes() { t.nodes.CloseAll() }

// CloseClients closes all connections of removed clients. Call it after the removal has been applied to the cluster's state, so
// that a client that reconnects is refused.
func (t *Trust) CloseClients(gone func(id string) bool) { t.clients.closeIf(gone) }

// admit tracks a node's connection and then refuses it if the node was removed. In this order, a concurrent CloseNode cannot miss
// it.
func (t *Trust) admit(l *link, id task.NodeID) error {
	l.node = id
	t.nodes.add(l, string(id))
	if t.removed(id) {
		return ErrRemoved
	}
	return nil
}

// baseConfig returns the TLS settings that client and server share. Session resumption is off, so that every connection verifies the peer's
// certificate again.
func (t *Trust) baseConfig() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{t.own.Pair}, SessionTicketsDisabled: true, Time: t.clock.Wall,
	}
}

// serverConfig selects the TLS settings by ALPN protocol. Nodes must present a certificate, while HTTP callers may omit it. The certificate
// is verified after the handshake, so that a refused node can be told the reason.
func (t *Trust) serverConfig(names HostNames) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			c := t.baseConfig()
			for _, alpn := range []string{ALPNRaft, ALPNGossip, ALPNRPC, ALPNFiles, ALPNRelay} {
				if slices.Contains(hello.SupportedProtos, alpn) {
					c.NextProtos, c.ClientAuth = []string{alpn}, tls.RequireAnyClientCert
					return c, nil
				}
			}
			// Name the cluster's CA, so that a browser does not offer its user's unrelated client certificates.
			c.NextProtos = []string{alpnHTTP2, alpnHTTP1}
			c.ClientAuth = tls.RequestClientCert
			c.ClientCAs = t.own.Roots
			c.Certificates = []tls.Certificate{names.certificate(t.own.Pair, hello)}
			return c, nil
		},
	}
}

// clientConfig returns TLS settings that accept only the node with the id want, or any node of the cluster if want is empty. The handshake
// stores the peer's id in found.
func (t *Trust) clientConfig(alpn string, want task.NodeID, found *task.NodeID) *tls.Config {
	c := t.baseConfig()
	c.NextProtos = []string{alpn}
	// Nodes have no fixed host names, so replace the standard verification with a check of the cluster and the node id.
	c.InsecureSkipVerify = true
	c.VerifyConnection = func(s tls.ConnectionState) error {
		id, err := t.own.Node(s.PeerCertificates)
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
