package transport_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"lanjobs/transport"
)

// servePlain serves HTTP on a test node. Every answer of the handler for PathInstall is "script".
func servePlain(t *testing.T) *station {
	s := newLAN(t, "home").station(t, "a")
	background(t, func(ctx context.Context) error {
		return transport.Serve(ctx, s.mux, transport.Services{API: answers200, Web: answers200, Clock: s.clock, Log: discard,
			Install: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "script") })})
	})
	awaitServing(t, s)
	return s
}

// sendPlain opens a connection and sends each piece of text by itself.
func sendPlain(t *testing.T, s *station, pieces ...string) net.Conn {
	conn, err := net.Dial("tcp", s.addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	for _, piece := range pieces {
		_, _ = io.WriteString(conn, piece) // the node may have closed the connection
	}
	return conn
}

func TestOnlyInstallIsServedWithoutTLS(t *testing.T) {
	s := servePlain(t)
	const rest = " HTTP/1.1\r\nHost: a\r\n\r\n"
	for request, answers := range map[string]int{
		"GET /install/x" + rest: 1, "GET /install/x" + rest + "GET /healthz" + rest: 1,
		"GET /healthz" + rest: 0, "GET /" + rest: 0, "GET /installer" + rest: 0, "POST /install/x" + rest: 0, "POST /v1/join" + rest: 0,
	} {
		text, _ := io.ReadAll(sendPlain(t, s, strings.Split(request, "")...)) // a refusal may be a reset
		if got := strings.Count(string(text), "HTTP/1.1"); got != answers || got != strings.Count(string(text), "script") {
			t.Errorf("%q: want %d answers with the script, got %q", request, answers, text)
		}
	}
}

func TestConnectionsWithoutTLSAreLimited(t *testing.T) {
	s, limit := newLAN(t, "home").station(t, "a"), transport.DefaultMuxLimits().AnonymousPerAddr
	arrived, ended := make(chan struct{}, limit+1), make(chan struct{}, limit+1)
	background(t, func(ctx context.Context) error {
		return transport.Serve(ctx, s.mux, transport.Services{API: answers200, Clock: s.clock, Log: discard,
			Install: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				arrived <- struct{}{}
				<-r.Context().Done()
				ended <- struct{}{}
			})})
	})
	awaitServing(t, s)
	for range limit + 1 {
		sendPlain(t, s, "GET /install/x HTTP/1.1\r\nHost: a\r\n\r\n")
		<-arrived
	}
	eventually(t, func() bool { return len(ended) == 1 }, "one address may hold any number of downloads")
}
