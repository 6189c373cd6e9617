package relay

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
)

// wall is what happens to a connection to a machine.
type wall string

const (
	none   wall = "none"
	drop   wall = "drop"
	reject wall = "reject"
	nat    wall = "nat"  // the address leads to the machine that dials, as that of a container on another host may
	mute   wall = "mute" // the connection is accepted, and then nothing arrives, as with a firewall for applications
	old    wall = "old"  // the port is open, but the version knows no control connections
)

type lan struct {
	t        *testing.T
	net      *memnet.Network
	machines []*machine
	hub      *machine // if set, all others have no other contact
	removed  sync.Map
	cut      sync.Map // the pairs of ids of which the first cannot dial the second
	dials    atomic.Int32
	isLarge  atomic.Bool
}

type machine struct {
	*Relay
	id        task.NodeID
	host      *memnet.Host
	wall      atomic.Value
	datagrams chan string
}

// play runs machines that echo what they get, in virtual time. The test begins when they have had a few seconds.
func play(t *testing.T, walls []wall, test func(l *lan, m []*machine)) {
	playWith(t, walls, func(*lan) {}, test)
}

// playAroundHub is like play, but the first machine is the only contact of all others.
func playAroundHub(t *testing.T, walls []wall, test func(l *lan, m []*machine)) {
	playWith(t, walls, func(l *lan) { l.hub = l.machines[0] }, test)
}

func playWith(t *testing.T, walls []wall, prepare func(*lan), test func(l *lan, m []*machine)) {
	synctest.Test(t, func(t *testing.T) {
		l := &lan{t: t, net: memnet.New()}
		t.Cleanup(l.net.Close)
		info, ca, err := identity.NewCluster("home")
		l.must(err)
		for _, w := range walls {
			self := identity.New("node")
			csr, err := self.CSR()
			l.must(err)
			cert, err := ca.Issue(csr, self.NodeID)
			l.must(err)
			l.must(self.Adopt(info, cert))
			l.add(self, w)
		}
		prepare(l)
		for _, m := range l.machines {
			go m.cfg.Mux.Run(t.Context())
			go echo(m.cfg.Mux.Open(transport.ALPNRPC))
			if m.wall.Load() == old {
				m.listener.Close()
			} else {
				go m.Run(t.Context())
			}
		}
		time.Sleep(8 * time.Second)
		test(l, l.machines)
	})
}

func (l *lan) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *lan) add(self *identity.Identity, w wall) {
	clock, log := memnet.NewClock().Seed(0, self.NodeID), slog.New(slog.DiscardHandler)
	m := &machine{id: self.NodeID, host: l.net.Host(self.NodeID), datagrams: make(chan string, 1)}
	m.wall.Store(w)
	trust, err := transport.NewTrust(self, clock, func(id task.NodeID) bool { _, gone := l.removed.Load([2]task.NodeID{m.id, id}); return gone })
	l.must(err)
	dialer := &transport.Dialer{Trust: trust, Book: l, Clock: clock, IsLarge: l.isLarge.Load,
		Net: func(ctx context.Context, addr string) (net.Conn, error) { return l.connect(ctx, m, task.NodeID(addr)) }}
	m.Relay = New(Config{Dialer: dialer, Clock: clock, Log: log, Alive: func(task.NodeID) bool { return true },
		Mux:      transport.NewMux(transport.MuxConfig{Listener: m.host.Listen("tcp"), Trust: trust, Limits: transport.DefaultMuxLimits(), Clock: clock, Log: log}),
		Datagram: func(data []byte, _ net.Addr) { m.datagrams <- string(data) },
		Others:   func() []task.NodeID { return l.ids(func(o *machine) bool { return o != m }) },
		Voters:   func() []task.NodeID { return l.ids(func(o *machine) bool { return o != m && o == l.hub }) },
		Contacts: func() []task.NodeID {
			return l.ids(func(o *machine) bool { return o != m && (l.hub == nil || m == l.hub || o == l.hub) })
		}})
	dialer.Detour = m.Relay
	l.machines = append(l.machines, m)
}

func (l *lan) ids(match func(*machine) bool) (ids []task.NodeID) {
	for _, m := range l.machines {
		if match(m) {
			ids = append(ids, m.id)
		}
	}
	return ids
}

func (*lan) Lookup(id task.NodeID) []string { return []string{string(id)} }

