package clustertest

import (
	"context"
	"maps"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/node"
	"lanjobs/node/members/network"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/sleepers"
)

// computer is a machine in a classroom. Its node has the real network.Network.
type computer struct {
	*machine
	classroom *classroom
	identity  *identity.Identity
	seeds     []string
	store     networkStore
	meter     meter

	isWorker bool // it has joined with --worker
	isMac    bool
	tunnel   *tunnel // nil if it has no VPN

	net *network.Network
}

func (pc *computer) ip() netip.Addr { return netip.MustParseAddrPort(pc.host.Addr()).Addr() }

// openNetwork implements machine.connect.
func (pc *computer) openNetwork(parts *node.Parts) (serve func(context.Context)) {
	power, off := context.WithCancel(context.Background())
	parts.Info = pc.describe(parts.Info())
	var core atomic.Pointer[node.Core]
	cfg := network.Config{Self: pc.identity, Listen: netip.AddrPortFrom(netip.IPv4Unspecified(), transport.DefaultPort), DataDir: pc.c.t.TempDir(),
		Seeds: pc.seeds, VPN: pc.store.vpn, System: pc.tunnel.addTo(wire{pc, power}.system()), Store: &pc.store, Book: &pc.store, Clock: pc.clock, Log: parts.Log, About: parts.Info,
		Authority: func() []byte { return nil }, Out: func() bool { return false }, Refused: func(*transport.Refusal) {}}
	node.AskCore(&cfg, core.Load)
	n, err := network.Open(cfg)
	if err != nil {
		pc.c.t.Fatal(err)
	}
	pc.net = n
	parts.UseNetwork(n)
	parts.Sleeping.Save = pc.store.setSleepers
	parts.Local = transport.HandlerFunc(func(ctx context.Context, from task.NodeID, _ transport.Method, body []byte) (any, error) {
		return transport.Answer(ctx, core.Load(), from, body, pc.answerHistory)
	})
	if first := parts.Founding.Init; first != nil {
		first.ID, first.GossipKey = pc.identity.Cluster.ID, pc.identity.Cluster.GossipKey
	}
	return func(ctx context.Context) {
		core.Store(pc.core)
		context.AfterFunc(ctx, off)
		var running sync.WaitGroup
		running.Go(func() { n.AskHistories(ctx, time.Second, n.Contacts()) }) // stands for the search for a clone and for a recovery
		for _, run := range n.Parts(transport.Services{Calls: pc.core, Clock: pc.clock, Log: parts.Log}) {
			running.Go(func() { _ = run(ctx) })
		}
		pc.done.Go(func() {
			running.Wait()
			_ = n.Close()
		})
	}
}

// describe adds to a node's info what kind of computer it runs on.
func (pc *computer) describe(info task.NodeInfo) func() task.NodeInfo {
	info.Voter = !pc.isWorker
	if pc.isMac {
		info.OS = "darwin"
	}
	return func() task.NodeInfo { return info }
}

// answerHistory answers transport.MethodHistory, with which members fetch the gossip key.
func (pc *computer) answerHistory(core *node.Core, _ context.Context, from task.NodeID, _ *transport.HistoryRequest) (*transport.HistoryReply, error) {
	if !core.Raft.HasCopy() {
		return nil, task.ErrNoLeader
	}
	r := &transport.HistoryReply{Cluster: pc.identity.Cluster, Leader: core.Raft.LeaderID()}
	r.LastTerm, r.LastIndex = core.Raft.Newest()
	core.Ledger.Read(func(s *fsm.State) { r.Member = s.Nodes.Get(from) != nil })
	return r, nil
}

// networkStore implements network.Store and discovery.BookStore in memory.
type networkStore struct {
	sessions atomic.Uint64

	mu       sync.Mutex
	peers    map[task.NodeID]discovery.Peer
	sleepers sleepers.Saved
	vpn      netip.Prefix
}

func (s *networkStore) SetVPN(vpn netip.Prefix) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.vpn = vpn
	return nil
}

func (s *networkStore) NextSession() (uint64, error) { return s.sessions.Add(1), nil }

func (s *networkStore) Sleepers() (sleepers.Saved, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sleepers, nil
}

func (s *networkStore) setSleepers(saved sleepers.Saved) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sleepers = saved
	return nil
}

func (s *networkStore) Load(int) (map[task.NodeID]discovery.Peer, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.peers), nil
}

func (s *networkStore) Save(id task.NodeID, p discovery.Peer) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.peers[id] = p
	return nil
}

func (s *networkStore) Delete(id task.NodeID) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.peers, id)
	return nil
}
