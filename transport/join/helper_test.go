package join_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/pem"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// lan is a cluster on the loopback.
type lan struct {
	info identity.ClusterInfo
	ca   *identity.CA
}

func newLAN(t testing.TB, name string) *lan {
	t.Helper()
	info, ca, err := identity.NewCluster(name)
	if err != nil {
		t.Fatal(err)
	}
	return &lan{info, ca}
}

// member makes a node with a certificate of the cluster.
func (l *lan) member(t testing.TB, name string) *identity.Identity {
	t.Helper()
	i := identity.New(name)
	csr, err := i.CSR()
	if err != nil {
		t.Fatal(err)
	}
	cert, err := l.ca.Issue(csr, i.NodeID)
	if err == nil {
		err = i.Adopt(l.info, cert)
	}
	if err != nil {
		t.Fatal(err)
	}
	return i
}

// tlsPair returns what a node presents in a handshake.
func tlsPair(t testing.TB, i *identity.Identity) tls.Certificate {
	t.Helper()
	c, err := i.Credentials()
	if err != nil {
		t.Fatal(err)
	}
	return c.Pair
}

// rawCert returns the certificate of an authority.
func rawCert(ca *identity.CA) []byte {
	block, _ := pem.Decode([]byte(ca.CertPEM()))
	return block.Bytes
}

var answers200 = http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})

// serve starts a member that offers the services, and returns its address.
func (l *lan) serve(t testing.TB, s transport.Services) string {
	t.Helper()
	s.Clock, s.Log, s.API = memnet.NewClock(), slog.New(slog.DiscardHandler), answers200
	s.Calls = transport.HandlerFunc(func(context.Context, task.NodeID, transport.Method, []byte) (any, error) { return nil, task.ErrInvalid })
	trust, err := transport.NewTrust(l.member(t, "b"), s.Clock, nil)
	if err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	mux := transport.NewMux(transport.MuxConfig{Listener: ln, Trust: trust, Limits: transport.DefaultMuxLimits(), Clock: s.Clock, Log: s.Log})
	ctx, cancel := context.WithCancel(context.Background())
	var parts sync.WaitGroup
	parts.Go(func() { _ = mux.Run(ctx) })
	parts.Go(func() { _ = transport.Serve(ctx, mux, s) })
	t.Cleanup(func() {
		cancel()
		parts.Wait()
	})
	web := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	for {
		if resp, err := web.Get("https://" + ln.Addr().String() + "/healthz"); err == nil {
			_ = resp.Body.Close()
			return ln.Addr().String()
		}
	}
}

// recorder is a dialer that records all bytes sent.
type recorder struct {
	mu   sync.Mutex
	sent bytes.Buffer
}

func (r *recorder) dial(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := transport.DialTCP(ctx, addr)
	return recordedConn{conn, r}, err
}

func (r *recorder) has(secret string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return bytes.Contains(r.sent.Bytes(), []byte(secret))
}

type recordedConn struct {
	net.Conn
	recorder *recorder
}

func (c recordedConn) Write(b []byte) (int, error) {
	c.recorder.mu.Lock()
	c.recorder.sent.Write(b)
	c.recorder.mu.Unlock()
	return c.Conn.Write(b)
}
