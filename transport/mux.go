package transport

import (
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
	"lanjobs/task/bell"
	"lanjobs/transport/identity"
)

// DefaultPort is the cluster port, TCP and UDP, where none is given.
const DefaultPort = 7420

// DefaultListen is all addresses of this machine, IPv4 and IPv6.
func DefaultListen() string { return netip.AddrPortFrom(netip.IPv6Unspecified(), DefaultPort).String() }

// MuxLimits bound how many connections each kind of peer may have. One more closes the oldest of its kind.
type MuxLimits struct {
	Handshakes, HandshakesPerAddr int // connections that are not yet authenticated
	Anonymous, AnonymousPerAddr   int // HTTP without a certificate
	Clients, PerClient            int
	Members, PerMember            int
}

// DefaultMuxLimits stay far below the number of files that a process may have open.
func DefaultMuxLimits() MuxLimits {
	return MuxLimits{Handshakes: 256, HandshakesPerAddr: 64, Anonymous: 128, AnonymousPerAddr: 32, Clients: 512, PerClient: 128, Members: 1024, PerMember: 128}
}

// MuxConfig configures a Mux.
type MuxConfig struct {
	Listener net.Listener // TCP; closed by Run
	Trust    *Trust
	Limits   MuxLimits
	Clock    task.Clock
	Log      *slog.Logger
}

// Mux is the node's one TCP port: TLS 1.3, and ALPN decides which part of the node gets the connection. A connection that does not finish
// its handshake in HandshakeTimeout, speaks no TLS or proves nothing is closed without an answer.
type Mux struct {
	MuxConfig
	tls                                     *tls.Config
	handshakes, anonymous, clients, members *connLimit

	mu        sync.Mutex
	listeners map[string]*protocolListener
}

// NewMux makes a mux that accepts nothing before Run.
func NewMux(cfg MuxConfig) *Mux {
	l := cfg.Limits
	cfg.Log = RateLimitedLog(cfg.Log, cfg.Clock) // unauthenticated peers can cause all of these lines
	return &Mux{
		MuxConfig: cfg, tls: cfg.Trust.serverConfig(), listeners: map[string]*protocolListener{},
		handshakes: &connLimit{max: l.Handshakes, perSource: l.HandshakesPerAddr},
		anonymous:  &connLimit{max: l.Anonymous, perSource: l.AnonymousPerAddr},
		clients:    &connLimit{max: l.Clients, perSource: l.PerClient},
		members:    &connLimit{max: l.Members, perSource: l.PerMember},
	}
}

func (m *Mux) limits() []*connLimit {
	return []*connLimit{m.handshakes, m.anonymous, m.clients, m.members}
}

// anonymousHTTP is the protocol name of HTTP connections without a certificate. They have a server of their own, with small limits.
const anonymousHTTP = "anonymous"

// Open serves a protocol from now on. The connections of nodes (ALPN…) are Identified; those of HTTP are *tls.Conn, and PeerID returns the
// node that has proven its identity. Until then, and after Close, dialling nodes get ErrNotRunning.
func (m *Mux) Open(alpn string) net.Listener {
	l := &protocolListener{mux: m, alpn: alpn, queue: make(chan net.Conn), done: make(chan struct{})}
	l.stop = sync.OnceFunc(func() { close(l.done) })
	m.mu.Lock()
	defer m.mu.Unlock()
	m.listeners[alpn] = l
	return l
}

