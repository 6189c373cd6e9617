package transport_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// serveCalls serves RPC calls on a test node.
func serveCalls(t testing.TB, s *station, h transport.Handler) {
	ln := s.mux.Open(transport.ALPNRPC)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- transport.ServeCalls(ctx, ln, h, s.clock, discard) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("ServeCalls: %v", err)
		}
	})
}

func (s *station) client(t testing.TB, local transport.Handler) *transport.Client {
	c := transport.NewClient(transport.ClientConfig{Self: s.id, Local: local, Dial: s.dialer.To(transport.ALPNRPC)})
	t.Cleanup(c.Close)
	return c
}

// echo answers a LogRequest with the caller's id, the method and the requested stream.
func echo(_ context.Context, from task.NodeID, method transport.Method, body []byte) (any, error) {
	var q transport.LogRequest
	if err := transport.Decode(body, &q); err != nil {
		return nil, err
	}
	return &transport.LogReply{Data: []byte(string(from) + " " + string(method) + " " + q.Stream), Next: q.From + 1, Done: true}, nil
}

func TestLocalAndRemoteCallsBehaveAlike(t *testing.T) {
	l := newLAN(t, "home")
	a, b := l.station(t, "a"), l.station(t, "b")
	problem := task.NewProblem(task.ErrStaleFence, "too late.", "let go")
	problem.Diagnostics = []task.Diagnostic{{Line: 3, Message: "x"}}
	fail := map[transport.Method]error{
		"stale": problem, "wrapped": fmt.Errorf("renew: %w", task.ErrNotFound), "other": errors.New("boom"),
		"leader": fmt.Errorf("no: %w", task.ErrNoLeader), "big": task.ErrTooLarge,
	}
	h := transport.HandlerFunc(func(ctx context.Context, from task.NodeID, m transport.Method, body []byte) (any, error) {
		switch {
		case fail[m] != nil:
			return nil, fail[m]
		case m == "nothing":
			return nil, nil
		}
		return echo(ctx, from, m, body)
	})
	serveCalls(t, b, h)
	c := a.client(t, h)
	for _, to := range []task.NodeID{a.id, b.id} {
		var reply transport.LogReply
		err := c.Call(t.Context(), to, transport.MethodReadLog, &transport.LogRequest{Stream: "stderr", From: 1 << 40}, &reply)
		if want := string(a.id) + " log.read stderr"; err != nil || string(reply.Data) != want || reply.Next != 1<<40+1 || !reply.Done {
			t.Errorf("reply %+v, %v; want %q", reply, err, want)
		}
		for m, sent := range fail {
			err := c.Call(t.Context(), to, m, &transport.Ack{}, &reply)
			p, ok := errors.AsType[*task.Problem](err)
			if want := task.Explain(sent); !ok || p.Error() != want.Error() || p.Code != want.Code || p.Hint != want.Hint ||
				p.Retryable != want.Retryable || len(p.Diagnostics) != len(want.Diagnostics) {
				t.Errorf("%s: %+v, want %+v", m, err, want)
			}
		}
		if err := c.Call(t.Context(), to, "stale", &transport.Ack{}, nil); !errors.Is(err, task.ErrStaleFence) {
			t.Errorf("sentinel is lost: %v", err)
		}
		if err := c.Call(t.Context(), to, "nothing", nil, nil); err != nil {
			t.Errorf("empty call: %v", err)
		}
		if err := c.Call(t.Context(), to, "x", "no message", &reply); !errors.Is(err, task.ErrInvalid) {
			t.Errorf("a request of another kind: %v", err)
		}
	}
}

func TestMessagesAreBounded(t *testing.T) {
	tier.Slow(t)
	l := newLAN(t, "home")
	a, b := l.station(t, "a"), l.station(t, "b")
	big := make([]byte, transport.MaxMessageBytes)
	var served atomic.Int32
	h := transport.HandlerFunc(func(context.Context, task.NodeID, transport.Method, []byte) (any, error) {
		served.Add(1)
		return &transport.LogReply{Data: big}, nil
	})
	serveCalls(t, b, h)
	c := a.client(t, h)
	for _, to := range []task.NodeID{a.id, b.id} {
		if err := c.Call(t.Context(), to, "x", &transport.LogReply{Data: big}, nil); !errors.Is(err, task.ErrTooLarge) || served.Load() != 0 {
			t.Errorf("request too large: %v, served %d times", err, served.Load())
		}
		if err := c.Call(t.Context(), to, "x", &transport.Ack{}, nil); !errors.Is(err, task.ErrTooLarge) {
			t.Errorf("answer too large: %v", err)
		}
		served.Store(0)
	}
	// A peer sends an oversized message, with and without announcing its length.
	h2 := &http.Transport{Protocols: &http.Protocols{}, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return a.dialer.Dial(ctx, b.id, transport.ALPNRPC)
	}}
	h2.Protocols.SetUnencryptedHTTP2(true)
	defer h2.CloseIdleConnections()
	for _, announced := range []int64{transport.MaxMessageBytes + 1, -1} {
		req, err := http.NewRequestWithContext(t.Context(), "POST", "http://b/rpc/x", &endless{n: transport.MaxMessageBytes + 1})
		if err != nil {
			t.Fatal(err)
		}
		req.ContentLength = announced
		resp, err := h2.RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}
		if resp.StatusCode != http.StatusRequestEntityTooLarge || served.Load() != 0 {
			t.Errorf("announced %d: status %d, served %d times", announced, resp.StatusCode, served.Load())
		}
		_ = resp.Body.Close()
	}
}

