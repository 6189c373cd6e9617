package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
)

const (
	// DialTimeout bounds one attempt at one address, handshake and all.
	DialTimeout = 2 * time.Second
	// dialStagger is the delay before the next address is tried in parallel.
	dialStagger = 250 * time.Millisecond
)

// Resolver tells where a node may be now, best address first. A wrong answer is harmless: whoever answers there must prove to
// be the node that was called.
type Resolver interface {
	Lookup(id task.NodeID) []string
}

// NetDial opens a TCP connection to ip:port or host:port.
type NetDial func(ctx context.Context, addr string) (net.Conn, error)

// DialTCP is NetDial of the system.
func DialTCP(ctx context.Context, addr string) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, "tcp", addr)
}

// DialHTTP opens a TLS connection for HTTP. verify checks the server's certificates before anything is sent; certs are what this side
// presents.
func DialHTTP(ctx context.Context, clock task.Clock, dial NetDial, addr string, verify func([]*x509.Certificate) error, certs ...tls.Certificate) (net.Conn, error) {
	raw, err := dial(ctx, addr)
	if err != nil {
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return nil, err
	}
	free := FailWhenDone(ctx, raw)
	conn := tls.Client(paced(raw, clock), &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{alpnHTTP1}, Certificates: certs, Time: clock.Wall,
		InsecureSkipVerify: true, // skips names and dates; verify checks the rest
		VerifyConnection:   func(s tls.ConnectionState) error { return verify(s.PeerCertificates) },
	})
	err = conn.Handshake()
	if !free() {
		err = context.Cause(ctx)
	}
	if err != nil {
		_ = raw.Close()
		return nil, err
	}
	return conn, nil
}

// DialerConfig configures a Dialer.
type DialerConfig struct {
	Trust *Trust
	Book  Resolver
	Net   NetDial
	// Refused is called when either side refuses a connection: the wrong node answered, or this node was removed. It may be nil and must
	// return quickly.
	Refused func(*Refusal)
	Clock   task.Clock
}

// Dialer opens connections to nodes, wherever they are at the moment.
type Dialer struct{ DialerConfig }

// NewDialer makes a dialer.
func NewDialer(cfg DialerConfig) *Dialer { return &Dialer{cfg} }

// To returns a dial function for one ALPN protocol, for raftnet.Layer and Client.
func (d *Dialer) To(alpn string) func(ctx context.Context, id task.NodeID) (net.Conn, error) {
	return func(ctx context.Context, id task.NodeID) (net.Conn, error) { return d.Dial(ctx, id, alpn) }
}

// Dial opens a connection to a node. All addresses of the book are tried, each a little after the one before; the first successful
// handshake with that node wins. The error is a *DialError; errors.Is finds ErrWrongNode, ErrWrongCluster, ErrRemoved, ErrNotRunning and
// network errors.
func (d *Dialer) Dial(ctx context.Context, id task.NodeID, alpn string) (net.Conn, error) {
	if d.Trust.removed(id) {
		return nil, &DialError{Node: id, Tried: []AddrError{{Err: d.refused(id, ErrRemoved)}}}
	}
	conn, _, tried, err := race(ctx, d.Clock, d.Book.Lookup(id), func(ctx context.Context, addr string) (net.Conn, error) {
		return d.dialOne(ctx, addr, id, alpn)
	})
	if err == nil && conn == nil {
		err = &DialError{Node: id, Tried: tried}
	}
	return conn, err
}

// DialAddr opens a connection to whichever node of this cluster answers at an address: gossip finds nodes that way.
func (d *Dialer) DialAddr(ctx context.Context, addr, alpn string) (net.Conn, error) {
	return d.dialOne(ctx, addr, "", alpn)
}

// dialOne connects to one address and verifies that the node with the id want answers. An empty want accepts any node of the cluster.
func (d *Dialer) dialOne(ctx context.Context, addr string, want task.NodeID, alpn string) (net.Conn, error) {
	ctx, cancel := WithTimeout(ctx, d.Clock, DialTimeout)
	defer cancel()
	conn, err := d.Net(ctx, addr)
	if err != nil {
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return nil, err
	}
	l := d.Trust.newLink(conn)
	free := context.AfterFunc(ctx, func() { _ = l.Close() })
	out, err := d.introduce(l, want, alpn)
	switch {
	case !free():
		err = context.Cause(ctx)
	case err == nil:
		return out, nil
	}
	_ = l.Close()
	if r, ok := errors.AsType[*Refusal](err); ok && d.Refused != nil {
		d.Refused(r)
	}
	return nil, err
}

