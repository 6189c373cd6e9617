package transport_test

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/join"
)

// openBody is a request body whose reads block until it is closed.
type openBody struct{ ctx context.Context }

func (b openBody) Read([]byte) (int, error) { <-b.ctx.Done(); return 0, b.ctx.Err() }

// attacker speaks HTTP/2 on a connection of its own, without a certificate.
func attacker(t *testing.T) *http.Transport {
	h := &http.Transport{ForceAttemptHTTP2: true, MaxConnsPerHost: 1, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	t.Cleanup(h.CloseIdleConnections)
	return h
}

// begin starts a request that announces a body of size bytes but never sends it.
func begin(ctx context.Context, h *http.Transport, url string, size int64) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, openBody{ctx})
	if err != nil {
		return
	}
	r.ContentLength = size
	if resp, err := h.RoundTrip(r); err == nil {
		_ = resp.Body.Close()
	}
}

// hostile is a member under attack by anonymous callers, with a second member and a client that keep using it.
type hostile struct {
	*station
	lan     *lan
	url     string       // for the attackers
	parked  atomic.Int32 // the number of pairing polls that the server is holding
	caller  *transport.Client
	clients http.RoundTripper
}

// connFrom is a connection that seems to come from a given address.
type connFrom struct {
	net.Conn
	source net.IP
}

func (c connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: c.source} }

// passOn offers the connections of a port to a queue, as if they came from source. Not all systems have a second loopback address.
func passOn(t *testing.T, port net.Listener, to *transport.ConnQueue, source net.IP) {
	background(t, func(ctx context.Context) error {
		context.AfterFunc(ctx, func() { _ = port.Close() })
		for ctx.Err() == nil {
			conn, err := port.Accept()
			if err == nil {
				to.Offer(ctx, connFrom{conn, source})
			}
		}
		return nil
	})
}

// underAttack gives the attackers an address of their own. From that of another caller, their newer connections would rightly displace
// the caller's.
func underAttack(t *testing.T) *hostile {
	forCallers := loopbackPort(t)
	forAttackers := loopbackPort(t)
	both := transport.NewConnQueue(context.Background(), forCallers.Addr())
	passOn(t, forCallers, both, net.IPv4(127, 0, 0, 1))
	passOn(t, forAttackers, both, net.IPv4(127, 0, 0, 2))
	l := newLAN(t, "home")
	a := l.station(t, "a")
	b := l.stationAt(t, both, l.member(t, "b"), nil)
	h := &hostile{station: b, lan: l, url: "https://" + forAttackers.Addr().String()}
	background(t, func(ctx context.Context) error {
		return transport.Serve(ctx, b.mux, transport.Services{
			Calls: transport.HandlerFunc(func(ctx context.Context, _ task.NodeID, m transport.Method, _ []byte) (any, error) {
				if m != transport.MethodRenew {
					h.parked.Add(1)
					<-ctx.Done()
				}
				return &transport.Ack{Seq: 7}, nil
			}),
			API: answers200, Clock: b.clock, Log: discard,
			Join: join.Handler(func(context.Context, join.Request, string) (join.Reply, error) {
				return join.Reply{}, task.ErrNotAllowed
			}),
			Pair: join.PairHandler(func(ctx context.Context, _ join.PairRequest, _ string) (join.PairReply, error) {
				h.parked.Add(1)
				defer h.parked.Add(-1)
				<-ctx.Done()
				return join.PairReply{}, ctx.Err()
			}),
		})
	})
	h.caller, h.clients = a.client(t, nil), doorOf(t, l.client(t, "anna@laptop"), b)
	awaitServing(t, b)
	return h
}

// serves checks that the member still answers lease renewals, clients and new anonymous callers.
func (h *hostile) serves(t *testing.T) {
	t.Helper()
	var reply transport.Ack
	if err := h.caller.Call(t.Context(), h.id, transport.MethodRenew, nil, &reply); err != nil || reply.Seq != 7 {
		t.Errorf("a renewal: %+v, %v", reply, err)
	}
	if err := ask(t, h.clients, "/v1/status"); err != nil {
		t.Errorf("a client: %v", err)
	}
	if got, err := get(t, h.station, "/healthz"); err != nil || got != 200 {
		t.Errorf("a stranger: %d, %v", got, err)
	}
}

// Resetting a request while its body is being read must not crash the process.
func TestResetRequestsDoNotCrashTheServer(t *testing.T) {
	tier.Slow(t)
	h := underAttack(t)
	for _, path := range []string{"/healthz", "/v1/join", "/v1/pair"} {
		var all sync.WaitGroup
		for range 4 {
			evil := attacker(t)
			all.Go(func() {
				for range 100 {
					ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
					begin(ctx, evil, h.url+path, 1)
					cancel()
				}
			})
		}
		all.Wait()
	}
	h.serves(t)
}