type endless struct{ n int }

func (z *endless) Read(b []byte) (int, error) {
	if z.n == 0 {
		return 0, io.EOF
	}
	n := min(len(b), z.n)
	z.n -= n
	return n, nil
}
func (z *endless) Close() error { return nil }

func TestUnreachableNamesNodeAndReason(t *testing.T) {
	l := newLAN(t, "home")
	a, b := l.station(t, "a"), l.station(t, "b")
	c := transport.NewClient(transport.ClientConfig{
		Self: a.id, Dial: a.dialer.To(transport.ALPNRPC), Name: func(task.NodeID) string { return "mini-1" },
	})
	defer c.Close()
	nobody := refusingAddr(t)
	l.move(b.id, nobody)
	err := c.Call(t.Context(), b.id, "x", nil, nil)
	if want := "cannot reach mini-1 (" + nobody + ": connection refused)"; err == nil || err.Error() != want {
		t.Errorf("%v, want %s", err, want)
	}
	if !errors.Is(err, task.ErrNoLeader) || !transport.PortClosed(err) || !task.Explain(err).Retryable {
		t.Errorf("%v is not ErrNoLeader and ECONNREFUSED", err)
	}
	l.move(b.id, b.addr)
	if err := c.Call(t.Context(), b.id, "x", nil, nil); !errors.Is(err, transport.ErrNotRunning) || !errors.Is(err, task.ErrNoLeader) {
		t.Errorf("nobody serves calls: %v", err)
	}
	l.remove(b.id)
	if err := c.Call(t.Context(), b.id, "x", nil, nil); !errors.Is(err, transport.ErrRemoved) {
		t.Errorf("removed: %v", err)
	}
}

// parked is a handler that blocks each call until its context ends, and reports the cause.
type parked struct{ begun, ended chan error }

func (p parked) ServeCall(ctx context.Context, _ task.NodeID, _ transport.Method, _ []byte) (any, error) {
	p.begun <- nil
	<-ctx.Done()
	p.ended <- ctx.Err()
	return nil, ctx.Err()
}

func TestCancellingACallCancelsItsHandler(t *testing.T) {
	l := newLAN(t, "home")
	a, b := l.station(t, "a"), l.station(t, "b")
	h := parked{make(chan error, 1), make(chan error, 1)}
	serveCalls(t, b, h)
	c := a.client(t, h)
	enough := errors.New("enough")
	for _, to := range []task.NodeID{a.id, b.id} {
		ctx, cancel := context.WithCancelCause(t.Context())
		failed := make(chan error, 1)
		go func() { failed <- c.Call(ctx, to, "poll", nil, nil) }()
		<-h.begun
		cancel(enough)
		if err := <-failed; !errors.Is(err, enough) || !errors.Is(err, task.ErrNoLeader) {
			t.Errorf("call: %v, want the cause of its end", err)
		}
		<-h.ended
	}
}

