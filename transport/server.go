package transport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

const (
	contentTypeMessage = "application/msgpack"
	pathCalls          = "/rpc/"
	PathJoin           = "/v1/join"
	PathPair           = "/v1/pair"
	PathLogin          = "/v1/login"
	pathHealth         = "/healthz"
)

const (
	// maxStreams is how many calls a peer may have open on its one connection, parked polls included.
	maxStreams = 10_000
	// streamWindow is the HTTP/2 flow control window of a stream. A smaller one would limit throughput on Wi-Fi with a 20 ms round trip.
	streamWindow = 2 << 20
	connWindow   = 4<<20 - 1 // the largest that net/http takes
	// A peer that is silent for pingAfter gets a ping, and is disconnected if it does not answer within pingWait. This ends the calls of a
	// sleeping machine.
	pingAfter = 5 * time.Second
	pingWait  = 5 * time.Second
	// The client closes an idle connection before the server does. Otherwise the close could race with a new call.
	idleClient = 2 * time.Minute
	idleServer = 3 * time.Minute
	// drainTimeout is how long calls under way may take to end when serving ends; their context has ended by then.
	drainTimeout = 2 * time.Second
	// clientWindow is the HTTP/2 flow control window of a client's connection.
	clientWindow = 256 << 10
)

// Services are what a node offers on its cluster port.
type Services struct {
	Calls Handler      // answers the calls of other nodes
	Files http.Handler // serves files to other nodes; nil = none
	API   http.Handler // of api.go, for clients with a certificate; ClientFrom returns who asks. /healthz for all
	Join  http.Handler // POST /v1/join, for all; see JoinHandler. nil = nobody can join here
	Pair  http.Handler // POST /v1/pair, for all; see PairHandler. nil = no pairing here
	Login http.Handler // POST /v1/login, for all; see LoginHandler. nil = nobody can log in here
	Web   http.Handler // pages for browsers, which have no certificate; nil = none
	Clock task.Clock
	Log   *slog.Logger
}

// Serve answers calls and HTTP on a mux until ctx ends. Parked calls end with it.
func Serve(ctx context.Context, m *Mux, s Services) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	calls, clients, anonymous := m.Open(ALPNRPC), m.Open(alpnHTTP2), m.Open(anonymousHTTP)
	parts := []func() error{
		func() error { return ServeCalls(ctx, calls, s.Calls, s.Clock, s.Log) },
		func() error { return serveHTTP(ctx, clients, clientServer(s), s.Clock) },
		func() error { return serveHTTP(ctx, anonymous, anonymousServer(s), s.Clock) },
	}
	if s.Files != nil {
		files, srv := m.Open(ALPNFiles), clientServer(s)
		srv.Handler = s.Files
		parts = append(parts, func() error { return serveHTTP(ctx, files, srv, s.Clock) })
	}
	ended := make(chan error, len(parts))
	for _, part := range parts {
		go func() { ended <- part() }()
	}
	err := <-ended
	cancel()
	for range parts[1:] {
		err = errors.Join(err, <-ended)
	}
	return err
}

// ServeCalls answers calls of nodes on a listener whose connections are Identified, until ctx ends.
func ServeCalls(ctx context.Context, ln net.Listener, h Handler, clock task.Clock, log *slog.Logger) error {
	srv := &http.Server{
		Handler:           callServer{h},
		Protocols:         &http.Protocols{},
		HTTP2:             http2Config(),
		ReadHeaderTimeout: HandshakeTimeout,
		IdleTimeout:       idleServer,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
		ConnContext:       withPeer,
	}
	srv.Protocols.SetUnencryptedHTTP2(true) // below it is TLS, or memory in tests
	return serveHTTP(ctx, ln, srv, clock)
}

func http2Config() *http.HTTP2Config {
	return &http.HTTP2Config{
		MaxConcurrentStreams: maxStreams, StrictMaxConcurrentRequests: true,
		MaxReceiveBufferPerStream: streamWindow, MaxReceiveBufferPerConnection: connWindow,
		SendPingTimeout: pingAfter, PingTimeout: pingWait, WriteByteTimeout: pingAfter + pingWait,
	}
}

// clientServer answers people and programs that have logged in.
func clientServer(s Services) *http.Server {
	conf := http2Config()
	conf.MaxConcurrentStreams = 250
	conf.MaxReceiveBufferPerStream, conf.MaxReceiveBufferPerConnection = clientWindow, clientWindow
	return &http.Server{
		Handler:           clientHandler(s.API),
		HTTP2:             conf,
		ReadHeaderTimeout: HandshakeTimeout,
		IdleTimeout:       idleServer,
		MaxHeaderBytes:    64 << 10,
		ErrorLog:          slog.NewLogLogger(s.Log.Handler(), slog.LevelDebug),
		ConnContext:       withPeer,
	}
}

