package network

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// The gossip key changes when a machine is removed, since that machine knows it:
//
//	the leader    commits another one as soon as the removed machine has no part in Raft any more: so the key is in no log or snapshot that the
//	              removed machine is sent
//	each machine  asks the leader for it over TLS now and then. One that knows no leader, as it has just woken up elsewhere, asks all members
//
// Streams of gossip go over TLS and need no key, so a machine with an old key still takes part.

// KeyRenewal replaces the gossip key after a removal. It runs on the leader.
type KeyRenewal struct {
	Read    func(func(*fsm.State))
	Servers func() []raft.Server
	Commit  func(context.Context, fsm.Command) error
	Clock   task.Clock
	Log     *slog.Logger
}

const renewalEvery = 2 * time.Second

// Run renews the key when it is due, until ctx ends.
func (r KeyRenewal) Run(ctx context.Context) {
	for ctx.Err() == nil {
		if removed := r.due(); removed > 0 {
			err := r.Commit(ctx, &fsm.RenewGossipKey{Key: identity.NewKey(), Removed: removed})
			r.Log.Info("the cluster has another gossip key, as a machine was removed", "error", err)
		}
		bell.Sleep(ctx, r.Clock, renewalEvery)
	}
}

// due returns the number of removed machines if a new gossip key is needed. It returns 0 otherwise, or while a removed machine would still
// receive the key through Raft.
func (r KeyRenewal) due() int {
	var gone []task.NodeID
	keyed := 0
	r.Read(func(s *fsm.State) {
		if s.Cluster.ID != "" {
			gone, keyed = RemovedNodes(s), s.Cluster.KeyedAfter
		}
	})
	if len(gone) <= keyed {
		return 0
	}
	servers := r.Servers()
	if len(servers) == 0 || slices.ContainsFunc(servers, func(s raft.Server) bool { return slices.Contains(gone, task.NodeID(s.ID)) }) {
		return 0
	}
	return len(gone)
}

// RemovedNodes returns the machines that were removed from the cluster, or left it.
func RemovedNodes(s *fsm.State) (ids []task.NodeID) {
	for _, n := range s.Nodes.All() {
		if n.Gone != "" {
			ids = append(ids, n.Info.ID)
		}
	}
	return ids
}

const (
	keyEvery   = 10 * time.Second
	keyTimeout = 2 * time.Second
)

// keyKeeper keeps this machine's gossip key up to date. On a machine without a ledger it also tracks the removed machines.
type keyKeeper struct {
	cluster identity.ClusterInfo // as it was when the node started
	ask     func(context.Context, []task.NodeID) map[task.NodeID]*transport.HistoryReply
	leader  func() task.NodeID // "" if none is known
	members func() []task.NodeID
	use     func(key []byte) error
	save    func(key []byte) error
	shutOut func(task.NodeID) // ends the connections of a removed machine
	clock   task.Clock
	log     *slog.Logger

	saved []byte // used by run alone
	gone  atomic.Pointer[map[task.NodeID]bool]
}

func (n *Network) newKeyKeeper() *keyKeeper {
	return &keyKeeper{cluster: n.cfg.Self.Cluster, ask: n.AskHistories, members: n.Others, leader: n.cfg.Leader, use: n.Gossip.ChangeKey,
		save: func(key []byte) error {
			next := *n.cfg.Self // a copy, because other goroutines read the original
			next.Cluster.GossipKey = key
			return next.Save(n.cfg.DataDir)
		},
		shutOut: n.Trust.CloseNode, clock: n.cfg.Clock, log: n.cfg.Log}
}

// removed reports whether a machine was removed, as members have said.
func (k *keyKeeper) removed(id task.NodeID) bool {
	gone := k.gone.Load()
	return gone != nil && (*gone)[id]
}

// run regularly fetches the current gossip key until ctx ends.
func (k *keyKeeper) run(ctx context.Context) error {
	k.saved = k.cluster.GossipKey
	for {
		if r := k.newest(ctx); r != nil {
			k.take(r)
		}
		if !bell.Sleep(ctx, k.clock, keyEvery) {
			return nil
		}
	}
}

// newest returns the leader's answer, or without a leader that of the member with the newest log; nil if there is none.
func (k *keyKeeper) newest(ctx context.Context) (newest *transport.HistoryReply) {
	ctx, cancel := transport.WithTimeout(ctx, k.clock, keyTimeout)
	defer cancel()
	ids := k.members()
	if id := k.leader(); id != "" {
		ids = []task.NodeID{id}
	}
	for _, r := range k.ask(ctx, ids) {
		if r.Cluster.ID != k.cluster.ID || max(r.Cluster.Generation, 1) != max(k.cluster.Generation, 1) || !r.Member || len(r.Cluster.GossipKey) == 0 {
			continue
		}
		if newest == nil || r.LastTerm > newest.LastTerm || r.LastTerm == newest.LastTerm && r.LastIndex > newest.LastIndex {
			newest = r
		}
	}
	return newest
}

// take applies the gossip key and the removed machines from an answer.
func (k *keyKeeper) take(r *transport.HistoryReply) {
	gone := map[task.NodeID]bool{}
	for _, id := range r.Gone {
		gone[id] = true
	}
	before := k.gone.Swap(&gone)
	for id := range gone {
		if before == nil || !(*before)[id] {
			k.shutOut(id)
		}
	}
	if bytes.Equal(r.Cluster.GossipKey, k.saved) {
		return
	}
	if err := k.use(r.Cluster.GossipKey); err != nil {
		k.log.Warn("the cluster's new gossip key is not usable", "error", err)
		return
	}
	if err := k.save(r.Cluster.GossipKey); err != nil {
		k.log.Warn("the cluster's new gossip key could not be saved", "error", err)
		return
	}
	k.saved = r.Cluster.GossipKey
}

// AskHistories asks members for the history of the cluster that they belong to, all at once. Members that do not answer are left out.
func (n *Network) AskHistories(ctx context.Context, ids []task.NodeID) map[task.NodeID]*transport.HistoryReply {
	var (
		asked sync.WaitGroup
		mu    sync.Mutex
	)
	out := map[task.NodeID]*transport.HistoryReply{}
	for _, id := range ids {
		asked.Go(func() {
			r := &transport.HistoryReply{}
			if n.Caller.Call(ctx, id, transport.MethodHistory, &transport.HistoryRequest{}, r) != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			out[id] = r
		})
	}
	asked.Wait()
	return out
}