func TestCallsShareOneConnection(t *testing.T) {
	tier.Medium(t)
	l := newLAN(t, "home")
	a, b := l.station(t, "a"), l.station(t, "b")
	serveCalls(t, b, transport.HandlerFunc(echo))
	var dials atomic.Int32
	c := transport.NewClient(transport.ClientConfig{Self: a.id, Dial: func(ctx context.Context, id task.NodeID) (net.Conn, error) {
		dials.Add(1)
		return a.dialer.Dial(ctx, id, transport.ALPNRPC)
	}})
	defer c.Close()
	var wg sync.WaitGroup
	for range 2000 {
		wg.Go(func() {
			var reply transport.LogReply
			if err := c.Call(t.Context(), b.id, "x", &transport.LogRequest{}, &reply); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if dials.Load() != 1 {
		t.Errorf("%d connections for 2000 calls at once", dials.Load())
	}
}

// After a node's address changes, pending calls on the old connection fail, and the next call uses the new address.
func TestDroppedPeerIsDialledAnew(t *testing.T) {
	l := newLAN(t, "home")
	a, b := l.station(t, "a"), l.station(t, "b")
	h := parked{make(chan error, 1), make(chan error, 100)}
	serveCalls(t, b, transport.HandlerFunc(func(ctx context.Context, from task.NodeID, m transport.Method, body []byte) (any, error) {
		if m == "park" {
			return h.ServeCall(ctx, from, m, body)
		}
		return &transport.Ack{Seq: 7}, nil
	}))
	c := a.client(t, nil)
	for round := range 20 {
		way := newTap(t, b.addr)
		l.move(b.id, way.addr)
		failed := make(chan error, 1)
		go func() { failed <- c.Call(t.Context(), b.id, "park", nil, nil) }()
		select {
		case <-h.begun:
		case err := <-failed:
			t.Fatalf("round %d: %v", round, err)
		}
		if round%2 == 0 {
			l.move(b.id, b.addr)
			way.mu.Lock()
			way.cut = true // the old connection now hangs without an error
			way.mu.Unlock()
		}
		c.DropPeer(b.id)
		if err := <-failed; !errors.Is(err, task.ErrNoLeader) {
			t.Fatalf("call over the dropped connection: %v", err)
		}
		var reply transport.Ack
		if err := c.Call(t.Context(), b.id, "x", nil, &reply); err != nil || reply.Seq != 7 {
			t.Fatalf("call after the drop: %+v, %v", reply, err)
		}
		c.DropPeer(b.id)
	}
}

// Calls to a sleeping peer end even without a deadline, because the peer answers no pings.
func TestSleepingPeerIsNoticed(t *testing.T) {
	for _, asleep := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			n := memnet.New()
			defer n.Close()
			a, b := n.Host("a"), n.Host("b")
			clock := memnet.NewClock()
			h := parked{make(chan error, 1), make(chan error, 1)}
			ctx, cancel := context.WithCancel(t.Context())
			served := make(chan error, 1)
			ln := b.Listen("rpc")
			go func() { served <- transport.ServeCalls(ctx, ln, h, clock, discard) }()
			c := transport.NewClient(transport.ClientConfig{Self: "a", Dial: func(ctx context.Context, id task.NodeID) (net.Conn, error) {
				return a.Dial(ctx, id, "rpc")
			}})
			failed := make(chan error, 1)
			go func() { failed <- c.Call(t.Context(), "b", "poll", nil, nil) }()
			<-h.begun
			if asleep {
				n.Cut("a", "b")
			}
			select {
			case err := <-failed:
				if !asleep || !errors.Is(err, task.ErrNoLeader) {
					t.Errorf("asleep %v: %v", asleep, err)
				}
				if clock.Awake() > 15*time.Second {
					t.Errorf("noticed after %v", clock.Awake())
				}
			case <-time.After(time.Hour):
				if asleep {
					t.Error("a parked call waits for a sleeping peer for ever")
				}
			}
			select {
			case <-h.ended: // the server has also noticed the dead connection
			case <-time.After(time.Minute):
				if asleep {
					t.Error("a parked call is held for a sleeping peer for ever")
				}
			}
			c.Close()
			cancel()
			if err := <-served; err != nil {
				t.Error(err)
			}
		})
	}
}

// countedConn counts the writes to a connection.
type countedConn struct {
	net.Conn
	writes *atomic.Int64
}

func (c countedConn) Write(b []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(b)
}