// The server handles only a few anonymous requests at a time, and they do not delay other callers.
func TestAnonymousConnectionsAreLimited(t *testing.T) {
	tier.Slow(t)
	h := underAttack(t)
	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	defer all.Wait()
	defer cancel()
	const connections, streams = 20, 50
	question := `{"id":"0123456789abcdef","share":"` + strings.Repeat("A", 43) + `="}`
	for range connections {
		evil := attacker(t)
		for range streams {
			all.Go(func() {
				r, err := http.NewRequestWithContext(ctx, http.MethodPost, h.url+"/v1/pair", strings.NewReader(question))
				if err != nil {
					return
				}
				if resp, err := evil.RoundTrip(r); err == nil {
					_ = resp.Body.Close()
				}
			})
			all.Go(func() { begin(ctx, evil, h.url+"/v1/join", 10_000) })
		}
	}
	eventually(t, func() bool { return h.parked.Load() > 0 }, "control: no question is held")
	h.serves(t)
	most := transport.DefaultMuxLimits().AnonymousPerAddr * transport.AnonymousStreams
	eventually(t, func() bool { return int(h.parked.Load()) <= most }, "too many questions of strangers are held") // requests on closed connections are cancelled
}

// The body of an anonymous request has a small size limit.
func TestAnonymousRequestsAreLimited(t *testing.T) {
	h := underAttack(t)
	evil := attacker(t)
	for _, size := range []int{100, 20_000} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, h.url+"/v1/join", strings.NewReader(strings.Repeat("[", size)))
		if err != nil {
			t.Fatal(err)
		}
		resp, err := evil.RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if resp.StatusCode != http.StatusBadRequest || strings.Contains(string(text), "too large") != (size > 16<<10) {
			t.Errorf("a body of %d bytes: %d %s", size, resp.StatusCode, text)
		}
	}
}

// A client with too many connections loses its oldest one. Other callers lose none.
func TestClientOverItsLimitLosesOnlyItsOwnConnections(t *testing.T) {
	tier.Slow(t)
	h := underAttack(t)
	greedy := tlsPair(t, h.lan.client(t, "greedy@pc"))
	var open []net.Conn
	defer func() {
		for _, c := range open {
			_ = c.Close()
		}
	}()
	for range transport.DefaultMuxLimits().PerClient + 1 {
		c, err := tls.Dial("tcp", h.addr, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"http/1.1"}, Certificates: []tls.Certificate{greedy}})
		if err != nil {
			t.Fatal(err)
		}
		open = append(open, c)
	}
	ended(t, open[0])
	h.serves(t)
}

// jammed is a connection whose writes can be made to block.
type jammed struct {
	net.Conn
	full   atomic.Bool
	closed chan struct{}
	once   sync.Once
}

func (c *jammed) Write(b []byte) (int, error) {
	if c.full.Load() {
		<-c.closed
		return 0, net.ErrClosed
	}
	return c.Conn.Write(b)
}

func (c *jammed) Close() error {
	c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}

// Lease renewals still succeed while the connection that carries the other calls is blocked.
func TestRenewalsWaitForNoOtherCall(t *testing.T) {
	l := newLAN(t, "home")
	a, b := l.station(t, "a"), l.station(t, "b")
	serveCalls(t, b, transport.HandlerFunc(func(context.Context, task.NodeID, transport.Method, []byte) (any, error) {
		return &transport.Ack{Seq: 7}, nil
	}))
	var first *jammed
	c := transport.NewClient(transport.ClientConfig{Self: a.id, Dial: func(ctx context.Context, id task.NodeID) (net.Conn, error) {
		conn, err := a.dialer.Dial(ctx, id, transport.ALPNRPC)
		if err == nil && first == nil {
			first = &jammed{Conn: conn, closed: make(chan struct{})}
			return first, nil
		}
		return conn, err
	}})
	defer c.Close()
	if err := c.Call(t.Context(), b.id, transport.MethodAPI, nil, nil); err != nil {
		t.Fatal(err)
	}
	first.full.Store(true)
	ctx, cancel := context.WithCancel(t.Context())
	stuck := make(chan error, 1)
	go func() { stuck <- c.Call(ctx, b.id, transport.MethodAPI, nil, nil) }()
	var reply transport.Ack
	if err := c.Call(t.Context(), b.id, transport.MethodRenew, nil, &reply); err != nil || reply.Seq != 7 {
		t.Errorf("a renewal: %+v, %v", reply, err)
	}
	cancel()
	if err := <-stuck; err == nil {
		t.Error("control: the other connection still works")
	}
}

// A panic in the handler of an anonymous request fails only that request.
func TestAPanicEndsOneRequest(t *testing.T) {
	l := newLAN(t, "home")
	b := l.station(t, "b")
	serveWeb(t, b, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("boom") }))
	for range 2 {
		if got, err := get(t, b, "/v1/join"); err != nil || got != http.StatusInternalServerError {
			t.Errorf("%d, %v", got, err)
		}
	}
}
