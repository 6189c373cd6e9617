package join_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/macos"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
	"lanjobs/transport/memnet"
)

// reception is a fake join server that admits machines with the right token.
type reception struct {
	lan   *lan
	token identity.JoinToken
	bend  func(join.Request, *join.Reply) // corrupts the response

	mu    sync.Mutex
	asked []join.Request
}

func newReception(l *lan) *reception {
	return &reception{lan: l, token: identity.NewJoinToken(l.ca.Fingerprint())}
}

func (r *reception) admit(_ context.Context, q join.Request, remote string) (join.Reply, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.asked = append(r.asked, q)
	if host, _, err := net.SplitHostPort(remote); err != nil || host != "127.0.0.1" {
		return join.Reply{}, errors.New("came from " + remote)
	}
	if !bytes.Equal(identity.HashSecret(q.TokenSecret), identity.HashSecret(r.token.Secret)) {
		return join.Reply{}, task.NewProblem(task.ErrNotAllowed, "this token ended at 14:02 (tokens last 1h, 1 use).", "On a member: lanjobs token create")
	}
	cert, err := r.lan.ca.Issue(q.CSR, q.Info.ID)
	reply := join.Reply{Cert: cert, Cluster: r.lan.info, Members: []identity.Member{{ID: "m", Name: "mini-1", Addrs: q.Addrs}}}
	if r.bend != nil {
		r.bend(q, &reply)
	}
	return reply, err
}

func (r *reception) heard() []join.Request {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.asked
}

// joiner returns the configuration of a machine that wants to join.
func joiner(t *testing.T, peer, token string) join.Config {
	t.Helper()
	i := identity.New("pc-win")
	return join.Config{
		Peer: peer, Token: token, Identity: i, Info: task.NodeInfo{ID: i.NodeID, Name: "pc-win"},
		Addrs: []string{"10.0.0.7:7420"}, Net: transport.DialTCP, Clock: memnet.NewClock(),
	}
}

func TestJoinMakesAMember(t *testing.T) {
	l := newLAN(t, "home")
	r := newReception(l)
	addr := l.serve(t, transport.Services{Join: join.Handler(r.admit)})
	cfg := joiner(t, addr, r.token.String())
	reply, err := join.WithToken(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if len(reply.Members) != 1 || reply.Members[0].Addrs[0] != "10.0.0.7:7420" || reply.Cluster.Name != "home" {
		t.Errorf("reply %+v", reply)
	}
	if cfg.Identity.Member() {
		t.Error("Join changed the identity")
	}
	if err := cfg.Identity.Adopt(reply.Cluster, reply.Cert); err != nil {
		t.Fatal(err)
	}
	if _, err := cfg.Identity.Credentials(); err != nil {
		t.Errorf("the new member has no credentials: %v", err)
	}
}

func TestTokenIsNotSentToAnotherCluster(t *testing.T) {
	l, other := newLAN(t, "home"), newLAN(t, "garage")
	r := newReception(l)
	addr := l.serve(t, transport.Services{Join: join.Handler(r.admit)})
	token := identity.NewJoinToken(other.ca.Fingerprint())
	cfg, way := joiner(t, addr, token.String()), &recorder{}
	cfg.Net = way.dial
	_, err := join.WithToken(t.Context(), cfg)
	here, there := other.ca.Fingerprint().String(), l.ca.Fingerprint().String()
	want := "127.0.0.1 is not the cluster this token was made for (token: CA " + here[:9] + "…, 127.0.0.1: CA " + there[:9] + "…)."
	p, ok := errors.AsType[*task.Problem](err)
	if !ok || p.Code != "not_allowed" || p.Detail != want || paste.Plain(p.Hint) != "Nothing was sent. Create a new token on a member: lanjobs token create" {
		t.Errorf("%+v, want %s", err, want)
	}
	if len(r.heard()) != 0 || way.has(token.Secret) {
		t.Error("the secret was sent")
	}
}

// An attacker can present the public CA certificate, but has no certificate that the CA signed.
func TestCopiedCACertificateIsRefused(t *testing.T) {
	l := newLAN(t, "home")
	r := newReception(l)
	forged, err := identity.NewCA(l.info.ID, "home")
	if err != nil {
		t.Fatal(err)
	}
	stranger := &lan{l.info, forged}
	stranger.info.CACert = forged.CertPEM()
	pair := tlsPair(t, stranger.member(t, "x"))
	pair.Certificate[1] = rawCert(l.ca)
	heard := impostor(t, pair)
	_, err = join.WithToken(t.Context(), joiner(t, heard.addr, r.token.String()))
	if !errors.Is(err, task.ErrNotAllowed) || !strings.Contains(err.Error(), "not signed by it") {
		t.Errorf("%v, want not_allowed", err)
	}
	if heard.wait() != 0 {
		t.Error("something was sent to the impostor")
	}
}

// impostor is a TLS server with an arbitrary certificate that counts the data it receives.
type impostorServer struct {
	addr string
	got  chan int
}

func impostor(t *testing.T, pair tls.Certificate) *impostorServer {
	t.Helper()
	ln, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{pair}, NextProtos: []string{"http/1.1"}})
	if err != nil {
		t.Fatal(err)
	}
	s := &impostorServer{addr: ln.Addr().String(), got: make(chan int, 1)}
	go func() {
		conn, err := ln.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		b, _ := io.ReadAll(conn)
		s.got <- len(b)
	}()
	t.Cleanup(func() { _ = ln.Close() })
	return s
}

