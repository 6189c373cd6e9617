package consensus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/node/raft/histories"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
	"lanjobs/transport/raftnet"
)

// The tests of this package run the real hashicorp/raft in virtual time. Most run twice: once with our workarounds ("guarded"), and once
// without them (the control run), where the library's bug must appear. If it does not, the library was fixed or the test is wrong.

var silent = slog.New(slog.DiscardHandler)

// raftCluster is a test cluster of Raft nodes on an in-memory network.
type raftCluster struct {
	t       *testing.T
	net     *memnet.Network
	guarded bool // false in a control run without our protections
	// inFlight is MaxRPCsInFlight of the library's transport; 1 = no pipelines.
	inFlight int
	nodes    map[task.NodeID]*testNode
	// resolve optionally redirects a connection to another machine than the one that was dialled.
	resolve func(from, to task.NodeID) task.NodeID
	admit   func(task.NodeID, identity.Session) error
	// dialer optionally replaces the default way of dialling a machine by its name.
	dialer func(ctx context.Context, from, to task.NodeID) (net.Conn, error)
	gate   transport.Gate // optional; all machines share it
	// hasWitnesses lets the machines compare their logs.
	hasWitnesses bool
}

// testNode is one machine. Store and snapshots survive its crash.
type testNode struct {
	raftCluster *raftCluster
	id          task.NodeID
	cluster     string
	host        *memnet.Host
	store       raftstore.Backend
	snaps       raft.SnapshotStore
	tune        func(*raft.Config)

	raft    *raft.Raft
	fsm     *testFSM
	trans   raft.Transport
	layer   *raftnet.Layer
	witness *histories.Witness
	serving sync.WaitGroup

	mu       sync.Mutex
	refusals []*transport.Refusal
}

func newRaftCluster(t *testing.T, guarded bool, ids ...task.NodeID) *raftCluster {
	l := &raftCluster{t: t, net: memnet.New(), guarded: guarded, nodes: map[task.NodeID]*testNode{}}
	for _, id := range ids {
		l.add(id)
	}
	return l
}

func (l *raftCluster) add(id task.NodeID) *testNode {
	n := &testNode{raftCluster: l, id: id, cluster: "cluster-x", host: l.net.Host(id)}
	n.wipe()
	l.nodes[id] = n
	return n
}

// wipe gives the machine empty disks.
func (n *testNode) wipe() {
	n.store = ramStore{raft.NewInmemStore()}
	n.snaps = raft.NewInmemSnapshotStore()
}

type ramStore struct{ *raft.InmemStore }

func (ramStore) Close() error { return nil }

func (n *testNode) config() *raft.Config {
	c := RaftConfig(n.id, 1, 0, silent)
	if n.tune != nil {
		n.tune(c)
	}
	return c
}

// bootstrap writes the same first entry on all these machines.
func (l *raftCluster) bootstrap(voters ...task.NodeID) {
	l.t.Helper()
	var c raft.Configuration
	for _, id := range voters {
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id)})
	}
	for _, id := range voters {
		n := l.nodes[id]
		if n == nil {
			continue // a voter that exists in the configuration only
		}
		_, trans := raft.NewInmemTransport("")
		if err := raft.BootstrapCluster(n.config(), n.store, n.store, n.snaps, trans, c); err != nil {
			l.t.Fatal(err)
		}
	}
}

func (l *raftCluster) start(ids ...task.NodeID) {
	l.t.Helper()
	for _, id := range ids {
		l.nodes[id].start()
	}
}

func (n *testNode) start() {
	n.raftCluster.t.Helper()
	n.fsm = &testFSM{}
	n.connect()
	var err error
	if g, ok := n.trans.(*raftnet.Transport); ok {
		if n.raftCluster.hasWitnesses {
			g.SetWitness(n.openWitness())
		}
		stores := &raftstore.Stores{Store: n.store, Snapshots: n.snaps}
		n.raft, err = Start(n.config(), n.fsm, stores, g)
	} else {
		n.raft, err = raft.NewRaft(n.config(), n.fsm, n.store, n.store, n.snaps, n.trans)
	}
	if err != nil {
		n.raftCluster.t.Fatal(err)
	}
}

// connect creates the machine's transport: ours, or the library's own.
func (n *testNode) connect() {
	ln := n.host.Listen("raft")
	if !n.raftCluster.guarded {
		n.trans = &plainTransport{NetworkTransport: raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream: plainStream{ln, n}, MaxPool: 3, Timeout: raftnet.Timeout, Logger: raftnet.Logger(silent),
			MaxRPCsInFlight: n.raftCluster.inFlight,
		})}
		return
	}
	n.layer = raftnet.NewLayer(raftnet.LayerConfig{
		Self: n.id, Cluster: n.cluster, Generation: 1,
		Session: func() identity.Session { return identity.Session{Counter: 1} },
		Dial:    n.dial,
		Gate:    n.raftCluster.gate,
		Admit:   n.raftCluster.admit,
		Refused: func(r *transport.Refusal) {
			n.mu.Lock()
			defer n.mu.Unlock()
			n.refusals = append(n.refusals, r)
		},
		Clock: memnet.NewClock(), Log: silent,
	})
	n.serving.Go(func() { _ = n.layer.Serve(ln) })
	n.trans = raftnet.NewTransport(n.layer)
}

// heard reports whether a stream from or to the machine was refused for that reason.
func (n *testNode) heard(reason error) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.ContainsFunc(n.refusals, func(r *transport.Refusal) bool { return errors.Is(r, reason) })
}

func (n *testNode) dial(ctx context.Context, id task.NodeID) (net.Conn, error) {
	if n.raftCluster.dialer != nil {
		return n.raftCluster.dialer(ctx, n.id, id)
	}
	if n.raftCluster.resolve != nil {
		id = n.raftCluster.resolve(n.id, id)
	}
	return n.host.Dial(ctx, id, "raft")
}