// Probe tries each address of a node and returns the results in the order of the address book; Err is nil where that node answered.
func (d *Dialer) Probe(ctx context.Context, id task.NodeID) []AddrError {
	addrs := d.Book.Lookup(id)
	out := make([]AddrError, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		all.Go(func() {
			conn, err := d.dialOne(ctx, addr, id, ALPNRPC)
			if err == nil {
				_ = conn.Close()
			}
			out[i] = AddrError{addr, err}
		})
	}
	all.Wait()
	return out
}

// introduce performs the mutual TLS handshake and then reads whether the peer accepts or refuses this node.
func (d *Dialer) introduce(l *link, want task.NodeID, alpn string) (net.Conn, error) {
	var found task.NodeID
	conn := tls.Client(l, d.Trust.clientConfig(alpn, want, &found))
	if err := conn.Handshake(); err != nil {
		for _, known := range refusals {
			if errors.Is(err, known.err) {
				return nil, &Refusal{By: d.Trust.Self(), To: found, Reason: known.err, Detail: err.Error()}
			}
		}
		return nil, err
	}
	if err := d.Trust.admit(l, found); err != nil {
		return nil, d.refused(found, err)
	}
	if err := ReadVerdict(conn, found, d.Trust.Self()); err != nil {
		return nil, err
	}
	return nodeConn{conn, found}, nil
}

func (d *Dialer) refused(id task.NodeID, reason error) *Refusal {
	return &Refusal{By: d.Trust.Self(), To: id, Reason: reason}
}

// DialError says for each address why a node could not be reached.
type DialError struct {
	Node  task.NodeID
	Tried []AddrError // empty: no address is known
}

// AddrError is one failed attempt. Addr is "" if it was not the address that failed.
type AddrError struct {
	Addr string
	Err  error
}

func (e *DialError) Error() string {
	if len(e.Tried) == 0 {
		return "no address of it is known"
	}
	var parts []string
	for _, t := range e.Tried {
		text := ShortReason(t.Err)
		if t.Addr != "" {
			text = t.Addr + ": " + text
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

// Unwrap returns all reasons.
func (e *DialError) Unwrap() []error {
	var errs []error
	for _, t := range e.Tried {
		errs = append(errs, t.Err)
	}
	return errs
}

// GossipStreams is the TCP side of gossip over the cluster port.
type GossipStreams struct {
	net.Listener
	dialer *Dialer
}

// NewGossipStreams serves gossip on the port until Close.
func NewGossipStreams(m *Mux, d *Dialer) GossipStreams { return GossipStreams{m.Open(ALPNGossip), d} }

// DialAddr opens a stream to whichever member answers there.
func (s GossipStreams) DialAddr(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := s.dialer.DialAddr(ctx, addr, ALPNGossip)
	if err != nil {
		return nil, fmt.Errorf("gossip with %s: %w", addr, err)
	}
	return conn, nil
}

// race dials the addresses and returns the first connection with its address. It starts each dial dialStagger after the previous one, or as
// soon as that fails. If all fail, connection and error are nil, and tried has the reasons. An error is the cause of ctx.
func race(ctx context.Context, clock task.Clock, addrs []string, dial func(context.Context, string) (net.Conn, error)) (conn net.Conn, addr string, tried []AddrError, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	answers := make(chan dialAnswer, len(addrs))
	next, running := 0, 0
	start := func() {
		addr := addrs[next]
		next++
		running++
		go func() {
			conn, err := dial(ctx, addr)
			a := dialAnswer{addr: addr, conn: conn, err: err}
			if err == nil {
				a.keep = context.AfterFunc(ctx, func() { _ = conn.Close() }) // another one was faster
			}
			answers <- a
		}()
	}
	for next < len(addrs) || running > 0 {
		if next < len(addrs) {
			start()
		}
		a, ok := awaitAnswer(ctx, clock, answers, next < len(addrs))
		if !ok {
			continue
		}
		running--
		if a.err == nil && a.keep() {
			return a.conn, a.addr, nil, nil
		}
		if a.err != nil {
			tried = append(tried, AddrError{a.addr, a.err})
		}
		if ctx.Err() != nil {
			return nil, "", nil, context.Cause(ctx)
		}
	}
	return nil, "", tried, nil
}

type dialAnswer struct {
	addr string
	conn net.Conn
	err  error
	keep func() bool // false if the connection was given up meanwhile
}

// awaitAnswer waits for a dial to end. If another address is left to try, it waits for at most dialStagger.
func awaitAnswer(ctx context.Context, clock task.Clock, answers <-chan dialAnswer, more bool) (dialAnswer, bool) {
	var lead <-chan time.Time
	if more {
		timer := clock.NewTimer(dialStagger)
		defer timer.Stop()
		lead = timer.C()
	}
	select {
	case a := <-answers:
		return a, true
	case <-lead:
		return dialAnswer{}, false
	case <-ctx.Done():
		return dialAnswer{err: context.Cause(ctx)}, true
	}
}
