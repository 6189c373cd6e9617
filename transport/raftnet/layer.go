package raftnet

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// Dialer opens an authenticated stream for Raft to a node, wherever that is now. It must verify that whoever answers is id.
type Dialer func(ctx context.Context, id task.NodeID) (net.Conn, error)

// LayerConfig configures a Layer.
type LayerConfig struct {
	Self       task.NodeID
	Cluster    string
	Generation uint64
	Session    func() identity.Session // returns this node's current gossip session
	Dial       Dialer
	// Admit may refuse a node that proved who it is: it returns an error that wraps ErrRemoved or ErrCopied. nil admits all.
	Admit func(id task.NodeID, s identity.Session) error
	// Refused is called for refusals in both directions: By is the node that refused. A node that hears ErrRemoved of itself must
	// stop its Raft. May be nil; must return soon.
	Refused func(*transport.Refusal)
	Clock   task.Clock
	Log     *slog.Logger
}

// Layer opens and accepts the streams of Raft, each with a prologue that names both ends, the cluster and its generation.
// It lives as long as the node; the Raft running on it may be stopped and started again (see Transport).
type Layer struct {
	LayerConfig
	wg sync.WaitGroup // handshakes

	mu     sync.Mutex
	conns  map[*peerConn]struct{}
	sink   func(*peerConn) bool // the running Transport; false = it has just ended
	closed bool
}

// NewLayer makes a layer that has no streams yet.
func NewLayer(cfg LayerConfig) *Layer {
	return &Layer{LayerConfig: cfg, conns: map[*peerConn]struct{}{}}
}

// peerConn is an open stream.
type peerConn struct {
	net.Conn
	layer *Layer
	peer  task.NodeID // "" until the handshake is complete
}

// Close closes the stream and stops tracking it.
func (c *peerConn) Close() error {
	c.layer.mu.Lock()
	delete(c.layer.conns, c)
	c.layer.mu.Unlock()
	return c.Conn.Close()
}

// Serve accepts streams until the listener fails; handshakes run beside each other.
func (l *Layer) Serve(ln net.Listener) error {
	for {
		conn, err := ln.Accept()
		if err != nil {
			return err
		}
		c, err := l.register(conn, "")
		if err != nil {
			_ = conn.Close()
			return err
		}
		go func() {
			defer l.wg.Done()
			l.welcome(c)
		}()
	}
}

// Close closes all streams and waits for handshakes. The caller must close the listener given to Serve.
func (l *Layer) Close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.dropIf(func(*peerConn) bool { return true })
	l.wg.Wait()
}

// DropPeer closes all streams from and to a node whose session or address has changed. They would otherwise block until they time out.
func (l *Layer) DropPeer(id task.NodeID) {
	l.dropIf(func(c *peerConn) bool { return c.peer == id })
}

func (l *Layer) dropIf(match func(*peerConn) bool) {
	l.mu.Lock()
	var drop []*peerConn
	for c := range l.conns {
		if match(c) {
			drop = append(drop, c)
		}
	}
	l.mu.Unlock()
	for _, c := range drop {
		_ = c.Close()
	}
}

// register tracks a stream. A stream without a peer is still in its handshake, and Close waits for it.
func (l *Layer) register(conn net.Conn, peer task.NodeID) (*peerConn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil, net.ErrClosed
	}
	if peer == "" {
		l.wg.Add(1)
	}
	c := &peerConn{Conn: conn, layer: l, peer: peer}
	l.conns[c] = struct{}{}
	return c, nil
}

// attach makes sink the receiver of accepted streams; detach ends that.
func (l *Layer) attach(sink func(*peerConn) bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sink = sink
}

func (l *Layer) detach() { l.attach(nil) }

// dial opens a stream to a node and introduces this one.
func (l *Layer) dial(ctx context.Context, id task.NodeID) (net.Conn, error) {
	conn, err := l.Dial(ctx, id)
	if err != nil {
		return nil, fmt.Errorf("dial %s for raft: %w", id, err)
	}
	c, err := l.register(conn, id)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	if err := l.introduce(ctx, c); err != nil {
		_ = c.Close()
		var r *transport.Refusal
		if errors.As(err, &r) {
			l.refused(r)
		}
		return nil, err
	}
	return c, nil
}

func (l *Layer) introduce(ctx context.Context, c *peerConn) error {
	free := transport.FailWhenDone(ctx, c)
	b, err := prologue{
		Version: prologueVersion, Generation: l.Generation, Cluster: l.Cluster,
		From: l.Self, Session: l.Session().String(), To: c.peer,
	}.encode()
	if err != nil {
		return err
	}
	if _, err := c.Write(b); err != nil {
		return fmt.Errorf("raft prologue: %w", err)
	}
	if err := transport.ReadVerdict(c, c.peer, l.Self); err != nil {
		return err
	}
	if !free() {
		return context.Cause(ctx)
	}
	return nil
}

// welcome reads the prologue of an accepted stream and hands the stream to Raft, or refuses it.
func (l *Layer) welcome(c *peerConn) {
	defer transport.RecoverPanic(l.Log, func() { _ = c.Close() })
	ctx, cancel := transport.WithTimeout(context.Background(), l.Clock, transport.HandshakeTimeout)
	defer cancel()
	free := transport.FailWhenDone(ctx, c)
	p, err := readPrologue(c)
	if err != nil {
		_ = c.Close()
		l.Log.Debug("raft stream ended in its prologue", "remote", c.RemoteAddr(), "error", err)
		return
	}
	l.mu.Lock()
	sink := l.sink
	l.mu.Unlock()
	reason := l.judge(c, p)
	if reason == nil && sink == nil {
		reason = transport.ErrNotRunning
	}
	if reason != nil {
		r := &transport.Refusal{By: l.Self, To: p.From, Reason: reason, Detail: reason.Error()}
		_ = transport.WriteVerdict(c, reason)
		_ = c.Close()
		l.refused(r)
		return
	}
	l.mu.Lock()
	c.peer = p.From
	l.mu.Unlock()
	if transport.WriteVerdict(c, nil) != nil || !free() || !sink(c) {
		_ = c.Close()
	}
}

// judge decides whether a prologue is acceptable. The order matters: a node of another cluster must be told exactly that.
func (l *Layer) judge(c *peerConn, p prologue) error {
	s, err := identity.ParseSession(p.Session)
	proven, isProven := c.Conn.(transport.Identified)
	switch {
	case p.Version != prologueVersion:
		return fmt.Errorf("%w: %d, this one speaks %d", transport.ErrWrongVersion, p.Version, prologueVersion)
	case err != nil:
		return fmt.Errorf("%w: %w", transport.ErrWrongVersion, err)
	case p.Cluster != l.Cluster:
		return identity.ErrWrongCluster
	case isProven && proven.PeerID() != p.From:
		return fmt.Errorf("%w: %s, not %s", identity.ErrWrongIdentity, proven.PeerID(), p.From)
	}
	if err := identity.CheckGeneration(p.Generation, l.Generation); err != nil {
		return err
	}
	if p.To != l.Self {
		return fmt.Errorf("%w: %s, not %s", transport.ErrWrongNode, l.Self, p.To)
	}
	if l.Admit != nil {
		return l.Admit(p.From, s)
	}
	return nil
}

func (l *Layer) refused(r *transport.Refusal) {
	l.Log.Debug("raft stream refused", "by", r.By, "to", r.To, "reason", r.Reason, "detail", r.Detail)
	if l.Refused != nil {
		l.Refused(r)
	}
}
