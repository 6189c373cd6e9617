package network

import (
	"bytes"
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// The gossip key is replaced after a machine is removed, because that machine knows the key. The leader commits the new key only after the
// machine has left Raft, so it receives no log entry or snapshot with that key.
//
// Each member regularly fetches the key from the leader over TLS, or from the voters if it knows no leader. Gossip streams use TLS instead
// of the key, so a member with an old key stays connected.

// KeyRenewal replaces the gossip key after a removal. It runs on the leader.
type KeyRenewal struct {
	Read    func(func(*fsm.State))
	Servers func() []raft.Server
	Commit  func(context.Context, fsm.Command) error
	Clock   task.Clock
	Log     *slog.Logger
}

const renewalEvery = 2 * time.Second

// Run commits a new gossip key after each removal of a machine, until ctx ends.
func (r KeyRenewal) Run(ctx context.Context) {
	for ctx.Err() == nil {
		if removed := r.due(); removed > 0 {
			err := r.Commit(ctx, &fsm.RenewGossipKey{Key: identity.NewKey(), Removed: removed})
			r.Log.Info("replacing the gossip key because a machine was removed", "error", err)
		}
		async.Tick(ctx, r.Clock, renewalEvery)
	}
}

// due returns the number of removed machines if the gossip key must be replaced, and otherwise 0. It also returns 0 while a
// removed machine is still in Raft's configuration, because that machine would receive the new key.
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

// keyUpdater keeps this machine's gossip key up to date. On a machine without a ledger it also tracks the removed machines.
type keyUpdater struct {
	use        func(key []byte) error
	save       func(key []byte) error
	disconnect func(task.NodeID) // ends the connections of a removed machine
	log        *slog.Logger

	saved []byte // the gossip key that is stored on disk
	gone  atomic.Pointer[[]task.NodeID]
}

func (n *Network) newKeyUpdater() *keyUpdater {
	return &keyUpdater{saved: n.cfg.Self.Cluster.GossipKey, use: n.Gossip.ChangeKey,
		save: func(key []byte) error {
			next := *n.cfg.Self // copy the identity, because other goroutines read the original
			next.Cluster.GossipKey = key
			return next.Save(n.cfg.DataDir)
		},
		disconnect: n.Trust.CloseNode, log: n.cfg.Log}
}

// removed reports whether another member has said that a machine was removed.
func (k *keyUpdater) removed(id task.NodeID) bool {
	gone := k.gone.Load()
	return gone != nil && slices.Contains(*gone, id)
}

// has reports whether this key is in use, and that many removals are known.
func (k *keyUpdater) has(key []byte, removed int) bool {
	gone := k.gone.Load()
	return key != nil && bytes.Equal(key, k.saved) && gone != nil && len(*gone) == removed
}

// fetchKeys regularly fetches the current gossip key until ctx ends. It does not ask while the ledger shows that nothing has changed. It never
// takes the key from the ledger, which is old for a moment after a start.
func (n *Network) fetchKeys(ctx context.Context) error {
	for ctx.Err() == nil {
		if !n.keys.has(n.cfg.LedgerKey()) {
			n.keys.take(n.newestKey(ctx))
		}
		async.Tick(ctx, n.cfg.Clock, keyEvery)
	}
	return nil
}

// newestKey asks the leader for the gossip key. Without a leader it uses the member with the newest log. It returns nil if nobody answers.
func (n *Network) newestKey(ctx context.Context) (newest *transport.HistoryReply) {
	own, ids := n.cfg.Self.Cluster, n.Informed()
	if id := n.cfg.Leader(); id != "" {
		ids = []task.NodeID{id}
	}
	for _, r := range n.AskHistories(ctx, keyTimeout, ids) {
		if r.Cluster.ID != own.ID || max(r.Cluster.Generation, 1) != max(own.Generation, 1) || !r.Member || len(r.Cluster.GossipKey) == 0 {
			continue
		}
		if newest == nil || cmp.Or(cmp.Compare(r.LastTerm, newest.LastTerm), cmp.Compare(r.LastIndex, newest.LastIndex)) > 0 {
			newest = r
		}
	}
	return newest
}

// take installs the gossip key from a member's reply, and disconnects the machines that the reply lists as removed. The reply may be nil.
func (k *keyUpdater) take(r *transport.HistoryReply) {
	if r == nil {
		return
	}
	before := k.gone.Swap(&r.Gone)
	for _, id := range r.Gone {
		if before == nil || !slices.Contains(*before, id) {
			k.disconnect(id)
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

// AskHistories asks members in parallel for their cluster generation, leader and keys. Members that do not respond are left out.
func (n *Network) AskHistories(ctx context.Context, timeout time.Duration, ids []task.NodeID) map[task.NodeID]*transport.HistoryReply {
	return transport.CallAll[transport.HistoryReply](ctx, n.Caller, n.cfg.Clock, timeout, ids, transport.MethodHistory, &transport.HistoryRequest{})
}
