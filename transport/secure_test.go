package transport_test

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
)

func TestDialledNodesKnowEachOther(t *testing.T) {
	l := newLAN(t, "home")
	a, b := l.station(t, "a"), l.station(t, "b")
	for _, alpn := range []string{transport.ALPNRaft, transport.ALPNGossip, transport.ALPNRPC} {
		ln := b.mux.Open(alpn)
		out := dial(t, a, b.id, alpn)
		in := accept(t, ln)
		if transport.PeerID(out) != b.id || transport.PeerID(in) != a.id {
			t.Errorf("%s: %q and %q think they talk to %q and %q", alpn, a.id, b.id, transport.PeerID(out), transport.PeerID(in))
		}
		go func() { _, _ = out.Write([]byte("hello")) }()
		buf := make([]byte, 5)
		if _, err := io.ReadFull(in, buf); err != nil || string(buf) != "hello" {
			t.Errorf("%s: read %q, %v", alpn, buf, err)
		}
	}
}

// DHCP has given a node's address to another node. As a control, DialAddr accepts any node and succeeds at that address.
func TestAnotherNodeAtTheAddressIsRefused(t *testing.T) {
	l := newLAN(t, "home")
	a, b, c := l.station(t, "a"), l.station(t, "b"), l.station(t, "c")
	countAt(t, c.mux.Open(transport.ALPNRaft))
	l.move(b.id, c.addr)

	_, err := a.dialer.Dial(t.Context(), b.id, transport.ALPNRaft)
	if !errors.Is(err, transport.ErrWrongNode) {
		t.Fatalf("dial of b at c's address: %v, want ErrWrongNode", err)
	}
	if r := a.refusals(); len(r) != 1 || r[0].By != a.id || r[0].To != c.id {
		t.Errorf("refusals %v, want one by a of c", r)
	}
	conn, err := a.dialer.DialAddr(t.Context(), c.addr, transport.ALPNRaft)
	if err != nil {
		t.Fatalf("control: without an identity to check %v, want a connection", err)
	}
	_ = conn.Close()

	// The dial succeeds if the address book has the right address after the wrong one.
	countAt(t, b.mux.Open(transport.ALPNRaft))
	l.move(b.id, c.addr, b.addr)
	if conn := dial(t, a, b.id, transport.ALPNRaft); transport.PeerID(conn) != b.id {
		t.Errorf("reached %s", transport.PeerID(conn))
	}
}

func TestDialTriesAllAddresses(t *testing.T) {
	l := newLAN(t, "home")
	a, b := l.stationOf(t, l.member(t, "a"), memnet.NewClock()), l.station(t, "b")
	countAt(t, b.mux.Open(transport.ALPNRaft))
	silent, err := net.Listen("tcp", "127.0.0.1:0") // accepts connections but never responds
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	l.move(b.id, refusingAddr(t), silent.Addr().String(), b.addr)
	if conn := dial(t, a, b.id, transport.ALPNRaft); transport.PeerID(conn) != b.id {
		t.Errorf("reached %s", transport.PeerID(conn))
	}

	l.move(b.id, refusingAddr(t))
	_, err = a.dialer.Dial(t.Context(), b.id, transport.ALPNRaft)
	if !transport.PortClosed(err) {
		t.Errorf("dial of a closed port: %v", err)
	}
	l.move(b.id)
	if _, err = a.dialer.Dial(t.Context(), b.id, transport.ALPNRaft); err == nil || err.Error() != "no address of the node is known" {
		t.Errorf("dial of an unknown node: %v", err)
	}
	l.move(b.id, silent.Addr().String())
	ctx, cancel := context.WithCancelCause(t.Context())
	gone := errors.New("given up")
	cancel(gone)
	if _, err = a.dialer.Dial(ctx, b.id, transport.ALPNRaft); !errors.Is(err, gone) {
		t.Errorf("dial with an ended context: %v", err)
	}
}

// refusingAddr is an address at which nobody listens.
func refusingAddr(t *testing.T) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	return ln.Addr().String()
}

