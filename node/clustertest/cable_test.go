package clustertest

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/node"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/raftnet"
	"lanjobs/transport/sleepers"
)

// This file connects a node to the network as package network does: through the gate that leaves sleepers alone. Beneath the gate, the
// Macs see each packet.

// plugCable implements machine.connect without TLS and gossip.
func (m *machine) plugCable(parts *node.Parts) (serve func(context.Context)) {
	table := m.newSleepers()
	layer := raftnet.NewLayer(raftnet.LayerConfig{
		Self: m.id, Cluster: "virtual", Gate: table, Session: func() identity.Session { return identity.Session{} },
		Dial:  func(ctx context.Context, id task.NodeID) (conn, error) { return m.dialRaft(ctx, table, id) },
		Clock: m.clock, Log: m.logger,
	})
	parts.Caller = beforeGate{m, table.Caller(pingFilter{cable{m}, &m.c.noPings}, func(task.NodeID) string { return "" })}
	parts.Streams = layer
	parts.Sleeping = m.sleeping(table, layer)
	parts.Contacts, parts.Informed, parts.Watched = m.c.ids, m.c.ids, m.c.ids
	parts.Answering = m.c.answering
	parts.Local = transport.HandlerFunc(func(ctx context.Context, from task.NodeID, _ transport.Method, body []byte) (any, error) {
		return transport.Answer(ctx, m.c, from, body, (*cluster).sendPackets)
	})
	return func(ctx context.Context) {
		core := m.core
		m.c.net.Serve(m.id, transport.HandlerFunc(func(ctx context.Context, from task.NodeID, method transport.Method, body []byte) (any, error) {
			_ = table.Admit(from, transport.ALPNRPC, m.cableAddress()) // each call stands for a dial, and calls are always admitted
			return core.ServeCall(ctx, from, method, body)
		}))
		ln := m.host.Listen("raft")
		context.AfterFunc(ctx, func() { _ = ln.Close() })
		m.done.Go(func() { _ = layer.Serve(gatedListener{ln, table}) })
	}
}

func (m *machine) newSleepers() *sleepers.Table {
	saved := *cmp.Or(m.saved.Load(), &sleepers.Saved{})
	return sleepers.NewTable(sleepers.Config{Self: m.id, Clock: m.clock, Log: m.logger, Saved: saved, Members: m.c.ids,
		Disconnect: func(id task.NodeID) { m.layer.DropPeer(id) }, Reopened: func() {}, Found: func(task.NodeID) {}, CallBack: m.callBack})
}

// cableAddress returns the address that a machine announces. Only that of a Mac changes.
func (m *machine) cableAddress() netip.AddrPort {
	moves := 0
	if x := m.c.macs[m.id]; x != nil {
		moves = read(x, &x.address)
	}
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(1 + moves)}), transport.DefaultPort)
}

// aCallBack is what a sleeping machine sends if a member dials it.
const aCallBack = "a call back"

func (m *machine) callBack(ctx context.Context, to task.NodeID, _ []netip.AddrPort) error {
	if err := m.send(ctx, to, aCallBack); err != nil {
		return err
	}
	_, err := transport.Ping(ctx, m.c.net.Caller(m.id), to)
	return err
}

func (m *machine) sleeping(table *sleepers.Table, layer *raftnet.Layer) node.Sleeping {
	return node.Sleeping{
		Table:     table,
		Addresses: func() []netip.AddrPort { return []netip.AddrPort{m.cableAddress()} },
		HangUp: func() {
			for _, id := range m.c.ids() {
				layer.DropPeer(id)
			}
		},
		Save: func(saved sleepers.Saved) error {
			m.saved.Store(&saved)
			return nil
		},
	}
}

// A Mac's announcement and the beginning of its sleep take no virtual time, so both may fit between two steps of a sender. A Mac therefore
// judges a packet by its own state when the sender began.

// beganKey is the context key for the time at which a call or dial began, if its receiver was a fully awake Mac then.
type beganKey struct{}

// noteBeginning must be called before the gate is asked.
func (m *machine) noteBeginning(ctx context.Context, to task.NodeID) context.Context {
	receiver := m.c.macs[to]
	if receiver == nil || read(receiver, &receiver.state) != fullWake {
		return ctx
	}
	return context.WithValue(ctx, beganKey{}, packetStart{to, time.Now()})
}

type packetStart struct {
	to task.NodeID
	at time.Time
}

// arrives shows a packet to a Mac, unless that was fully awake when the packet began in this same instant. It reports whether the packet
// has the right address.
func (m *machine) arrives(ctx context.Context, receiver *mac, to task.NodeID, what string) bool {
	began, _ := ctx.Value(beganKey{}).(packetStart)
	if began.to == to && began.at.Equal(time.Now()) {
		return read(receiver, &receiver.knownAt) == read(receiver, &receiver.address)
	}
	return receiver.receives(m.id, what)
}