// plainTransport is hashicorp/raft's own transport. Its pipelines may hang (see TestPipelineStuck), so the test closes them.
type plainTransport struct {
	*raft.NetworkTransport
	mu    sync.Mutex
	pipes []raft.AppendPipeline
}

func (p *plainTransport) AppendEntriesPipeline(id raft.ServerID, addr raft.ServerAddress) (raft.AppendPipeline, error) {
	pipe, err := p.NetworkTransport.AppendEntriesPipeline(id, addr)
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil {
		p.pipes = append(p.pipes, pipe)
	}
	return pipe, err
}

func (p *plainTransport) free() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, pipe := range p.pipes {
		_ = pipe.Close()
	}
}

// plainStream is the stream layer that users of the library usually write.
type plainStream struct {
	net.Listener
	node *testNode
}

func (s plainStream) Dial(id raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.node.dial(ctx, task.NodeID(id))
}

// crash ends the machine's process; its disks stay.
func (n *testNode) crash() {
	n.raftCluster.net.Kill(n.id)
	if p, ok := n.trans.(*plainTransport); ok {
		p.free()
	}
	if guarded, ok := n.trans.(*raftnet.Transport); ok {
		_ = guarded.Close() // first, as in Stop
	}
	if n.raft != nil {
		_ = n.raft.Shutdown().Error() // closes the transport too
		n.raft = nil
	} else if c, ok := n.trans.(raft.WithClose); ok {
		_ = c.Close()
	}
	if n.layer != nil {
		n.layer.Close()
	}
	n.serving.Wait()
}

// close ends all machines. The test fails if a goroutine is left.
func (l *raftCluster) close() {
	l.net.Heal()
	for id := range l.nodes {
		l.net.Thaw(id)
		l.net.Restore(id)
	}
	for _, n := range l.nodes {
		if n.trans != nil {
			n.crash()
		}
	}
	l.net.Close()
	time.Sleep(time.Minute) // give the library's accept loops time to notice the shutdown
}

// until waits in virtual time until ok returns true. It returns false if that takes longer than limit.
func until(limit time.Duration, ok func() bool) bool {
	for start := time.Now(); time.Since(start) < limit; time.Sleep(10 * time.Millisecond) {
		if ok() {
			return true
		}
	}
	return ok()
}

// leader waits up to 10 s for a leader that is none of these nodes, and returns the one with the highest term.
func (l *raftCluster) leader(without ...task.NodeID) *testNode {
	l.t.Helper()
	var best *testNode
	if !until(10*time.Second, func() bool { best = l.leads(without...); return best != nil }) {
		l.t.Fatal("no leader within 10 s")
	}
	return best
}

func (l *raftCluster) leads(without ...task.NodeID) (best *testNode) {
	for _, n := range l.nodes {
		if n.raft == nil || slices.Contains(without, n.id) {
			continue
		}
		if _, leads := leadership(n.raft); leads && (best == nil || n.raft.CurrentTerm() > best.raft.CurrentTerm()) {
			best = n
		}
	}
	return best
}

// leadBy makes a machine lead, by the library's own transfer between healthy machines.
func (l *raftCluster) leadBy(id task.NodeID) *testNode {
	l.t.Helper()
	moved := until(20*time.Second, func() bool {
		now := l.leads()
		if now == nil || now.id == id {
			return now != nil
		}
		_ = now.raft.LeadershipTransferToServer(raft.ServerID(id), raft.ServerAddress(id)).Error()
		return false
	})
	if !moved {
		l.t.Fatalf("%s does not lead", id)
	}
	return l.nodes[id]
}

// apply commits a command within d.
func (n *testNode) apply(command string, d time.Duration) error {
	return waitFuture(context.Background(), memnet.NewClock(), n.raft.Apply([]byte(command), d), d)
}

func (n *testNode) mustApply(command string) {
	n.raftCluster.t.Helper()
	if err := n.apply(command, 5*time.Second); err != nil {
		n.raftCluster.t.Fatalf("apply %q on %s: %v", command, n.id, err)
	}
}

// level waits until all running machines have applied the same entries.
func (l *raftCluster) level(limit time.Duration) bool {
	return until(limit, func() bool {
		var most uint64
		for _, n := range l.nodes {
			if n.raft != nil {
				most = max(most, n.raft.LastIndex())
			}
		}
		for _, n := range l.nodes {
			if n.raft != nil && n.raft.AppliedIndex() < most {
				return false
			}
		}
		return true
	})
}

// header returns the RPC header for a hand-made Raft request.
func header(id task.NodeID) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(id)}
}

// testFSM remembers the commands it applied, with their indices.
type testFSM struct {
	mu       sync.Mutex
	applied  []string
	restores int
}

func (f *testFSM) Apply(e *raft.Log) any {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.applied = append(f.applied, fmt.Sprintf("%d=%s", e.Index, e.Data))
	return nil
}

func (f *testFSM) has(command string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.applied, func(a string) bool {
		_, c, _ := strings.Cut(a, "=")
		return c == command
	})
}

func (f *testFSM) state() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return fmt.Sprint(f.applied)
}

func (f *testFSM) restored() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.restores
}

func (f *testFSM) Snapshot() (raft.FSMSnapshot, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	b, err := json.Marshal(f.applied)
	return testSnapshot(b), err
}

func (f *testFSM) Restore(r io.ReadCloser) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.restores++
	f.applied = nil
	return json.NewDecoder(r).Decode(&f.applied)
}

type testSnapshot []byte

func (s testSnapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return err
	}
	return sink.Close()
}

func (testSnapshot) Release() {}