func (s *impostorServer) wait() int { return <-s.got }

func TestJoinFailuresSayWhatToDo(t *testing.T) {
	l := newLAN(t, "home")
	r := newReception(l)
	addr := l.serve(t, transport.Services{Join: join.Handler(r.admit)})
	good := r.token.String()
	plain := http.Server{Handler: answers200}
	web, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = plain.Serve(web) }()
	defer plain.Close()
	gone, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	nobody := gone.Addr().String()
	_ = gone.Close()
	pair := tlsPair(t, newLAN(t, "x").member(t, "x"))
	pair.Certificate = pair.Certificate[:1]
	bare := impostor(t, pair)

	for _, c := range []struct{ name, peer, token, code, want string }{
		{"nobody listens", nobody, good, "no_leader", "cannot reach " + nobody + " (connection refused). If you have no cluster yet, first type \"lanjobs init\" on 127.0.0.1."},
		{"no TLS", web.Addr().String(), good, "invalid", "the server does not use TLS"},
		{"no cluster", bare.addr, good, "invalid", "not a member of a lanjobs cluster"},
		{"token used up", addr, identity.NewJoinToken(l.ca.Fingerprint()).String(), "not_allowed", "this token ended at 14:02"},
		{"token cut off", addr, good[:40], "invalid", "cut off"},
		{"no machine", "http://mini-1/", good, "invalid", "not a valid address"},
		{"no such host", "no-such-host.invalid", good, "no_leader", "cannot reach no-such-host.invalid:7420 ("},
	} {
		_, err := join.WithToken(t.Context(), joiner(t, c.peer, c.token))
		p, ok := errors.AsType[*task.Problem](err)
		if !ok || p.Code != c.code || !strings.Contains(paste.Plain(p.Detail), c.want) {
			t.Errorf("%s: %v (%+v), want %s %q", c.name, err, p, c.code, c.want)
		}
		if err != nil && strings.Contains(err.Error(), r.token.Secret) {
			t.Errorf("%s: the secret is in the error: %v", c.name, err)
		}
	}
}

