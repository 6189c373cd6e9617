package admission

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
	"lanjobs/transport/memnet"
)

// pairingLAN runs a leader's Desk and joining machines with real TLS and HTTP, on an in-memory network and in virtual time.
type pairingLAN struct {
	t     *testing.T
	net   *memnet.Network
	clock *memnet.Clock
	info  identity.ClusterInfo
	ca    *identity.CA
	state *fsm.State // a ledger with one machine, mini-1
	stop  []func()

	mu     sync.Mutex
	desk   *Desk
	leads  bool
	tokens []*fsm.CreateToken
	fail   error // the error that the next commit returns
	unled  int   // number of logins that fail because there is no leader
}

var silent = slog.New(slog.DiscardHandler)

// pairing runs a test with a new pairingLAN.
func pairing(t *testing.T, test func(t *testing.T, l *pairingLAN)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := &pairingLAN{t: t, net: memnet.New(), clock: memnet.NewClock(), leads: true}
		l.info, l.ca = l.cluster("home")
		l.state = fsm.New()
		l.state.ApplyEntry(1, &fsm.Entry{Commands: []fsm.Command{&fsm.InitCluster{ID: l.info.ID, Name: "home", CACert: []byte(l.info.CACert)}, &fsm.AdmitNode{Node: "n1", Name: "mini-1"}}})
		l.desk = l.newDesk()
		l.serve("mini-1", l.info, l.ca, func(ctx context.Context, q join.PairRequest, remote string) (join.PairReply, error) {
			return l.at().Ask(ctx, q, remote)
		})
		test(t, l)
		for _, stop := range l.stop {
			stop()
		}
		l.net.Close()
		time.Sleep(time.Minute) // let blocked requests time out
	})
}

func (l *pairingLAN) cluster(name string) (identity.ClusterInfo, *identity.CA) {
	info, ca, err := identity.NewCluster(name)
	if err != nil {
		l.t.Fatal(err)
	}
	return info, ca
}

// newDesk returns the empty Desk of a newly elected leader.
func (l *pairingLAN) newDesk() *Desk { return newDesk(Config{Clock: l.clock, Log: silent, Ledger: l}) }

// Leading implements Ledger.
func (l *pairingLAN) Leading() bool { l.mu.Lock(); defer l.mu.Unlock(); return l.leads }

// Read implements Ledger.
func (l *pairingLAN) Read(f func(*fsm.State)) { f(l.state) }

// Propose implements Ledger: it keeps the tokens.
func (l *pairingLAN) Propose(_ context.Context, c fsm.Command) (fsm.Result, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.fail; err != nil {
		l.fail = nil
		return fsm.Result{}, err
	}
	l.tokens = append(l.tokens, c.(*fsm.CreateToken))
	return fsm.Result{}, nil
}

func (l *pairingLAN) at() *Desk {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.desk
}

// elect simulates a leader change by replacing the Desk with an empty one.
func (l *pairingLAN) elect() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.desk = l.newDesk()
}

// serve starts a machine's server with the given handler for /v1/pair.
func (l *pairingLAN) serve(name string, info identity.ClusterInfo, ca *identity.CA, ask func(context.Context, join.PairRequest, string) (join.PairReply, error)) {
	l.t.Helper()
	i := identity.New(name)
	csr, err := i.CSR()
	if err != nil {
		l.t.Fatal(err)
	}
	cert, err := ca.Issue(csr, i.NodeID)
	if err == nil {
		err = i.Adopt(info, cert)
	}
	if err != nil {
		l.t.Fatal(err)
	}
	trust, err := transport.NewTrust(i, l.clock, nil)
	if err != nil {
		l.t.Fatal(err)
	}
	host := l.net.Host(task.NodeID(name))
	host.Move(name + ":7420")
	mux := transport.NewMux(transport.MuxConfig{Listener: host.Listen("tcp"), Trust: trust, Limits: transport.DefaultMuxLimits(), Clock: l.clock, Log: silent})
	ctx, cancel := context.WithCancel(context.Background())
	var parts sync.WaitGroup
	parts.Go(func() { _ = mux.Run(ctx) })
	parts.Go(func() {
		_ = transport.Serve(ctx, mux, transport.Services{API: http.NotFoundHandler(), Pair: join.PairHandler(ask), Login: join.LoginHandler(l.admit), Clock: l.clock, Log: silent})
	})
	l.stop = append(l.stop, func() { cancel(); parts.Wait() })
	synctest.Wait()
}

// stranger is a machine that waits to be let in.
type stranger struct {
	id     task.NodeID
	cancel context.CancelFunc
	ended  chan struct{}

	mu     sync.Mutex
	codes  []string
	said   []string
	grant  *join.PairGrant
	access *identity.Access // the result of a login
	err    error
}

