package transport_test

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

var discard = slog.New(slog.DiscardHandler)

// lan is a test cluster on loopback, with a certificate authority and a shared address book.
type lan struct {
	info identity.ClusterInfo
	ca   *identity.CA

	mu      sync.Mutex
	addrs   map[task.NodeID][]string
	removed map[task.NodeID]bool
}

func newLAN(t testing.TB, name string) *lan {
	t.Helper()
	info, ca, err := identity.NewCluster(name)
	if err != nil {
		t.Fatal(err)
	}
	return &lan{info: info, ca: ca, addrs: map[task.NodeID][]string{}, removed: map[task.NodeID]bool{}}
}

// Lookup implements transport.Resolver.
func (l *lan) Lookup(id task.NodeID) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.addrs[id]
}

func (l *lan) move(id task.NodeID, addrs ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.addrs[id] = addrs
}

func (l *lan) remove(id task.NodeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.removed[id] = true
}

func (l *lan) isRemoved(id task.NodeID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.removed[id]
}

// member makes an identity with a certificate of the cluster.
func (l *lan) member(t testing.TB, name string) *identity.Identity {
	t.Helper()
	return issue(t, l.info, l.ca, name)
}

func issue(t testing.TB, info identity.ClusterInfo, ca *identity.CA, name string) *identity.Identity {
	t.Helper()
	i := identity.New(name)
	csr, err := i.CSR()
	if err != nil {
		t.Fatal(err)
	}
	cert, err := ca.Issue(csr, i.NodeID)
	if err != nil {
		t.Fatal(err)
	}
	if err := i.Adopt(info, cert); err != nil {
		t.Fatal(err)
	}
	return i
}

// tlsPair returns what a node or a client presents in a handshake.
func tlsPair(t testing.TB, who interface {
	Credentials() (*identity.Credentials, error)
}) tls.Certificate {
	t.Helper()
	c, err := who.Credentials()
	if err != nil {
		t.Fatal(err)
	}
	return c.Pair
}

// forgedCA makes another authority that claims the id of a cluster.
func forgedCA(t testing.TB, cluster string) *identity.CA {
	t.Helper()
	ca, err := identity.NewCA(cluster, "home")
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

// rawCert returns the certificate of an authority.
func rawCert(ca *identity.CA) []byte {
	block, _ := pem.Decode([]byte(ca.CertPEM()))
	return block.Bytes
}

// station is a test node that has only a cluster port and a dialer.
type station struct {
	id       task.NodeID
	identity *identity.Identity
	clock    task.Clock
	trust    *transport.Trust
	mux      *transport.Mux
	dialer   *transport.Dialer
	addr     string

	mu      sync.Mutex
	refused []*transport.Refusal
}

// station starts a test node and adds it to the shared address book.
func (l *lan) station(t testing.TB, name string) *station {
	t.Helper()
	return l.stationOf(t, l.member(t, name), nil)
}

// stationOf starts a node with the given identity. With a nil clock its time stands still, so no timeout fires even on a slow machine.
func (l *lan) stationOf(t testing.TB, i *identity.Identity, clock task.Clock) *station {
	t.Helper()
	return l.stationAt(t, loopbackPort(t), i, clock)
}

func loopbackPort(t testing.TB) net.Listener {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return ln
}

// stationAt is like stationOf for a node that accepts the connections of ln.
func (l *lan) stationAt(t testing.TB, ln net.Listener, i *identity.Identity, clock task.Clock) *station {
	t.Helper()
	if clock == nil {
		clock = newHandClock()
	}
	s := &station{id: i.NodeID, identity: i, clock: clock}
	trust, err := transport.NewTrust(i, clock, l.isRemoved)
	if err != nil {
		t.Fatal(err)
	}
	s.trust, s.addr = trust, ln.Addr().String()
	s.mux = transport.NewMux(transport.MuxConfig{
		Listener: ln, Trust: trust, Limits: transport.DefaultMuxLimits(), Clock: clock, Log: discard,
	})
	s.dialer = &transport.Dialer{
		Trust: trust, Book: l, Net: transport.DialTCP, Clock: clock,
		Refused: func(r *transport.Refusal) {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.refused = append(s.refused, r)
		},
	}
	l.move(s.id, s.addr)
	background(t, s.mux.Run)
	return s
}

// refusals returns the refusals that the dialer has reported so far.
func (s *station) refusals() []*transport.Refusal {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.refused)
}

// background runs f until the test ends.
func background(t testing.TB, f func(context.Context) error) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- f(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("ended with %v", err)
		}
	})
}

