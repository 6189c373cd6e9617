package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport/identity"
)

// DefaultPort is the default TCP and UDP port of a node.
const DefaultPort = 7420

// DefaultListen returns the default listen address, which covers all IPv4 and IPv6 addresses of this machine.
func DefaultListen() string { return netip.AddrPortFrom(netip.IPv6Unspecified(), DefaultPort).String() }

// MuxLimits limits the number of connections for each kind of peer. A connection above a limit closes the oldest one of its kind.
type MuxLimits struct {
	Handshakes, HandshakesPerAddr int // connections that are not yet authenticated
	Anonymous, AnonymousPerAddr   int // HTTP connections without a client certificate
	Clients, PerClient            int
	Members, PerMember            int
}

// DefaultMuxLimits returns connection limits that stay far below a process's limit on open files.
func DefaultMuxLimits() MuxLimits {
	return MuxLimits{Handshakes: 256, HandshakesPerAddr: 64, Anonymous: 128, AnonymousPerAddr: 32, Clients: 512, PerClient: 128, Members: 2048, PerMember: 128}
}

// MuxConfig configures a Mux.
type MuxConfig struct {
	Listener net.Listener // Run closes this TCP listener when it returns
	Trust    *Trust
	Names    HostNames // optional
	Gate     Gate      // optional
	// Called is optional. It gets each member that has opened a connection of the relay, with the addresses of both ends.
	Called func(from task.NodeID, remote, local netip.Addr)
	Limits MuxLimits
	Clock  task.Clock
	Log    *slog.Logger
}

// Mux serves all protocols of a node on one TCP port. It performs the TLS 1.3 handshake and routes each connection by its ALPN protocol. It
// closes connections that fail the handshake or do not finish it in time. Only requests below PathInstall need no TLS.
type Mux struct {
	MuxConfig
	tls                                     *tls.Config
	handshakes, anonymous, clients, members ConnSet
	answers                                 lanes

	mu        sync.Mutex
	listeners map[string]*ConnQueue // keyed by protocol name
}

// NewMux returns a Mux, which starts accepting connections when Run is called.
func NewMux(cfg MuxConfig) *Mux {
	l := cfg.Limits
	cfg.Log = RateLimitedLog(cfg.Log, cfg.Clock) // unauthenticated peers must not be able to flood the log
	return &Mux{
		MuxConfig: cfg, tls: cfg.Trust.serverConfig(cfg.Names), listeners: map[string]*ConnQueue{},
		handshakes: ConnSet{max: l.Handshakes, perPeer: l.HandshakesPerAddr},
		anonymous:  ConnSet{max: l.Anonymous, perPeer: l.AnonymousPerAddr},
		clients:    ConnSet{max: l.Clients, perPeer: l.PerClient},
		members:    ConnSet{max: l.Members, perPeer: l.PerMember},
	}
}

// anonymousHTTP is the protocol name of HTTP connections without a certificate. They have a server of their own, with small limits.
const anonymousHTTP = "anonymous"

// Open returns the listener for one ALPN protocol. While a protocol has no open listener, nodes that dial it get ErrNotRunning.
func (m *Mux) Open(alpn string) net.Listener {
	l := NewConnQueue(context.Background(), m.Listener.Addr())
	m.mu.Lock()
	defer m.mu.Unlock()
	m.listeners[alpn] = l
	return l
}

// listener returns the listener for a connection's protocol, or nil if it is not served. web reports whether clients and browsers may use
// the protocol.
func (m *Mux) listener(s tls.ConnectionState) (l *ConnQueue, web bool) {
	name := s.NegotiatedProtocol
	if name == alpnHTTP1 || name == "" {
		name = alpnHTTP2
	}
	web = name == alpnHTTP2
	if web && len(s.PeerCertificates) == 0 {
		name = anonymousHTTP
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.listeners[name], web
}

// acceptPause is the wait after Accept fails, for example for lack of file descriptors. It prevents a busy loop.
const acceptPause = 50 * time.Millisecond

// Run accepts until ctx ends, then closes the port, all of its connections and all listeners.
func (m *Mux) Run(ctx context.Context) error {
	defer m.closeAll()
	var handshakes sync.WaitGroup
	defer handshakes.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = m.Listener.Close() })()
	for ctx.Err() == nil {
		conn, err := m.Listener.Accept()
		switch {
		case err == nil:
			l, source := newLink(conn, ""), Host(conn.RemoteAddr().String())
			m.handshakes.add(l, source)
			handshakes.Go(func() { m.receive(ctx, l, source) })
		case !errors.Is(err, net.ErrClosed):
			m.Log.Warn("cannot accept a connection", "error", err)
			async.Sleep(ctx, m.Clock, acceptPause)
		case ctx.Err() == nil:
			return fmt.Errorf("accept connections on the cluster port: %w", err)
		}
	}
	return nil
}

