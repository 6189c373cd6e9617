package raftnet

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// Dialer opens a connection for Raft to a node's current address. It must authenticate the peer as that node.
type Dialer func(ctx context.Context, id task.NodeID) (net.Conn, error)

// LayerConfig configures a Layer.
type LayerConfig struct {
	Self       task.NodeID
	Cluster    string
	Generation uint64
	Session    func() identity.Session // returns this node's current gossip session
	Dial       Dialer
	// Gate, if not nil, is the gate through which Dial sends.
	Gate transport.Gate
	// Knock, if not nil, replaces Dial for finding out whether a node runs. host is where the node's last stream came from.
	Knock func(ctx context.Context, id task.NodeID, host string) error
	// Admit, if not nil, can refuse an authenticated node by returning an error that wraps ErrRemoved or ErrCopied.
	Admit func(id task.NodeID, s identity.Session) error
	// Refused, if not nil, is called when either side refuses a stream. It must not block. A node that is refused with ErrRemoved must stop
	// Raft.
	Refused func(*transport.Refusal)
	// SpoolDir is a folder of the layer's own, for snapshots while they arrive. If it is empty, the system's temporary folder is used.
	SpoolDir string
	Clock    task.Clock
	Log      *slog.Logger
}

// Layer opens and accepts Raft's streams and verifies that they connect the intended nodes. It lives as long as the node, while Raft may be
// stopped and restarted on top of it.
type Layer struct {
	LayerConfig
	// Waiters are told whenever a large request to a follower makes progress, because a commit may have to wait for it.
	Waiters transport.Waiters

	conns   transport.ConnSet
	running atomic.Pointer[Transport] // receives the accepted streams; nil while Raft is stopped

	mu         sync.Mutex // prevents a handshake from starting while Close waits for the others
	closed     bool
	handshakes sync.WaitGroup
}

// NewLayer returns a Layer. Call Serve to accept Raft streams.
func NewLayer(cfg LayerConfig) *Layer { return &Layer{LayerConfig: cfg} }

// Serve accepts Raft streams until the listener fails. Their handshakes run concurrently.
func (l *Layer) Serve(ln net.Listener) error {
	for {
		conn, err := ln.Accept()
		if err != nil {
			return err
		}
		if conn, err = l.beginHandshake(conn, transport.PeerID(conn)); err != nil {
			return err
		}
		go l.accept(conn)
	}
}

// Close closes all streams and waits for handshakes. The caller must close the listener given to Serve.
func (l *Layer) Close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.conns.CloseAll()
	l.handshakes.Wait()
}

// DropPeer closes all streams from and to a node that has restarted or changed its address. They would otherwise block until they
// time out.
func (l *Layer) DropPeer(id task.NodeID) {
	l.conns.CloseNode(id)
	if t := l.running.Load(); t != nil {
		t.peer(id).endIdle() // a resting pipeline would notice only at its next request
	}
}

// beginHandshake tracks a new stream, or closes it if the layer is closed. On success the caller must call l.handshakes.Done.
func (l *Layer) beginHandshake(conn net.Conn, peer task.NodeID) (net.Conn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		_ = conn.Close()
		return nil, net.ErrClosed
	}
	l.handshakes.Add(1)
	return l.conns.Track(conn, peer), nil
}

// dial opens a Raft stream to a node, identifies this node, and waits until the peer accepts or refuses the stream.
func (l *Layer) dial(ctx context.Context, id task.NodeID) (net.Conn, error) {
	conn, err := l.Dial(ctx, id)
	if err != nil {
		return nil, fmt.Errorf("dial %s for raft: %w", id, err)
	}
	if conn, err = l.beginHandshake(conn, id); err != nil {
		return nil, err
	}
	defer l.handshakes.Done()
	err = transport.Handshake(ctx, conn, func() error {
		b, err := prologue{
			Version: prologueVersion, Generation: l.Generation, Cluster: l.Cluster,
			From: l.Self, Session: l.Session().String(), To: id,
		}.encode()
		if err != nil {
			return err
		}
		if _, err := conn.Write(b); err != nil {
			return fmt.Errorf("raft handshake: %w", err)
		}
		return transport.ReadVerdict(conn, id, l.Self)
	})
	if err != nil {
		l.failed(err)
		return nil, err
	}
	return conn, nil
}