func (l *lan) connect(ctx context.Context, from *machine, to task.NodeID) (net.Conn, error) {
	l.dials.Add(1)
	if _, isCut := l.cut.Load([2]task.NodeID{from.id, to}); isCut {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	switch l.machines[slices.IndexFunc(l.machines, func(m *machine) bool { return m.id == to })].wall.Load() {
	case drop:
		<-ctx.Done()
		return nil, ctx.Err()
	case reject:
		return nil, syscall.ECONNREFUSED
	case mute:
		near, far := net.Pipe()
		go func() { _, _ = io.Copy(io.Discard, far) }()
		return near, nil
	case nat:
		to = from.id
	}
	return from.host.Dial(ctx, to, "tcp")
}

// echo sends each caller the id by which it has authenticated, and then all that the caller sends.
func echo(ln net.Listener) {
	for conn, err := ln.Accept(); err == nil; conn, err = ln.Accept() {
		go func() {
			defer conn.Close()
			_, _ = io.Copy(conn, io.MultiReader(bytes.NewBufferString(string(transport.PeerID(conn))), conn))
		}()
	}
}

func (l *lan) dial(from, to *machine) (net.Conn, error) {
	return from.cfg.Dialer.Dial(l.t.Context(), to.id, transport.ALPNRPC)
}

// talk fails unless two machines exchange data within a time. It leaves the connection open.
func (l *lan) talk(from, to *machine, within time.Duration) net.Conn {
	l.t.Helper()
	began := time.Now()
	conn, err := l.dial(from, to)
	l.must(err)
	data := bytes.Repeat([]byte("data"), 10_000)
	go conn.Write(data)
	got := make([]byte, len(from.id)+len(data))
	_, err = io.ReadFull(conn, got)
	l.must(err)
	if took := time.Since(began); took > within || transport.PeerID(conn) != to.id || string(got) != string(from.id)+string(data) {
		l.t.Fatalf("after %v, %s has sent %.40s", took, transport.PeerID(conn), got)
	}
	return conn
}

func (l *lan) allSee(m *machine, want Port) {
	l.t.Helper()
	for i, o := range l.machines {
		if got := o.Port(m.id); got != want {
			l.t.Errorf("machine %d has the port state %d, want %d", i, got, want)
		}
	}
}

func TestMembersWithoutAnOpenPortAreReachedAtOnce(t *testing.T) {
	tier.Slow(t)
	for _, w := range []wall{drop, reject, nat, mute} {
		play(t, []wall{none, w, w}, func(l *lan, m []*machine) {
			l.allSee(m[0], Open)
			l.allSee(m[1], Blocked)
			for _, pair := range [][2]int{{0, 1}, {1, 0}, {1, 2}, {2, 1}} {
				from, to := m[pair[0]], m[pair[1]]
				l.talk(from, to, 0)
				if sent := from.SendDatagram(to.id, []byte("ping")); sent != (to != m[0]) || sent && <-to.datagrams != "ping" {
					l.t.Errorf("%s: datagram %v: sent on a control connection: %v", w, pair, sent)
				}
			}
		})
	}
}

func TestFirewallComesAndGoes(t *testing.T) {
	play(t, []wall{none, none, none}, func(l *lan, m []*machine) {
		m[1].wall.Store(drop)
		l.talk(m[0], m[1], headStart)
		l.talk(m[0], m[1], 0)
		time.Sleep(10 * time.Second)
		l.allSee(m[1], Blocked)
		m[1].wall.Store(none)
		time.Sleep(2 * maxRedial)
		l.allSee(m[1], Open)
	})
}

// The control connection from the other blocked member outlives the new firewall, but that member cannot call back any more.
func TestFirewallComesAndGoesBesideABlockedMember(t *testing.T) {
	play(t, []wall{none, none, drop}, func(l *lan, m []*machine) {
		m[1].wall.Store(drop)
		l.talk(m[0], m[1], headStart)
		l.talk(m[1], m[2], headStart)
		relayed := l.talk(m[2], m[1], headStart)
		time.Sleep(10 * time.Second)
		l.allSee(m[1], Blocked)
		m[1].wall.Store(none)
		time.Sleep(2 * maxRedial)
		l.mustBeClosed(relayed)
	})
}

func TestAnotherRelayTakesOver(t *testing.T) {
	tier.Slow(t)
	for _, fault := range []func(*memnet.Network, task.NodeID){(*memnet.Network).BlackHole, (*memnet.Network).Kill, (*memnet.Network).Freeze} {
		play(t, []wall{drop, drop, none, none}, func(l *lan, m []*machine) {
			fault(l.net, m[0].detours(m[1].id)[0])
			l.talk(m[0], m[1], headStart)
			time.Sleep(silenceLimit)
			l.talk(m[0], m[1], 0)
		})
	}
}

// Nothing tests the connection of the pings, so the next ping would fail although another relay is there.
func TestConnectionsThroughASilentRelayAreClosed(t *testing.T) {
	play(t, []wall{drop, drop, none}, func(l *lan, m []*machine) {
		relayed := l.talk(m[0], m[1], 0)
		l.net.BlackHole(m[2].id)
		time.Sleep(silenceLimit + time.Second)
		l.mustBeClosed(relayed)
	})
}

func TestConnectionsThroughARelayOutliveAReplacedControlConnection(t *testing.T) {
	play(t, []wall{drop, drop, none}, func(l *lan, m []*machine) {
		relayed := l.talk(m[0], m[1], 0)
		m[0].Reconnect(m[2].id)
		time.Sleep(2 * silenceLimit)
		_, err := relayed.Write([]byte{1})
		l.must(err)
		_, err = relayed.Read(make([]byte, 1))
		l.must(err)
	})
}

// After a move the callers dial at once, a moment before the dead control connection is replaced.
func TestConnectionFromANewAddressOutlivesTheOldControlConnection(t *testing.T) {
	play(t, []wall{drop, drop, none}, func(l *lan, m []*machine) {
		m[0].host.Move("10.0.0.1:7420")
		time.Sleep(time.Second)
		m[0].host.Move("10.0.0.2:7420")
		time.Sleep(2 * time.Second)
		m[0].Reconnect(m[1].id)
		m[0].Reconnect(m[2].id)
		relayed := l.talk(m[0], m[1], 5*time.Second)
		time.Sleep(2 * silenceLimit)
		_, err := relayed.Write([]byte{1})
		l.must(err)
		_, err = relayed.Read(make([]byte, 1))
		l.must(err)
	})
}

func TestControlConnectionsReturnAfterTheOnlyRelayWasAway(t *testing.T) {
	play(t, []wall{none, drop, drop}, func(l *lan, m []*machine) {
		l.net.BlackHole(m[0].id)
		began := time.Now()
		if _, err := l.dial(m[1], m[0]); err == nil || time.Since(began) > transport.DialTimeout {
			l.t.Errorf("after %v: %v", time.Since(began), err)
		}
		if time.Sleep(10 * time.Minute); m[1].Port(m[0].id).NeedsDetour() {
			l.t.Error("a machine that is off counts as blocked")
		}
		l.net.Restore(m[0].id)
		time.Sleep(2 * maxRedial)
		l.talk(m[1], m[2], 0)
	})
}

// Only the relay knows of the removal.
func TestRelayServesNoRemovedMember(t *testing.T) {
	play(t, []wall{none, drop, drop}, func(l *lan, m []*machine) {
		open := []net.Conn{l.talk(m[1], m[2], 0), l.talk(m[2], m[1], 0)}
		l.removed.Store([2]task.NodeID{m[0].id, m[1].id}, true)
		m[0].cfg.Dialer.Trust.CloseNode(m[1].id)
		for _, conn := range open {
			l.mustBeClosed(conn)
		}
		time.Sleep(time.Minute)
		_, out := l.dial(m[1], m[2])
		if _, in := l.dial(m[2], m[1]); in == nil || out == nil {
			l.t.Errorf("to the removed member: %v; from it: %v", in, out)
		}
	})
}

func (l *lan) mustBeClosed(conn net.Conn) {
	l.t.Helper()
	began := time.Now()
	l.must(conn.SetReadDeadline(began.Add(time.Second)))
	if _, err := conn.Read(make([]byte, 1)); err == nil || time.Since(began) > 0 {
		l.t.Errorf("the connection is still open: %v", err)
	}
}

func TestDetourAuthenticatesBothEnds(t *testing.T) {
	play(t, []wall{none, drop, drop, drop}, func(l *lan, m []*machine) {
		ctx := l.t.Context()
		raw, err := m[1].connect(ctx, m[0].id, m[2].id)
		l.must(err)
		if _, err := m[1].cfg.Dialer.DialOver(ctx, raw, m[3].id, transport.ALPNRPC); !errors.Is(err, transport.ErrWrongNode) {
			l.t.Errorf("a connection to another member: %v", err)
		}
		go echo(m[2].cfg.Mux.Open("anonymous"))
		raw, err = m[1].connect(ctx, m[0].id, m[2].id)
		l.must(err)
		l.mustBeClosed(tls.Client(raw, &tls.Config{InsecureSkipVerify: true}))
		l.removed.Store([2]task.NodeID{m[2].id, m[1].id}, true)
		if _, err := l.dial(m[1], m[2]); !errors.Is(err, transport.ErrRemoved) {
			l.t.Errorf("a removal of which the relay does not know: %v", err)
		}
	})
}

func TestRelayedConnectionsAreLimitedAndDelayNoOther(t *testing.T) {
	tier.Slow(t)
	play(t, []wall{none, drop, drop}, func(l *lan, m []*machine) {
		lease, oldest := l.talk(m[1], m[0], 0), l.talk(m[1], m[2], 0)
		go l.talk(m[1], m[2], 0).Write(make([]byte, 8<<20)) // nobody reads the echo
		for range 2 * maxRelayedPerMember {
			l.talk(m[1], m[2], 0)
		}
		l.mustBeClosed(oldest)
		_, err := lease.Write([]byte{1})
		l.must(err)
		_, err = lease.Read(make([]byte, 1))
		l.must(err)
	})
}

func TestOlderVersionIsDialledDirectly(t *testing.T) {
	play(t, []wall{none, old, drop}, func(l *lan, m []*machine) {
		l.talk(m[0], m[1], 0)
		l.talk(m[2], m[1], 0)
		if time.Sleep(time.Minute); m[0].Port(m[1].id) != Open {
			l.t.Error("its port does not count as open")
		}
	})
}

func TestIdleOpenClusterDialsNothing(t *testing.T) {
	play(t, []wall{none, none, none}, func(l *lan, _ []*machine) {
		before := l.dials.Load()
		if time.Sleep(10 * time.Minute); l.dials.Load() != before {
			l.t.Errorf("%d dials", l.dials.Load()-before)
		}
	})
}
