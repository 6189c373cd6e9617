package transport

import (
	"net"
	"time"

	"lanjobs/task"
)

const (
	// inFlightTime sizes the TCP send buffer, which holds as much data as the connection sends in this time. Linux doubles the size.
	inFlightTime = 25 * time.Millisecond
	minInFlight  = 16 << 10
	maxInFlight  = 256 << 10
	paceEvery    = 50 * time.Millisecond
)

// pacedConn is a connection that may carry large files. TCP would fill the buffer of a slow router with a second of data, and Raft's
// heartbeats would wait behind it until the cluster has lost its leader. So the send buffer follows the speed of the connection. Connections
// that share a link each get less of its speed, so that together they delay a heartbeat no more than one does.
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