func TestConnectionOfPingsIsQuietAndIsReplacedWhenDead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		clock, ln := memnet.NewClock(), n.Host("b").Listen("rpc")
		answer := transport.HandlerFunc(func(context.Context, task.NodeID, transport.Method, []byte) (any, error) {
			return &transport.PingReply{}, nil
		})
		ctx, stop := context.WithCancel(t.Context())
		var server sync.WaitGroup
		defer server.Wait()
		defer stop()
		server.Go(func() { _ = transport.ServeCalls(ctx, ln, answer, clock, discard) })
		a := n.Host("a")
		a.Move("10.0.0.1:7420")
		var writes, dials atomic.Int64
		c := transport.NewClient(transport.ClientConfig{Self: "a", Clock: clock, Dial: func(ctx context.Context, id task.NodeID) (net.Conn, error) {
			dials.Add(1)
			conn, err := a.Dial(ctx, id, "rpc")
			return countedConn{conn, &writes}, err
		}})
		defer c.Close()
		answers := func() bool { return transport.PingAll(ctx, c, clock, time.Second, []task.NodeID{"b"})["b"] != nil }
		if !answers() {
			t.Fatal("no answer to the first ping")
		}
		synctest.Wait()
		before := writes.Load()
		time.Sleep(time.Minute)
		if sent := writes.Load() - before; sent > 1 {
			t.Errorf("%d writes in an idle minute", sent)
		}

		n.Cut("a", "b")
		if answers() {
			t.Fatal("an answer across a cut")
		}
		n.Heal()
		time.Sleep(time.Second) // the late answer arrives
		if !answers() || dials.Load() != 1 {
			t.Errorf("after a late answer: %d connections, want no new one", dials.Load())
		}

		a.Move("10.0.0.2:7420")
		if answers() {
			t.Fatal("an answer on a dead connection")
		}
		if !answers() || dials.Load() != 2 {
			t.Errorf("right after a failed ping: no answer, or %d connections instead of a second one", dials.Load())
		}
		for range 30 {
			time.Sleep(10 * time.Second)
			if !answers() || dials.Load() != 3 {
				t.Fatalf("later: no answer, or %d connections instead of a third one", dials.Load())
			}
		}
		synctest.Wait()
		before = writes.Load()
		time.Sleep(time.Minute)
		if sent := writes.Load() - before; sent > 1 {
			t.Errorf("%d writes in an idle minute after the failure", sent)
		}
	})
}

// A router or a relay may lose a connection without a word to either end.
func TestFirstPingAfterALongSilenceIsAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		clock, ln := memnet.NewClock(), n.Host("b").Listen("rpc")
		answer := transport.HandlerFunc(func(context.Context, task.NodeID, transport.Method, []byte) (any, error) {
			return &transport.PingReply{}, nil
		})
		ctx, stop := context.WithCancel(t.Context())
		var server sync.WaitGroup
		defer server.Wait()
		defer stop()
		server.Go(func() { _ = transport.ServeCalls(ctx, ln, answer, clock, discard) })
		a := n.Host("a")
		a.Move("10.0.0.1:7420")
		var writes, dials atomic.Int64
		c := transport.NewClient(transport.ClientConfig{Self: "a", Clock: clock, Dial: func(ctx context.Context, id task.NodeID) (net.Conn, error) {
			dials.Add(1)
			conn, err := a.Dial(ctx, id, "rpc")
			return countedConn{conn, &writes}, err
		}})
		defer c.Close()
		answers := func() bool { return transport.PingAll(ctx, c, clock, time.Second, []task.NodeID{"b"})["b"] != nil }
		for _, pause := range []time.Duration{0, 44 * time.Second, 170 * time.Second} {
			time.Sleep(pause)
			if !answers() || dials.Load() != 1 {
				t.Fatalf("after %s without a call: no answer, or a sound connection was replaced (%d dials)", pause, dials.Load())
			}
		}

		synctest.Wait()
		before := writes.Load()
		a.Move("10.0.0.2:7420")
		time.Sleep(time.Minute)
		if writes.Load() != before || dials.Load() != 1 {
			t.Errorf("%d writes and %d dials without a call", writes.Load()-before, dials.Load()-1)
		}
		first := answers()
		second := answers()
		if !first || !second || dials.Load() != 2 {
			t.Errorf("a minute after the loss: no answer, or %d dials instead of one", dials.Load()-1)
		}
	})
}

// A machine that is short of CPU time needs longer for a handshake than a ping waits. The next ping must use that connection, because one
// more handshake could take the rest of the seconds in which the machine has to hand over its vote.
func TestPingUsesTheHandshakeThatAnEarlierPingBegan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		clock, ln := memnet.NewClock(), n.Host("b").Listen("rpc")
		answer := transport.HandlerFunc(func(context.Context, task.NodeID, transport.Method, []byte) (any, error) {
			return &transport.PingReply{}, nil
		})
		ctx, stop := context.WithCancel(t.Context())
		var server sync.WaitGroup
		defer server.Wait()
		defer stop()
		server.Go(func() { _ = transport.ServeCalls(ctx, ln, answer, clock, discard) })
		var dials atomic.Int64
		c := transport.NewClient(transport.ClientConfig{Self: "a", Dial: func(ctx context.Context, id task.NodeID) (net.Conn, error) {
			dials.Add(1)
			time.Sleep(1500 * time.Millisecond)
			return n.Host("a").Dial(ctx, id, "rpc")
		}})
		defer c.Close()
		answers := func() bool { return transport.PingAll(ctx, c, clock, time.Second, []task.NodeID{"b"})["b"] != nil }
		if answers() {
			t.Fatal("an answer before the handshake has ended")
		}
		if !answers() || dials.Load() != 1 {
			t.Errorf("the second ping got no answer, or needed its own handshake: %d dials", dials.Load())
		}
		time.Sleep(time.Minute) // until no dial is under way
	})
}