// listener returns the listener for a connection's protocol, or nil if it is not served. web reports whether clients and browsers may use
// the protocol.
func (m *Mux) listener(s tls.ConnectionState) (l *protocolListener, web bool) {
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

// acceptPause keeps a failing Accept (no file descriptors left) from spinning.
const acceptPause = 50 * time.Millisecond

// Run accepts until ctx ends, then closes the port, all of its connections and all listeners.
func (m *Mux) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(ctx, func() { _ = m.Listener.Close() })
	var handshakes sync.WaitGroup
	defer func() {
		cancel()
		stop()
		_ = m.Listener.Close()
		handshakes.Wait()
		for _, c := range m.limits() {
			c.closeAll()
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		for _, l := range m.listeners {
			l.stop()
		}
		clear(m.listeners)
	}()
	for {
		conn, err := m.Listener.Accept()
		switch {
		case ctx.Err() != nil:
			if err == nil {
				_ = conn.Close()
			}
			return nil
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("cluster port: %w", err)
		case err != nil:
			m.Log.Warn("connection not accepted", "error", err)
			bell.Sleep(ctx, m.Clock, acceptPause)
			continue
		}
		l := m.Trust.newLink(conn)
		l.ended = func() {
			for _, c := range m.limits() {
				c.remove(l)
			}
		}
		source, _, err := net.SplitHostPort(conn.RemoteAddr().String())
		if err != nil {
			source = conn.RemoteAddr().String()
		}
		m.handshakes.add(l, source)
		handshakes.Go(func() { m.receive(ctx, l, source) })
	}
}

// receive does the handshake of a new connection and passes it to the listener of its protocol.
func (m *Mux) receive(ctx context.Context, l *link, source string) {
	ctx, cancel := WithTimeout(ctx, m.Clock, HandshakeTimeout)
	defer cancel()
	defer RecoverPanic(m.Log, func() { _ = l.Close() })
	free := context.AfterFunc(ctx, func() { _ = l.Close() })
	to, conn, err := m.greet(tls.Server(l, m.tls), l, source)
	if err != nil {
		_ = l.Close()
		m.Log.Debug("connection refused", "remote", source, "error", err)
		return
	}
	if !free() || !to.offer(ctx, conn) {
		_ = l.Close()
	}
}

// greet finishes the handshake and accepts or refuses the peer. Nodes are told the reason for a refusal; HTTP callers are not.
func (m *Mux) greet(conn *tls.Conn, l *link, source string) (*protocolListener, net.Conn, error) {
	if err := conn.Handshake(); err != nil {
		return nil, nil, err
	}
	state := conn.ConnectionState()
	to, web := m.listener(state)
	id, err := m.vet(l, state.PeerCertificates, web, source)
	if err == nil && to == nil {
		err = ErrNotRunning
	}
	if err == nil && (web || state.NegotiatedProtocol == ALPNFiles) {
		l.out = paced(l.Conn, m.Clock)
	}
	if web {
		return to, conn, err
	}
	// The peer sends nothing before it has the verdict, so closing the connection cannot discard the verdict.
	if failed := WriteVerdict(conn, err); err == nil {
		err = failed
	}
	return to, nodeConn{conn, id}, err
}

// vet authenticates the peer as a node of the cluster. If web is set, it also accepts clients and callers without a certificate, and
// returns "" for them.
func (m *Mux) vet(l *link, chain []*x509.Certificate, web bool, source string) (task.NodeID, error) {
	if web && len(chain) == 0 {
		m.count(l, m.anonymous, source)
		return "", nil
	}
	if web && identity.IsClient(chain) {
		proof, err := m.Trust.now.Load().Client(chain)
		if err == nil {
			err = m.Trust.enter(l, "", proof)
		}
		if err == nil {
			m.count(l, m.clients, proof.ID)
		}
		return "", err
	}
	id, err := m.Trust.now.Load().Node(chain)
	if err == nil {
		err = m.Trust.admit(l, id)
	}
	if err != nil {
		return "", err
	}
	m.count(l, m.members, string(id))
	return id, nil
}

// count moves an open connection from the limit on pending handshakes to the connection limit for its kind of peer.
func (m *Mux) count(l *link, to *connLimit, source string) {
	m.handshakes.remove(l)
	to.add(l, source)
	if l.isClosed() {
		to.remove(l)
	}
}

// protocolListener is the net.Listener of one protocol.
type protocolListener struct {
	mux   *Mux
	alpn  string
	queue chan net.Conn // unbuffered; a connection not accepted within the handshake timeout is closed
	done  chan struct{}
	stop  func() // closes done
}

// offer passes a connection to Accept, and reports whether it was accepted.
func (l *protocolListener) offer(ctx context.Context, c net.Conn) bool {
	select {
	case l.queue <- c:
		return true
	case <-l.done:
	case <-ctx.Done():
	}
	return false
}

// Accept implements net.Listener; net.ErrClosed after Close and when the mux has ended.
func (l *protocolListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.queue:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

// Close stops serving the protocol. Accepted connections stay open.
func (l *protocolListener) Close() error {
	l.mux.mu.Lock()
	if l.mux.listeners[l.alpn] == l {
		delete(l.mux.listeners, l.alpn)
	}
	l.mux.mu.Unlock()
	l.stop()
	return nil
}

// Addr implements net.Listener.
func (l *protocolListener) Addr() net.Addr { return l.mux.Listener.Addr() }