// knock connects to a node and hangs up.
func (l *Layer) knock(ctx context.Context, id task.NodeID, host string) error {
	if l.Knock != nil {
		return l.Knock(ctx, id, host)
	}
	conn, err := l.Dial(ctx, id)
	if err == nil {
		_ = conn.Close()
	}
	return err
}

// accept reads the first message of an incoming stream, and then hands the stream to Raft or refuses it.
func (l *Layer) accept(conn net.Conn) {
	defer l.handshakes.Done()
	defer transport.RecoverPanic(l.Log, func() { _ = conn.Close() })
	ctx, cancel := transport.WithTimeout(context.Background(), l.Clock, transport.HandshakeTimeout)
	defer cancel()
	var t *Transport
	err := transport.Handshake(ctx, conn, func() error {
		p, err := readPrologue(conn)
		if err != nil {
			return err
		}
		reason := l.check(transport.PeerID(conn), p)
		t = l.running.Load()
		if reason == nil && t == nil {
			reason = transport.ErrNotRunning
		}
		if err := transport.WriteVerdict(conn, reason); reason == nil {
			return err
		}
		return &transport.Refusal{By: l.Self, To: p.From, Reason: reason, Detail: reason.Error()}
	})
	if err != nil {
		l.failed(err)
		return
	}
	peer := transport.PeerID(conn)
	t.inbox(peer).Offer(ctx, t.succession.watch(peer, conn))
}

// check validates the first message of a Raft stream from an authenticated peer. It compares the cluster before the node ids, so that a node
// of another cluster gets that reason.
func (l *Layer) check(peer task.NodeID, p prologue) error {
	s, err := identity.ParseSession(p.Session)
	switch {
	case p.Version != prologueVersion:
		return fmt.Errorf("%w: the peer uses version %d, this node %d", transport.ErrWrongVersion, p.Version, prologueVersion)
	case err != nil:
		return fmt.Errorf("%w: %w", transport.ErrWrongVersion, err)
	case p.Cluster != l.Cluster:
		return identity.ErrWrongCluster
	case peer != p.From:
		return fmt.Errorf("%w: %s, not %s", identity.ErrWrongIdentity, peer, p.From)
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

// failed logs a failed handshake. If either side refused the stream, it also calls the Refused callback.
func (l *Layer) failed(err error) {
	l.Log.Debug("cannot open a raft stream", "error", err)
	if r, ok := errors.AsType[*transport.Refusal](err); ok && l.Refused != nil {
		l.Refused(r)
	}
}

// Every Raft stream starts with a prologue that names its sender and receiver, because Raft's own requests name no receiver. Without it, a
// request could reach the wrong node after two machines swap addresses, and that node's vote could count twice. The receiver accepts the
// stream or sends the reason for refusing it.
//
//	request   "LJR" version | length uint16 | a prologue as transport.Encode writes it
//	answer    see transport.WriteVerdict
const (
	prologueMagic   = "LJR"
	prologueVersion = 1
	maxPrologue     = 1024
)

// prologue is the first message on a Raft connection. It identifies the caller, the intended receiver and their cluster.
type prologue struct {
	Version    byte `codec:"-"`
	Generation uint64
	Cluster    string
	From       task.NodeID
	Session    string
	To         task.NodeID
}

func (p prologue) encode() ([]byte, error) {
	body, err := transport.Encode(p)
	if err != nil || len(body) > maxPrologue {
		return nil, errors.Join(errors.New("raft handshake: the message is too long"), err)
	}
	b := append([]byte(prologueMagic), p.Version)
	return append(binary.BigEndian.AppendUint16(b, uint16(len(body))), body...), nil
}

func readPrologue(r io.Reader) (p prologue, err error) {
	var head [6]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return p, fmt.Errorf("raft handshake: %w", err)
	}
	n := int(binary.BigEndian.Uint16(head[4:]))
	if string(head[:3]) != prologueMagic || n > maxPrologue {
		return p, errors.New("raft handshake: the stream does not begin with a valid lanjobs header")
	}
	body := make([]byte, n)
	if _, err := io.ReadFull(r, body); err != nil {
		return p, fmt.Errorf("raft handshake: %w", err)
	}
	if err := transport.Decode(body, &p); err != nil {
		return p, fmt.Errorf("raft handshake: %w", err)
	}
	p.Version = head[3]
	return p, nil
}