func TestUnusableJoinReplyIsRefused(t *testing.T) {
	l, other := newLAN(t, "home"), newLAN(t, "garage")
	r := newReception(l)
	addr := l.serve(t, transport.Services{Join: join.Handler(r.admit)})
	for name, bend := range map[string]func(join.Request, *join.Reply){
		"another authority": func(_ join.Request, r *join.Reply) { r.Cluster.CACert = other.info.CACert },
		"another cluster, all of it": func(q join.Request, r *join.Reply) {
			r.Cluster = other.info
			r.Cert, _ = other.ca.Issue(q.CSR, q.Info.ID)
		},
		"another node":           func(_ join.Request, r *join.Reply) { r.Cert = l.member(t, "x").Cert },
		"no certificate":         func(_ join.Request, r *join.Reply) { r.Cert = "" },
		"no key":                 func(_ join.Request, r *join.Reply) { r.Cluster.GossipKey = nil },
		"another cluster's name": func(_ join.Request, r *join.Reply) { r.Cluster.ID = other.info.ID },
	} {
		r.mu.Lock()
		r.bend = bend
		r.mu.Unlock()
		if _, err := join.WithToken(t.Context(), joiner(t, addr, r.token.String())); err == nil || !strings.Contains(err.Error(), "not usable") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Raw requests that anybody could send to /v1/join.
func TestHandlerRefusesBadRequests(t *testing.T) {
	tier.Medium(t)
	l := newLAN(t, "home")
	r := newReception(l)
	addr := l.serve(t, transport.Services{Join: join.Handler(r.admit)})
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	for name, c := range map[string]struct {
		body string
		want int
	}{
		"nothing": {"", 400}, "no JSON": {"x", 400}, "no token": {"{}", 403}, "empty token": {`{"token_secret":""}`, 403},
		"too much":    {`{"token_secret":"` + strings.Repeat("x", 300<<10) + `"}`, 400},
		"blanks":      {`{"token_secret":"  "}`, 403},
		"wrong token": {`{"token_secret":"00000000000000000000000000"}`, 403}, "cut by one": {`{"token_secret":"` + r.token.Secret[:25] + `"}`, 403},
	} {
		resp, err := client.Post("https://"+addr+"/v1/join", "application/json", strings.NewReader(c.body))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		text, _ := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if resp.StatusCode != c.want || bytes.Contains(text, []byte(r.token.Secret)) {
			t.Errorf("%s: %d %s, want %d", name, resp.StatusCode, text, c.want)
		}
	}
	for _, q := range r.heard() {
		if q.TokenSecret == "" {
			t.Error("a request without a token was brought before the cluster")
		}
	}
}

func TestPeerAddr(t *testing.T) {
	for peer, want := range map[string]string{
		"mini-1": "mini-1:7420", "mini-1.local:99": "mini-1.local:99", "192.168.1.5": "192.168.1.5:7420", "192.168.1.5:7": "192.168.1.5:7",
		"fd00::1": "[fd00::1]:7420", "[fd00::1]": "[fd00::1]:7420", "[fd00::1]:80": "[fd00::1]:80", "fe80::1%eth0": "[fe80::1%eth0]:7420",
		"[fe80::1%eth0]:80": "[fe80::1%eth0]:80",
	} {
		if _, addr, err := join.PeerAddr(peer); err != nil || addr != want {
			t.Errorf("%q: %s, %v; want %s", peer, addr, err, want)
		}
	}
	for _, peer := range []string{"", ":7420", "mini-1:", "mini-1:x", "mini-1:0", "mini-1:70000", "https://mini-1", "a b", "a@b", "a:b:c", "fd00::x", "[a:b]:80"} {
		if _, addr, err := join.PeerAddr(peer); !errors.Is(err, task.ErrInvalid) {
			t.Errorf("%q: %s, %v", peer, addr, err)
		}
	}
}

func TestUnreachedTextForADotLocalName(t *testing.T) {
	p := join.UnreachedText("linux", "mini.local", "7420", &net.DNSError{Name: "mini.local", IsNotFound: true}, false)
	if !strings.Contains(p.Hint, "Use the IP address") || strings.Contains(p.Detail, "firewall") {
		t.Errorf("%+v", p)
	}
}

func TestUnreachedTextOnAMac(t *testing.T) {
	route := &net.OpError{Op: "dial", Err: syscall.EHOSTUNREACH}
	p := join.UnreachedText("darwin", "mini-1", "7420", route, true)
	if p.Code != "no_leader" || p.Detail+" "+p.Hint != "cannot reach mini-1:7420 (no route to host), although this Mac has a route to it. macOS may be blocking lanjobs. "+
		macos.LocalNetworkFix {
		t.Errorf("%+v", p)
	}
	for _, p := range []*task.Problem{
		join.UnreachedText("darwin", "mini-1", "7420", route, false), join.UnreachedText("linux", "mini-1", "7420", route, true),
	} {
		if paste.Plain(p.Detail) != "cannot reach mini-1:7420 (no route to host). If you have no cluster yet, first type \"lanjobs init\" on mini-1." ||
			!strings.Contains(p.Hint, "A firewall must let in TCP and UDP 7420.") {
			t.Errorf("%+v", p)
		}
	}
}

func TestUnknownNameIsNotBlamedOnAFirewall(t *testing.T) {
	p := join.UnreachedText("linux", "mni", "7420", &net.DNSError{Name: "mni", IsNotFound: true}, false)
	if p.Detail != "cannot reach mni:7420 (no such host)." || !strings.HasPrefix(p.Hint, "Check the name") {
		t.Errorf("%+v", p)
	}
}

// A second command would have another key, and find the token used up and the name taken.
func TestJoinIsRepeatedIfItsAnswerIsLost(t *testing.T) {
	tier.Medium(t)
	l := newLAN(t, "home")
	r := newReception(l)
	conns := make(chan net.Conn, 8)
	r.bend = func(join.Request, *join.Reply) {
		if len(r.asked) == 1 {
			_ = (<-conns).Close()
		}
	}
	cfg := joiner(t, l.serve(t, transport.Services{Join: join.Handler(r.admit)}), r.token.String())
	cfg.Net = func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := transport.DialTCP(ctx, addr)
		conns <- conn
		return conn, err
	}
	_, err := join.WithToken(t.Context(), cfg)
	if asked := r.heard(); err != nil || len(asked) != 2 || asked[0].CSR != asked[1].CSR {
		t.Errorf("%d requests: %v", len(asked), err)
	}
}