// beforeGate notes the beginning of each call.
type beforeGate struct {
	m     *machine
	gated transport.Caller
}

func (b beforeGate) Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
	return b.gated.Call(b.m.noteBeginning(ctx, to), to, method, request, reply)
}

// cable carries the calls of a machine.
type cable struct{ *machine }

func (c cable) Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
	if said, ok := request.(*transport.Sleepers); ok && c.c.macs[c.id] != nil {
		c.c.macs[c.id].says(said.Counts[c.id])
	}
	if err := c.send(ctx, to, string(method)); err != nil {
		return err
	}
	return c.c.net.Caller(c.id).Call(ctx, to, method, request, reply)
}

// send shows a packet to the Macs. It fails, when ctx ends, if the packet goes to an address that its receiver no longer has.
func (m *machine) send(ctx context.Context, to task.NodeID, what string) error {
	if to == m.id {
		return nil
	}
	if !m.clock.Await(ctx) {
		return &transport.Unreachable{Node: to, Err: context.Cause(ctx)}
	}
	if sender := m.c.macs[m.id]; sender != nil {
		sender.sends(to, what)
		if what == string(transport.MethodSleepers) && sender.isAnnouncing() {
			what = anAnnouncement
		}
	}
	if receiver := m.c.macs[to]; receiver != nil && !m.arrives(ctx, receiver, to, what) {
		<-ctx.Done()
		return &transport.Unreachable{Node: to, Err: context.Cause(ctx)}
	}
	return nil
}

func (m *machine) dialRaft(ctx context.Context, gate transport.Gate, to task.NodeID) (net.Conn, error) {
	ctx = m.noteBeginning(ctx, to)
	if err := gate.Await(ctx, to); err != nil {
		return nil, err
	}
	if err := m.send(ctx, to, "a dial for Raft"); err != nil {
		return nil, err
	}
	stream, err := m.host.Dial(ctx, to, "raft")
	if receiver := m.c.macs[to]; err == nil && receiver != nil {
		stream = seenStream{stream, m.id, receiver}
	}
	return stream, err
}

// seenStream is a stream to a Mac, which sees each write, unless that began in the instant before its sleep. A write to a closed stream sends nothing.
type seenStream struct {
	net.Conn
	from task.NodeID
	to   *mac
}

func (s seenStream) Write(b []byte) (int, error) {
	wasAwake := read(s.to, &s.to.state) == fullWake
	began := time.Now()
	n, err := s.Conn.Write(b)
	hasCrossed := wasAwake && began.Equal(time.Now())
	if err == nil && !hasCrossed {
		s.to.receives(s.from, "a request of Raft")
	}
	return n, err
}

// gatedListener accepts only the streams of Raft that the gate admits.
type gatedListener struct {
	net.Listener
	gate transport.Gate
}

func (l gatedListener) Accept() (net.Conn, error) {
	for {
		stream, err := l.Listener.Accept()
		if err != nil || l.gate.Admit(transport.PeerID(stream), transport.ALPNRaft, netip.AddrPort{}) == nil {
			return stream, err
		}
		_ = stream.Close()
	}
}

// stepConn is a stream whose writes do something else, and succeed.
type stepConn struct {
	net.Conn
	step func()
}

func (c stepConn) Write(b []byte) (int, error) {
	c.step()
	return len(b), nil
}

func TestMacJudgesAPacketByItsBeginning(t *testing.T) {
	// Each of these sends one packet, and calls step in the middle.
	write := func(x *mac, step func()) {
		_, _ = seenStream{stepConn{step: step}, "nas", x}.Write([]byte("entries"))
	}
	call := func(x *mac, step func()) {
		nas := &machine{id: "nas", c: &cluster{macs: map[task.NodeID]*mac{"mac": x}}}
		ctx := nas.noteBeginning(context.Background(), "mac")
		step()
		nas.arrives(ctx, x, "mac", "a ping")
	}
	lateCall := func(x *mac, step func()) {
		call(x, func() {
			step()
			time.Sleep(time.Millisecond)
		})
	}
	for name, c := range map[string]struct {
		send   func(*mac, func())
		begins powerState
		faults int
	}{
		"a write crosses the announcement": {write, fullWake, 0},
		"a write begins in the sleep":      {write, darkWake, 1},
		"a call crosses the announcement":  {call, fullWake, 0},
		"a call begins in the sleep":       {call, darkWake, 1},
		"a call goes out later":            {lateCall, fullWake, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				x := newMac(1)
				x.state, x.announced = c.begins, true
				c.send(x, func() { x.enter(darkWake, darkWakeTime) })
				if len(x.faults) != c.faults {
					t.Errorf("the faults are %q, want %d", x.faults, c.faults)
				}
			})
		})
	}
}