// serveHTTP runs a server until ctx ends.
func serveHTTP(ctx context.Context, ln net.Listener, srv *http.Server, clock task.Clock) error {
	srv.BaseContext = func(net.Listener) context.Context { return ctx }
	failed := make(chan error, 1)
	go func() { failed <- srv.Serve(ln) }()
	var err error
	select {
	case err = <-failed:
		failed <- nil
	case <-ctx.Done():
	}
	drain, cancel := WithTimeout(context.WithoutCancel(ctx), clock, drainTimeout)
	defer cancel()
	if srv.Shutdown(drain) != nil {
		_ = srv.Close()
	}
	<-failed
	if ctx.Err() != nil || errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("serve %s: %w", ln.Addr(), err)
}

type peerKey struct{}

func withPeer(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(context.WithValue(ctx, peerKey{}, PeerID(c)), clientKey{}, clientOf(c))
}

// PeerFrom returns the node that sent the request which a handler is answering; "" = no node.
func PeerFrom(ctx context.Context) task.NodeID {
	id, _ := ctx.Value(peerKey{}).(task.NodeID)
	return id
}

type clientKey struct{}

// ClientFrom returns the client that sent the request which a handler is answering; the zero value = none.
func ClientFrom(ctx context.Context) identity.ClientProof {
	proof, _ := ctx.Value(clientKey{}).(identity.ClientProof)
	return proof
}

// clientOf returns the client identity from the certificate of an HTTP connection.
func clientOf(c net.Conn) identity.ClientProof {
	web, ok := c.(interface{ NetConn() net.Conn })
	if !ok {
		return identity.ClientProof{}
	}
	l, ok := web.NetConn().(*link)
	if !ok {
		return identity.ClientProof{}
	}
	l.trust.mu.Lock()
	defer l.trust.mu.Unlock()
	return l.client
}

const loginHint = "Get access: lanjobs login MACHINE, or with a token of lanjobs token create --role operator"

// clientHandler passes requests of clients on to the API. Nodes are refused: they must use the RPC protocol.
func clientHandler(api http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != pathHealth && ClientFrom(r.Context()).ID == "" {
			WriteProblem(w, task.NewProblem(task.ErrNotAllowed, "this needs the certificate of a client, not that of a machine.", loginHint))
			return
		}
		api.ServeHTTP(w, r)
	})
}

// callServer turns requests into calls.
type callServer struct{ handler Handler }

func (s callServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header()["Date"] = nil // omit the unused header to save time
	reply, err := s.serve(w, r)
	if err != nil {
		WriteProblem(w, err)
		return
	}
	w.Header().Set("Content-Type", contentTypeMessage)
	_, _ = w.Write(reply)
}

func (s callServer) serve(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	from := PeerFrom(r.Context())
	method, ok := strings.CutPrefix(r.URL.Path, pathCalls)
	switch {
	case from == "":
		return nil, task.NewProblem(task.ErrNotAllowed, "a call needs a node's certificate.", "")
	case !ok || r.Method != http.MethodPost:
		return nil, task.NewProblem(task.ErrInvalid, "not a call: "+r.Method+" "+r.URL.Path, "")
	}
	if err := s.checkGeneration(w, from, r, Method(method)); err != nil {
		return nil, err
	}
	body, err := readMessage(r.Body, r.ContentLength)
	if err != nil {
		return nil, err
	}
	return answerCall(r.Context(), s.handler, from, Method(method), body)
}

// answerCall answers a call that came over the network, or one of a node to itself.
func answerCall(ctx context.Context, h Handler, from task.NodeID, method Method, body []byte) ([]byte, error) {
	reply, err := h.ServeCall(ctx, from, method, body)
	if err != nil {
		return nil, err
	}
	return Encode(reply)
}

// maxTrusted is how much memory is reserved for a message before any of it has arrived.
const maxTrusted = 1 << 20

// readMessage reads a body of at most MaxMessageBytes; size is what its sender announced, -1 if nothing.
func readMessage(r io.Reader, size int64) ([]byte, error) {
	if size > MaxMessageBytes {
		return nil, tooLarge(fmt.Sprintf("a message of %d bytes", size))
	}
	var b bytes.Buffer
	b.Grow(int(min(max(size, 0), maxTrusted)) + bytes.MinRead) // the sender may announce more than it sends
	if _, err := b.ReadFrom(io.LimitReader(r, MaxMessageBytes+1)); err != nil {
		return nil, err
	}
	switch {
	case b.Len() > MaxMessageBytes:
		return nil, tooLarge("a message")
	case size >= 0 && int64(b.Len()) < size:
		return nil, io.ErrUnexpectedEOF
	}
	return b.Bytes(), nil
}
