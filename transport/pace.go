package transport

import (
	"net"
	"time"

	"lanjobs/task"
)

const (
	// The TCP send buffer is sized to hold the data that the connection sends in inFlightTime. Linux doubles the requested size.
	inFlightTime = 25 * time.Millisecond
	minInFlight  = 16 << 10
	maxInFlight  = 256 << 10
	paceEvery    = 50 * time.Millisecond
)

// pacedConn is a TCP connection that sizes its send buffer in proportion to its measured speed. Otherwise a large transfer would fill
// the queue of a slow router, and delay Raft's heartbeats until the cluster loses its leader. Several connections on one link
// cause no more delay than one, because each is slower and so has a smaller buffer.
type pacedConn struct {
	*net.TCPConn
	clock task.Clock
	since time.Duration
	sent  int64
}

// paced wraps a TCP connection so that its send buffer stays small. Connections within this machine are returned unchanged.
func paced(conn net.Conn, clock task.Clock) net.Conn {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return conn
	}
	if to, from := tcp.RemoteAddr().(*net.TCPAddr).IP, tcp.LocalAddr().(*net.TCPAddr).IP; to.IsLoopback() || to.Equal(from) {
		return conn
	}
	_ = tcp.SetWriteBuffer(2 * minInFlight) // if this fails, the connection still works, only without pacing
	return &pacedConn{TCPConn: tcp, clock: clock, since: clock.Awake()}
}

// Write implements net.Conn. TLS calls it from one goroutine at a time.
func (c *pacedConn) Write(b []byte) (int, error) {
	if took := c.clock.Awake() - c.since; took >= paceEvery {
		_ = c.SetWriteBuffer(int(min(max(c.sent*int64(inFlightTime)/int64(took), minInFlight), maxInFlight)))
		c.since, c.sent = c.since+took, 0
	}
	c.sent += int64(len(b))
	return c.TCPConn.Write(b)
}