func TestClassroomAsksForTheLeaderWithoutADial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		clock, ln := memnet.NewClock(), n.Host("voter").Listen("rpc")
		answer := transport.HandlerFunc(func(context.Context, task.NodeID, transport.Method, []byte) (any, error) {
			return &transport.WhoReply{}, nil
		})
		ctx, stop := context.WithCancel(t.Context())
		var server sync.WaitGroup
		defer server.Wait()
		defer stop()
		server.Go(func() { _ = transport.ServeCalls(ctx, ln, answer, clock, discard) })
		var dials atomic.Int64
		c := transport.NewClient(transport.ClientConfig{Self: "a", Clock: clock, IsLarge: func() bool { return true },
			Dial: func(ctx context.Context, id task.NodeID) (net.Conn, error) {
				dials.Add(1)
				return n.Host("a").Dial(ctx, id, "rpc")
			}})
		defer c.Close()
		answers := func(method transport.Method) bool {
			return len(transport.CallAll[transport.WhoReply](ctx, c, clock, time.Second, []task.NodeID{"voter"}, method, &transport.WhoRequest{})) == 1
		}
		if !answers(transport.MethodPing) || !answers(transport.MethodWho) || dials.Load() != 1 {
			t.Fatalf("a ping and a question have taken %d dials", dials.Load())
		}
		n.Cut("a", "voter")
		for range 5 {
			answers(transport.MethodWho)
		}
		if dials.Load() != 1 {
			t.Errorf("a voter that is 5 s late was dialled %d times", dials.Load()-1)
		}
		answers(transport.MethodWho)
		answers(transport.MethodWho) // before the network heals, because a late answer would spare the dial
		if dials.Load() != 2 {
			t.Errorf("after six questions without an answer: %d dials, want a second one", dials.Load())
		}
		n.Heal()
		if !answers(transport.MethodWho) {
			t.Error("no answer after the network has healed")
		}
	})
}

func TestShutdownCancelsPendingCalls(t *testing.T) {
	l := newLAN(t, "home")
	a, b := l.station(t, "a"), l.station(t, "b")
	h := parked{make(chan error, 1), make(chan error, 1)}
	ctx, cancel := context.WithCancel(t.Context())
	served := make(chan error, 1)
	ln := b.mux.Open(transport.ALPNRPC)
	go func() { served <- transport.ServeCalls(ctx, ln, h, b.clock, discard) }()
	c := a.client(t, nil)
	failed := make(chan error, 1)
	go func() { failed <- c.Call(t.Context(), b.id, "poll", nil, nil) }()
	<-h.begun
	cancel()
	if err := <-served; err != nil {
		t.Errorf("ServeCalls: %v", err)
	}
	<-h.ended
	if err := <-failed; err == nil {
		t.Error("the call succeeded")
	}
	if err := c.Call(t.Context(), b.id, "poll", nil, nil); !errors.Is(err, transport.ErrNotRunning) {
		t.Errorf("a call afterwards: %v", err)
	}
}

func TestCallsNeedAnIdentity(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0") // this listener does not authenticate its peers
	if err != nil {
		t.Fatal(err)
	}
	clock := memnet.NewClock()
	background(t, func(ctx context.Context) error {
		return transport.ServeCalls(ctx, ln, transport.HandlerFunc(echo), clock, discard)
	})
	c := transport.NewClient(transport.ClientConfig{Self: "a", Dial: func(ctx context.Context, _ task.NodeID) (net.Conn, error) {
		return transport.DialTCP(ctx, ln.Addr().String())
	}})
	defer c.Close()
	if err := c.Call(t.Context(), "b", "x", nil, nil); !errors.Is(err, task.ErrNotAllowed) {
		t.Errorf("a call by nobody: %v", err)
	}
}

func BenchmarkCall(b *testing.B) {
	l := newLAN(b, "home")
	one, two := l.station(b, "a"), l.station(b, "b")
	serveCalls(b, two, transport.HandlerFunc(echo))
	c := one.client(b, nil)
	text := strings.Repeat("x", 100)
	b.SetParallelism(64)
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			var reply transport.LogReply
			if err := c.Call(context.Background(), two.id, "x", &transport.LogRequest{Stream: text}, &reply); err != nil {
				b.Fatal(err)
			}
		}
	})
}
