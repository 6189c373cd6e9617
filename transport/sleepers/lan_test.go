package sleepers_test

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
	"lanjobs/transport/sleepers"
)

var names = []task.NodeID{"nas", "mini", "book"}

// lan is three members in virtual time. Gossip finds the members that run and are awake, and there is no broadcast.
type lan struct {
	t               *testing.T
	net             *memnet.Network
	nas, mini, book *member
	members         map[task.NodeID]*member
	isGossipSplit   atomic.Bool // no member passes on that a sleeper is back
}

type member struct {
	*sleepers.Messenger
	lan        *lan
	id         task.NodeID
	clock      *memnet.Clock
	stop       func()
	away       atomic.Bool
	blocked    atomic.Bool  // no member can dial it
	moves      atomic.Int32 // how many new addresses it has had
	portMoves  atomic.Int32 // how many new ports
	known      sync.Map     // the address of each member as this one knows it, if that has moved
	getsGossip atomic.Bool  // datagrams reach it although it is blocked
	leaderless atomic.Bool
	saved      atomic.Pointer[sleepers.Saved]
	packets    atomic.Int64 // the calls that others have sent to it
}

func inLAN(t *testing.T, play func(*lan)) {
	synctest.Test(t, func(t *testing.T) {
		l := &lan{t: t, net: memnet.New(), members: map[task.NodeID]*member{}}
		defer l.net.Close()
		for _, id := range names {
			l.members[id] = &member{lan: l, id: id, clock: memnet.NewClock().Seed(0, id)}
		}
		l.nas, l.mini, l.book = l.members["nas"], l.members["mini"], l.members["book"]
		for _, m := range l.members {
			m.saved.Store(&sleepers.Saved{})
			m.start()
			defer func() { m.stop() }()
		}
		time.Sleep(time.Minute)
		for _, from := range l.members { // as the control connections do
			for _, to := range l.members {
				_ = from.ping(t.Context(), to)
			}
		}
		play(l)
	})
}

func (m *member) start() {
	table := sleepers.NewTable(sleepers.Config{Self: m.id, Clock: m.clock, Log: slog.New(slog.DiscardHandler), Saved: *m.saved.Load(),
		Members: func() []task.NodeID { return names }, Disconnect: func(task.NodeID) {}, Reopened: func() {},
		Found: func(task.NodeID) {}, CallBack: m.callBack})
	messenger := &sleepers.Messenger{
		Table:  table,
		Caller: table.Caller(m, func(task.NodeID) string { return "" }),
		Answering: func() []task.NodeID {
			return slices.DeleteFunc(slices.Clone(names), func(id task.NodeID) bool { return m.lan.members[id].away.Load() || m.missesReturnOf(table, id) })
		},
		Contacts:  func() []task.NodeID { return names },
		HasLeader: func() bool { return !m.leaderless.Load() },
		Informed:  func() []task.NodeID { return names },
		Addresses: func() []netip.AddrPort { return []netip.AddrPort{m.address()} },
		Sleepy:    func(id task.NodeID) bool { return id != "nas" },
		HangUp:    func() {},
		Save: func(saved sleepers.Saved) error {
			m.saved.Store(&saved)
			return nil
		},
	}
	m.Messenger = messenger
	m.lan.net.Serve(m.id, transport.HandlerFunc(func(ctx context.Context, from task.NodeID, method transport.Method, body []byte) (any, error) {
		_ = table.Admit(from, transport.ALPNRPC, m.address())
		if method == transport.MethodPing {
			return &transport.PingReply{Sleep: table.OwnSleep(from)}, nil
		}
		return transport.Answer(ctx, table, from, body, (*sleepers.Table).Answer)
	}))
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = messenger.Run(ctx) })
	m.stop = func() {
		cancel()
		running.Wait()
	}
}

// missesReturnOf reports whether a sleeper's gossip cannot get to this member.
func (m *member) missesReturnOf(table *sleepers.Table, id task.NodeID) bool {
	isCutOff := m.blocked.Load() && !m.getsGossip.Load() || m.address() != addressAfter(0)
	return (isCutOff || m.lan.isGossipSplit.Load()) && table.Asleep(id)
}

// Call implements transport.Caller beneath the gate.
func (m *member) Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
	receiver := m.lan.members[to]
	receiver.packets.Add(1)
	known, _ := m.known.LoadOrStore(to, addressAfter(0))
	if receiver.blocked.Load() || known != receiver.address() {
		time.Sleep(transport.DialTimeout)
		return &transport.Unreachable{Node: to, Err: context.DeadlineExceeded}
	}
	return m.lan.net.Caller(m.id).Call(ctx, to, method, request, reply)
}

func addressAfter(moves int32) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(1 + moves)}), transport.DefaultPort)
}

func (m *member) address() netip.AddrPort {
	at := addressAfter(m.moves.Load())
	return netip.AddrPortFrom(at.Addr(), at.Port()+uint16(m.portMoves.Load()))
}

func (m *member) callBack(ctx context.Context, to task.NodeID, at []netip.AddrPort) error {
	m.known.Store(to, at[0])
	_, err := transport.Ping(ctx, m, to)
	return err
}

// doze announces a sleep, and goes on answering, as a Mac does that each packet wakes.
func (m *member) doze() {
	m.Sleep(context.Background())
	synctest.Wait()
	m.away.Store(true)
	m.packets.Store(0)
}

// wantPackets checks how many calls a member gets within some time.
func (l *lan) wantPackets(to *member, within time.Duration, least, most int64) {
	l.t.Helper()
	to.packets.Store(0)
	time.Sleep(within)
	n := to.packets.Load()
	if n < least || n > most {
		l.t.Errorf("%s has got %d packets within %s, want %d to %d", to.id, n, within, least, most)
	}
}

func (m *member) vanish() {
	synctest.Wait()
	m.away.Store(true)
	m.clock.Suspend()
	m.lan.net.Isolate(m.id)
	m.packets.Store(0)
}

func (m *member) appear() {
	m.lan.net.Rejoin(m.id)
	m.clock.Resume()
	m.away.Store(false)
}

func (m *member) sleep() {
	m.Sleep(context.Background())
	m.vanish()
	time.Sleep(time.Minute)
}

func (m *member) wake() {
	m.appear()
	m.Woke()
}

func (m *member) ping(ctx context.Context, to *member) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	_, err := transport.Ping(ctx, m.Caller, to.id)
	return err
}

// wantContact checks that two members may send to each other after some time.
func (l *lan) wantContact(after time.Duration, a, b *member) {
	l.t.Helper()
	time.Sleep(after)
	if !a.Table.MayReach(b.id) || !b.Table.MayReach(a.id) {
		l.t.Errorf("%s may reach %s: %v; the other way: %v", a.id, b.id, a.Table.MayReach(b.id), b.Table.MayReach(a.id))
	}
}

// wantLeftAlone lets some members try to ping a sleeper, and checks that it has got no packet since it went away.
func (l *lan) wantLeftAlone(sleeper *member, by ...*member) {
	l.t.Helper()
	time.Sleep(10 * time.Minute)
	for _, m := range by {
		_ = m.ping(context.Background(), sleeper)
	}
	if n := sleeper.packets.Load(); n > 0 {
		l.t.Errorf("%s has got %d packets", sleeper.id, n)
	}
}