// join starts a machine that asks peer to join the cluster. Each machine has its own address.
func (l *pairingLAN) join(name, peer string) *stranger {
	l.t.Helper()
	return l.joinAs(name, name, peer)
}

// joinAs is like join, but the host name differs from the node name.
func (l *pairingLAN) joinAs(name, from, peer string) *stranger {
	l.t.Helper()
	i := identity.New(name)
	return l.stranger(i.NodeID, func(ctx context.Context, s *stranger) {
		grant, err := join.Pair(ctx, join.PairConfig{Show: s.show, Say: s.say,
			Peer: peer, Identity: i, Clock: l.clock, Net: l.from(from),
			Info: task.NodeInfo{ID: i.NodeID, Name: name, OS: "windows", Arch: "amd64", Version: "1.4.0", Voter: true}})
		s.mu.Lock()
		defer s.mu.Unlock()
		s.grant, s.err = grant, err
	})
}

// from returns the settings with which a host connects.
func (l *pairingLAN) from(name string) transport.NetDial {
	host := l.net.Host(task.NodeID(name))
	if host.Addr() == "" {
		host.Move(name + ":9999")
	}
	return func(ctx context.Context, addr string) (net.Conn, error) { return host.DialAddr(ctx, addr, "tcp") }
}

// stranger starts an applicant that runs until the test ends.
func (l *pairingLAN) stranger(id task.NodeID, ask func(context.Context, *stranger)) *stranger {
	ctx, cancel := context.WithCancel(context.Background())
	s := &stranger{id: id, cancel: cancel, ended: make(chan struct{})}
	go func() {
		defer close(s.ended)
		ask(ctx, s)
	}()
	l.stop = append(l.stop, func() { cancel(); <-s.ended })
	time.Sleep(time.Second)
	return s
}

func (s *stranger) show(code identity.PairCode, _ time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.codes = append(s.codes, code.String())
}

func (s *stranger) say(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.said = append(s.said, text)
}

// code returns the pairing code that the applicant currently shows.
func (s *stranger) code(t *testing.T) identity.PairCode {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.codes) == 0 {
		t.Fatalf("no code is shown: %v", s.err)
	}
	code, err := identity.ParsePairCode(s.codes[len(s.codes)-1])
	if err != nil {
		t.Fatal(err)
	}
	return code
}

// heard reports whether a progress message contained some words.
func (s *stranger) heard(words string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Contains(strings.Join(s.said, "\n"), words)
}

// outcome waits until the applicant has finished, and returns its result.
func (s *stranger) outcome() (*join.PairGrant, error) {
	<-s.ended
	return s.grant, s.err
}

var requests int

// check types a code on a member.
func (l *pairingLAN) check(code identity.PairCode) (*apitype.PairingView, error) {
	requests++
	return l.at().Check(l.t.Context(), code, task.RequestID(fmt.Sprint("r", requests)))
}

// refused fails the test unless an error has the given kind and contains the given text.
func refused(t *testing.T, err, kind error, words string) {
	t.Helper()
	p, ok := errors.AsType[*task.Problem](err)
	if !ok || !errors.Is(err, kind) || !systemtest.Contains(p.Detail+" "+p.Hint, words) {
		t.Errorf("%v, want %v with %q", err, kind, words)
	}
}

// wrongCode returns a pairing code that differs from the given one.
func wrongCode(code identity.PairCode) identity.PairCode {
	last := code[len(code)-1]
	other := byte('0')
	if last == '0' {
		other = '1'
	}
	return code[:len(code)-1] + identity.PairCode(other)
}

// interceptor is a man in the middle between a new machine and the cluster, with its own certificate authority.
func (l *pairingLAN) interceptor(name string, reply func(*join.PairReply)) {
	info, ca := l.cluster("home")
	l.serve(name, info, ca, l.tamperingRelay(nil, reply))
}

// tamperingRelay returns a relay that alters pairing messages on their way to and from the leader.
func (l *pairingLAN) tamperingRelay(request func(*join.PairRequest), reply func(*join.PairReply)) func(context.Context, join.PairRequest, string) (join.PairReply, error) {
	return func(ctx context.Context, q join.PairRequest, remote string) (join.PairReply, error) {
		if request != nil {
			request(&q)
		}
		r, err := l.at().Ask(ctx, q, remote)
		r.Share, r.Proof, r.Sealed = slices.Clone(r.Share), slices.Clone(r.Proof), slices.Clone(r.Sealed)
		if reply != nil {
			reply(&r)
		}
		return r, err
	}
}

// swap alters a message, if there is one.
func swap(b []byte) {
	if len(b) > 0 {
		b[0] ^= 1
	}
}
