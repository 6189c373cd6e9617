package memnet

import (
	"bytes"
	"cmp"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// window is how many bytes one direction of a stream holds before the writer has to wait.
const window = 256 << 10

// conn is one end of a simulated TCP connection.
type conn struct {
	net           *Network
	local, remote task.NodeID
	laddr, raddr  addr
	// Network.mu guards the following fields.
	in, out         *pipe
	closed          bool
	readBy, writeBy time.Time
}

// pair creates both ends of a connection. The caller holds the network's mutex.
func (n *Network) pair(a, b *Host) (near, far *conn) {
	there := &pipe{net: n, from: a.id, to: b.id}
	back := &pipe{net: n, from: b.id, to: a.id}
	near = &conn{net: n, local: a.id, remote: b.id, laddr: a.netAddr(), raddr: b.netAddr(), in: back, out: there}
	far = &conn{net: n, local: b.id, remote: a.id, laddr: b.netAddr(), raddr: a.addrSeenBy(b), in: there, out: back}
	n.conns[near], n.conns[far] = struct{}{}, struct{}{}
	return near, far
}

func (h *Host) netAddr() addr { return addr(cmp.Or(h.addr, string(h.id))) }

// PeerID returns the host at the other end. It stands in for the peer's TLS certificate.
func (c *conn) PeerID() task.NodeID { return c.remote }

func (c *conn) Read(b []byte) (int, error) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	for p := c.in; ; p.wait(c.readBy) {
		switch {
		case c.closed:
			return 0, c.fail("read", net.ErrClosed)
		case passed(c.readBy):
			return 0, c.fail("read", os.ErrDeadlineExceeded)
		case len(p.arrived) > 0 || len(b) == 0:
			n := copy(b, p.arrived)
			p.arrived, p.size = p.arrived[n:], p.size-n
			p.changed.Notify()
			return n, nil
		case p.wasReset || p.broken:
			return 0, c.fail("read", syscall.ECONNRESET)
		case p.eof:
			return 0, io.EOF
		}
	}
}

func (c *conn) Write(b []byte) (written int, _ error) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	for p := c.out; ; p.wait(c.writeBy) {
		switch {
		case c.closed:
			return written, c.fail("write", net.ErrClosed)
		case passed(c.writeBy):
			return written, c.fail("write", os.ErrDeadlineExceeded)
		case p.broken:
			return written, c.fail("write", syscall.ECONNRESET)
		case p.readerGone && !p.lost && c.net.flows(p.from, p.to) && c.net.flows(p.to, p.from):
			return written, c.fail("write", syscall.EPIPE)
		case p.lost && !p.silent && c.net.open(p.from, p.to):
			c.abort() // the peer no longer knows this stream
			return written, c.fail("write", syscall.ECONNRESET)
		}
		for p.room() > 0 && written < len(b) {
			n := min(len(b)-written, p.room())
			p.size += n
			p.send(chunk{data: bytes.Clone(b[written:][:n])})
			written += n
		}
		if written == len(b) {
			return written, nil
		}
	}
}

func passed(deadline time.Time) bool { return !deadline.IsZero() && time.Until(deadline) <= 0 }

func (c *conn) fail(op string, err error) error {
	return &net.OpError{Op: op, Net: "memnet", Source: c.laddr, Addr: c.raddr, Err: err}
}

// Close closes the connection. The peer reads EOF after all data written so far.
func (c *conn) Close() error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	if c.closed {
		return c.fail("close", net.ErrClosed)
	}
	c.end(chunk{fin: true})
	return nil
}

// reset sends a TCP reset, as when a process is killed. The caller holds the network's mutex.
func (c *conn) reset() {
	if !c.closed {
		c.end(chunk{reset: true})
	}
}

// abort breaks the connection immediately, even across a cut link. The caller holds the network's mutex.
func (c *conn) abort() {
	if !c.closed {
		c.in.broken, c.out.broken = true, true
		c.end(chunk{reset: true})
	}
}

func (c *conn) end(last chunk) {
	c.closed = true
	delete(c.net.conns, c)
	c.out.send(last)
	c.in.readerGone = true
	c.in.arrived, c.in.size = nil, 0
	c.in.changed.Notify()
	c.out.changed.Notify()
}

func (c *conn) LocalAddr() net.Addr  { return c.laddr }
func (c *conn) RemoteAddr() net.Addr { return c.raddr }

func (c *conn) SetDeadline(t time.Time) error {
	return cmp.Or(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}
func (c *conn) SetReadDeadline(t time.Time) error  { return c.in.setDeadline(&c.readBy, t) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.out.setDeadline(&c.writeBy, t) }

// pipe is one direction of a stream, guarded by Network.mu.
type pipe struct {
	net      *Network
	from, to task.NodeID
	transit  []chunk // data that was written but not yet delivered, oldest first
	arrived  []byte
	size     int // the number of bytes written but not yet read
	timer    *time.Timer
	changed  async.Signal // wakes a blocked reader or writer

	eof, wasReset bool // the writer's close or reset has reached the reader
	lost          bool // the pipe delivers nothing any more, without reporting an error
	silent        bool // once the pipe is lost, writes cause no connection reset
	broken        bool // the connection was aborted
	readerGone    bool
}

type chunk struct {
	data       []byte
	due        time.Time
	fin, reset bool
}

func (p *pipe) setDeadline(deadline *time.Time, t time.Time) error {
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	*deadline = t
	p.changed.Notify()
	return nil
}

// wait releases the network's mutex until the pipe changes or the deadline passes.
func (p *pipe) wait(deadline time.Time) {
	changed := p.changed.Changed()
	if !deadline.IsZero() {
		defer time.AfterFunc(time.Until(deadline), p.changed.Notify).Stop()
	}
	p.net.mu.Unlock()
	<-changed
	p.net.mu.Lock()
}

// room returns how many bytes the pipe takes in its next chunk.
func (p *pipe) room() int {
	if p.net.isSlow(link{p.from, p.to}) {
		return min(slowWindow-p.size, slowPiece)
	}
	return window - p.size
}

func (p *pipe) send(c chunk) {
	c.due = p.net.book(link{p.from, p.to}, len(c.data)).Add(p.net.delay[link{p.from, p.to}] + p.net.queued(p.to))
	p.transit = append(p.transit, c)
	if !p.lost && !p.readerGone && p.net.open(p.from, p.to) {
		p.net.hosts[p.to].disturb(p.from, "data on an open stream")
	}
	p.pump()
}

// pump delivers the bytes whose delay is over, if the link works and both processes run.
func (p *pipe) pump() {
	if p.timer != nil {
		p.timer.Stop()
		p.timer = nil
	}
	for len(p.transit) > 0 && !p.lost && p.net.flows(p.from, p.to) && p.passes(p.transit[0]) {
		c := p.transit[0]
		if wait := time.Until(c.due); wait > 0 {
			p.timer = time.AfterFunc(wait, func() {
				p.net.mu.Lock()
				defer p.net.mu.Unlock()
				p.pump()
			})
			break
		}
		p.transit = p.transit[1:]
		p.changed.Notify()
		p.eof = p.eof || c.fin
		p.wasReset = p.wasReset || c.reset
		if p.readerGone {
			p.size -= len(c.data)
		} else {
			p.arrived = append(p.arrived, c.data...)
		}
	}
}