func (m *Mux) closeAll() {
	_ = m.Listener.Close()
	for _, set := range []*ConnSet{&m.handshakes, &m.anonymous, &m.clients, &m.members} {
		set.CloseAll()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, l := range m.listeners {
		l.close()
	}
}

// Host returns a network address without its port.
func Host(addr string) string {
	host, _, _ := net.SplitHostPort(addr)
	return cmp.Or(host, addr)
}

// receive does the handshake of a new connection and passes it to the listener of its protocol.
func (m *Mux) receive(ctx context.Context, l *link, source string) {
	ctx, cancel := WithTimeout(ctx, m.Clock, HandshakeTimeout)
	defer cancel()
	defer RecoverPanic(m.Log, func() { _ = l.Close() })
	var to *ConnQueue
	var conn net.Conn
	err := Handshake(ctx, l, func() error {
		plain, err := peekPlain(l)
		switch {
		case err != nil:
		case plain && !l.detour:
			to, conn, err = m.acceptPlain(l, source)
		default:
			to, conn, err = m.handshake(ctx, l, source)
		}
		return err
	})
	if err != nil {
		m.Log.Debug("connection refused", "remote", source, "error", err)
		return
	}
	to.Offer(ctx, conn)
}

// handshake finishes the handshake and accepts or refuses the peer. Nodes are told the reason for a refusal; HTTP callers are not.
func (m *Mux) handshake(ctx context.Context, l *link, source string) (*ConnQueue, net.Conn, error) {
	conn, err := m.handshakeInTurn(ctx, l)
	if err != nil {
		return nil, nil, err
	}
	state := conn.ConnectionState()
	to, web := m.listener(state)
	if l.detour && (web || state.NegotiatedProtocol == ALPNRelay) {
		return nil, nil, errNotOnDetour
	}
	err = m.authenticate(l, state.PeerCertificates, web, source)
	if err == nil && !web && m.Gate != nil {
		if err := m.Gate.Admit(l.node, state.NegotiatedProtocol, l.dialledAt()); err != nil {
			return nil, nil, err
		}
	}
	if err == nil && state.NegotiatedProtocol == ALPNRelay && m.Called != nil {
		m.Called(l.node, l.remoteIP(), l.dialledAt().Addr())
	}
	if err == nil && (to == nil || to.closed.Err() != nil) {
		err = ErrNotRunning
	}
	if err == nil {
		l.out = paced(l.Conn, m.Clock)
	}
	if web {
		return to, conn, err
	}
	// The peer sends nothing until it has read this response. So closing the connection afterwards causes no TCP reset that could discard the
	// response.
	err = cmp.Or(err, WriteVerdict(conn, err))
	// The wrapper hides the *tls.Conn, which net/http would treat as HTTPS and refuse because of its ALPN protocol.
	return to, newLink(conn, l.node), err
}

// authenticate verifies that the peer is a node of the cluster. If web is set, it also accepts clients and callers without a certificate.
// From then on the connection counts against the limit for its kind of peer, and no longer as a pending handshake.
func (m *Mux) authenticate(l *link, chain []*x509.Certificate, web bool, source string) (err error) {
	set := &m.anonymous
	switch {
	case web && len(chain) == 0:
	case web && identity.IsClient(chain):
		if l.client, err = m.Trust.own.Client(chain); err != nil {
			return err
		}
		set, source = &m.clients, l.client.ID
		m.Trust.clients.add(l, source)
	default:
		id, err := m.Trust.own.Node(chain)
		if err != nil {
			return err
		}
		if err := m.Trust.admit(l, id); err != nil {
			return err
		}
		set, source = &m.members, string(id)
	}
	m.handshakes.remove(l)
	set.add(l, source)
	return nil
}