// The second address is dialled before the dial to the first one times out.
func TestAddressesAreDialledInParallel(t *testing.T) {
	l := newLAN(t, "home")
	clock := newHandClock()
	a, b := l.stationOf(t, l.member(t, "a"), clock), l.station(t, "b")
	countAt(t, b.mux.Open(transport.ALPNRaft))
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	l.move(b.id, silent.Addr().String(), b.addr)
	done := make(chan error, 1)
	go func() {
		conn, err := a.dialer.Dial(t.Context(), b.id, transport.ALPNRaft)
		if err == nil {
			_ = conn.Close()
		}
		done <- err
	}()
	clock.awaitTimers(t, 1, transport.DialStagger)
	clock.advance(transport.DialStagger)
	if err := <-done; err != nil {
		t.Error(err)
	}
}

func TestRefusalReasonsRoundTrip(t *testing.T) {
	odd := errors.New("the moon is full")
	for _, reason := range []error{nil, transport.ErrRemoved, transport.ErrNotRunning, identity.ErrWrongCluster, odd} {
		var wire bytes.Buffer
		if err := transport.WriteVerdict(&wire, reason); err != nil {
			t.Fatal(err)
		}
		err := transport.ReadVerdict(&wire, "by", "to")
		r, refused := errors.AsType[*transport.Refusal](err)
		switch {
		case reason == nil && err != nil:
			t.Errorf("welcome became %v", err)
		case reason == nil:
		case !refused || r.By != "by" || r.To != "to":
			t.Errorf("%v became %v", reason, err)
		case reason != odd && !errors.Is(err, reason), reason == odd && r.Reason.Error() != odd.Error():
			t.Errorf("%v became %v", reason, err)
		}
	}
	if err := transport.ReadVerdict(bytes.NewReader([]byte{4, 9, 'x'}), "by", "to"); err == nil {
		t.Error("half a verdict was taken")
	}
}

func TestSilentAddressTimesOut(t *testing.T) {
	l := newLAN(t, "home")
	clock := newHandClock()
	a, b := l.stationOf(t, l.member(t, "a"), clock), l.station(t, "b")
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	l.move(b.id, silent.Addr().String())
	failed := make(chan error, 1)
	go func() {
		_, err := a.dialer.Dial(t.Context(), b.id, transport.ALPNRaft)
		failed <- err
	}()
	if _, err := accept(t, silent).Read(make([]byte, 1)); err != nil {
		t.Fatalf("the handshake has not begun: %v", err)
	}
	clock.awaitTimers(t, 1, transport.DialTimeout)
	clock.advance(transport.DialTimeout)
	if err := <-failed; !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("dial of a silent address: %v", err)
	}
}

// Nodes can connect even if their clocks are wrong by more than a year, or were reset to 1970.
func TestWrongClocksDoNotMatter(t *testing.T) {
	const year = 400 * 24 * time.Hour
	since1970 := time.Since(time.Unix(0, 0))
	for name, off := range map[string][2]time.Duration{
		"ahead": {year, 0}, "behind": {-year, 0}, "apart": {-year, year}, "battery": {time.Minute - since1970, 0}, "far": {0, 100 * year},
	} {
		l := newLAN(t, "home")
		clocks := [2]*handClock{newHandClock(), newHandClock()}
		clocks[0].wrong, clocks[1].wrong = off[0], off[1]
		a, b := l.stationOf(t, l.member(t, "a"), clocks[0]), l.stationOf(t, l.member(t, "b"), clocks[1])
		countAt(t, b.mux.Open(transport.ALPNRaft))
		if _, err := a.dialer.Dial(t.Context(), b.id, transport.ALPNRaft); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		// Control: a certificate valid for one year would fail the standard verification.
		usual := &x509.Certificate{NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(365 * 24 * time.Hour)}
		valid := func(now time.Time) bool { return now.After(usual.NotBefore) && now.Before(usual.NotAfter) }
		if valid(a.clock.Wall()) && valid(b.clock.Wall()) {
			t.Errorf("%s: control: these clocks are not wrong", name)
		}
	}
	// The dates in a certificate from another issuer are ignored too.
	cert := tlsPair(t, newLAN(t, "home").member(t, "a")).Leaf
	if now := time.Now(); cert.NotBefore.Year() != 1970 || cert.NotAfter.Year() != 9999 || now.Before(cert.NotBefore) {
		t.Errorf("certificate from %v to %v", cert.NotBefore, cert.NotAfter)
	}
}