// accept returns the next connection of a listener, or fails the test.
func accept(t *testing.T, ln net.Listener) net.Conn {
	t.Helper()
	type accepted struct {
		conn net.Conn
		err  error
	}
	c := make(chan accepted, 1)
	go func() {
		conn, err := ln.Accept()
		c <- accepted{conn, err}
	}()
	select {
	case a := <-c:
		if a.err != nil {
			t.Fatal(a.err)
		}
		t.Cleanup(func() { _ = a.conn.Close() })
		return a.conn
	case <-time.After(untilHung):
		t.Fatal("nobody came")
		return nil
	}
}

// counter accepts and counts all connections of a listener.
type counter struct {
	mu    sync.Mutex
	conns []net.Conn
	done  chan struct{}
}

func countAt(t *testing.T, ln net.Listener) *counter {
	c := &counter{done: make(chan struct{})}
	go func() {
		defer close(c.done)
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			c.mu.Lock()
			c.conns = append(c.conns, conn)
			c.mu.Unlock()
		}
	}()
	t.Cleanup(func() {
		_ = ln.Close()
		<-c.done
		for _, conn := range c.conns {
			_ = conn.Close()
		}
	})
	return c
}

func (c *counter) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.conns)
}

// untilHung is the timeout after which a test is considered to hang.
const untilHung = time.Minute

// ended waits until the other side has closed a connection.
func ended(t *testing.T, c net.Conn) {
	t.Helper()
	_ = c.SetReadDeadline(time.Now().Add(untilHung))
	buf := make([]byte, 4096)
	for {
		if _, err := c.Read(buf); err != nil {
			if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
				t.Fatal("the connection is still open")
			}
			return
		}
	}
}

// eventually waits until a condition is true, or fails the test.
func eventually(t *testing.T, done func() bool, otherwise string) {
	t.Helper()
	for deadline := time.Now().Add(untilHung); !done(); runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatal(otherwise)
		}
	}
}

func dial(t *testing.T, s *station, to task.NodeID, alpn string) net.Conn {
	t.Helper()
	conn, err := s.dialer.Dial(t.Context(), to, alpn)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// answers200 responds to every request with an empty 200.
var answers200 = http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})

// handClock is a task.Clock that stands still until it is moved by hand.
type handClock struct {
	mu     sync.Mutex
	now    time.Duration
	wrong  time.Duration // the offset of the wall clock
	timers map[*handTimer]struct{}
	more   chan struct{} // closed and replaced with each new timer
}

func newHandClock() *handClock {
	return &handClock{timers: map[*handTimer]struct{}{}, more: make(chan struct{})}
}

func (c *handClock) Awake() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}
func (c *handClock) Boot() task.Boot { return task.Boot(c.Awake()) }
func (c *handClock) Wall() time.Time { return time.Now().Add(c.wrong) }
func (c *handClock) After(d time.Duration) <-chan time.Time {
	return c.NewTimer(d).C()
}

func (c *handClock) NewTimer(d time.Duration) task.Timer {
	t := &handTimer{clock: c, c: make(chan time.Time, 1)}
	t.Reset(d)
	return t
}

// awaitTimers waits until n timers are running that were set for the moment at. Other timers may be set earlier or later.
func (c *handClock) awaitTimers(t *testing.T, n int, at time.Duration) {
	t.Helper()
	for {
		found, more := c.timersAt(at)
		if found >= n {
			return
		}
		select {
		case <-more:
		case <-time.After(untilHung):
			t.Fatalf("%d timers are set for %v, want %d", found, at, n)
		}
	}
}

func (c *handClock) timersAt(at time.Duration) (n int, more <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for timer := range c.timers {
		if timer.at == at {
			n++
		}
	}
	return n, c.more
}

// advance moves the clock, and fires the timers that are due.
func (c *handClock) advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now += d
	for timer := range c.timers {
		if timer.at <= c.now {
			delete(c.timers, timer)
			timer.c <- time.Time{}
		}
	}
}

type handTimer struct {
	clock *handClock
	at    time.Duration
	c     chan time.Time
}

func (t *handTimer) C() <-chan time.Time { return t.c }
func (t *handTimer) Stop() bool {
	t.clock.mu.Lock()
	defer t.clock.mu.Unlock()
	_, running := t.clock.timers[t]
	delete(t.clock.timers, t)
	return running
}
func (t *handTimer) Reset(d time.Duration) bool {
	running := t.Stop()
	t.clock.mu.Lock()
	defer t.clock.mu.Unlock()
	t.at = t.clock.now + d
	t.clock.timers[t] = struct{}{}
	close(t.clock.more)
	t.clock.more = make(chan struct{})
	return running
}
