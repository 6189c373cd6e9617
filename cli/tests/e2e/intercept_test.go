//go:build e2e && linux

package e2e

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// intercept is a man in the middle at the address of a member. It has an authority of its own, since it cannot have the cluster's, and
// passes on every request of a machine that wants to join.
func intercept(l *harness.Lab, listen, member string) {
	l.T.Helper()
	info, ca, err := identity.NewCluster("home")
	if err != nil {
		l.T.Fatal(err)
	}
	i := identity.New("a")
	csr, err := i.CSR()
	if err != nil {
		l.T.Fatal(err)
	}
	cert, err := ca.Issue(csr, i.NodeID)
	if err == nil {
		err = i.Adopt(info, cert)
	}
	if err != nil {
		l.T.Fatal(err)
	}
	clock, log := sysclock.New(), slog.New(slog.DiscardHandler)
	trust, err := transport.NewTrust(i, clock, nil)
	if err != nil {
		l.T.Fatal(err)
	}
	tcp, udp, err := discovery.ListenPort(l.T.Context(), netip.MustParseAddrPort(listen))
	if err != nil {
		l.T.Fatal(err)
	}
	_ = udp.Close()
	mux := transport.NewMux(transport.MuxConfig{Listener: tcp, Trust: trust, Limits: transport.DefaultMuxLimits(), Clock: clock, Log: log})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 2)
	go func() { ended <- mux.Run(ctx) }()
	go func() {
		ended <- transport.Serve(ctx, mux, transport.Services{API: http.NotFoundHandler(), Pair: join.PairHandler(relay(member)), Clock: clock, Log: log})
	}()
	l.T.Cleanup(func() {
		cancel()
		<-ended
		<-ended
	})
}

// relay passes a request on to a member.
func relay(member string) func(context.Context, join.PairRequest, string) (join.PairReply, error) {
	web := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialTLSContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
		return (&tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"http/1.1"}}}).DialContext(ctx, network, addr)
	}}}
	return func(ctx context.Context, q join.PairRequest, _ string) (r join.PairReply, err error) {
		body, err := json.Marshal(q)
		if err != nil {
			return r, err
		}
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+member+"/v1/pair", bytes.NewReader(body))
		if err != nil {
			return r, err
		}
		resp, err := web.Do(req)
		if err != nil {
			return r, err
		}
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return r, transport.ReadProblem(resp)
		}
		text, err := io.ReadAll(resp.Body)
		if err != nil {
			return r, err
		}
		return r, json.Unmarshal(text, &r)
	}
}

// TestProcIntercepted: a man in the middle passes on all messages between a joining machine and a member. Even the right code, typed on the
// true member, admits nobody, and both sides say what that may mean.
func TestProcIntercepted(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	a := l.Nodes[0]
	evil := fmt.Sprintf("127.0.0.66:%d", l.Port)
	intercept(l, evil, a.Peer)
	b := l.Add("b", fmt.Sprintf("127.0.0.2:%d", l.Port))
	code := asks(l, b, evil)
	l.Want(a, 0, "b  ", "approve")
	l.Want(a, 4, "If the code is right and fresh, someone may be altering the traffic.", "approve", "-y", code)
	l.WaitFor(10*time.Second, "b says so too", func() bool {
		return b.Logged("This machine's code is " + code + "; if that is what was typed, somebody may be altering the traffic.")
	})
	if out := l.Must(a, "token", "ls", "-o", "name"); out != "" {
		t.Errorf("a token was made: %s", out)
	}
	// Without the man in the middle, the same machine can join.
	b.Kill(15)
	l.Want(a, 0, "✓ b is in.", "approve", "-y", asksAgain(l, b, code, a.Peer))
}

// asksAgain starts another join by code on a machine that has tried before, and returns the new code.
func asksAgain(l *harness.Lab, n *harness.Member, before string, words ...string) string {
	l.T.Helper()
	asks(l, n, words...)
	code := before
	l.WaitFor(20*time.Second, n.Name+" shows another code", func() bool { code = codeOf(l, n); return code != before })
	return code
}
