package raftnet

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"lanjobs/task/system/async"
)

const (
	// pieceBytes is how much a stream writes at once. A request of more than one piece is large, and each piece is progress.
	pieceBytes = 16 << 10
	// entriesStall is how long a large request may stand still while its follower answers on other streams.
	entriesStall = time.Minute
	// snapshotStall is the same for a snapshot, whether or not the follower answers: it cannot while it loads the snapshot.
	snapshotStall = 5 * time.Minute
)

// stream is an outgoing connection that fails when it makes no progress. hashicorp/raft would give a whole request one deadline, and then
// send the same bytes again, so that they never arrive over a slow link.
type stream struct {
	net.Conn
	t        *Transport
	peer     *peer
	snapshot bool
	end      context.CancelFunc

	mu      sync.Mutex
	waiting int           // how many reads and writes are under way
	moved   time.Duration // when the waiting began, or a read or write last ended
	// The bytes written since the last answer, and before it. A pipeline has two requests under way.
	sent, sentBefore int
}

func (t *Transport) newStream(conn net.Conn, p *peer, snapshot bool) *stream {
	ctx, end := context.WithCancel(t.closed)
	s := &stream{Conn: conn, t: t, peer: p, snapshot: snapshot, end: end}
	go func() {
		for left := Timeout; left > 0; left = s.timeLeft() {
			if !async.WaitFor(ctx, t.layer.Clock, left, nil) {
				return
			}
		}
		s.abort()
	}()
	return s
}

// abort fails all reads and writes. Unlike Close, it never waits for the peer.
func (s *stream) abort() { _ = s.SetDeadline(time.Unix(1, 0)) }

// timeLeft returns when to look at the stream again. It is not positive if the stream has stood still for too long.
func (s *stream) timeLeft() time.Duration {
	now := s.t.layer.Clock.Awake()
	s.mu.Lock()
	defer s.mu.Unlock()
	still := now - s.moved
	switch {
	case s.waiting == 0:
		return Timeout
	case s.snapshot:
		return snapshotStall - still
	case still < Timeout:
		return Timeout - still
	case s.sent+s.sentBefore > pieceBytes: // the end of the request may still be in the buffers on the way
		return min(entriesStall-still, Timeout-s.peer.silence(now))
	}
	return 0
}

func (s *stream) begin() {
	now := s.t.layer.Clock.Awake()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting++
	if s.waiting == 1 {
		s.moved = now
	}
}

// finish records the end of a read or write. It passes on what that shows about the follower and its link.
func (s *stream) finish(written, read int) {
	now := s.t.layer.Clock.Awake()
	s.mu.Lock()
	s.waiting--
	late := now-s.moved >= lateAfter
	s.moved, s.sent = now, s.sent+written
	large := s.sent > pieceBytes
	if read > 0 {
		s.sentBefore, s.sent = s.sent, 0
	}
	s.mu.Unlock()
	switch {
	case large && written+read > 0:
		s.peer.hear(now, true) // a large request may fill the link, and so delay the heartbeats
		s.t.layer.Waiters.Progress()
	case read > 0:
		s.peer.hear(now, late)
	}
}

func (s *stream) Read(b []byte) (int, error) {
	s.begin()
	n, err := s.Conn.Read(b)
	s.finish(0, n)
	return n, err
}

func (s *stream) Write(b []byte) (written int, _ error) {
	for piece := range slices.Chunk(b, pieceBytes) {
		s.begin()
		n, err := s.Conn.Write(piece)
		s.finish(n, 0)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

func (s *stream) Close() error {
	s.end()
	return s.Conn.Close()
}
