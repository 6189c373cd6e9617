package joining

import (
	"context"
	"time"

	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

const carryTimeout = 5 * time.Second

// Carry makes a stopped member of version 0.0.1 a member again, if peer has restored a backup of its cluster. The machine keeps its id,
// and with it its labels and its place in broadcasts. Its old data is set aside. It needs no approval, because its certificate is valid.
//
// cluster is "" if that does not apply, or if the machine asks for another name or role. It then has to join as a new member.
func Carry(ctx context.Context, cfg local.Config, peer string, worker bool) (cluster string, err error) {
	self, err := identity.Load(cfg.DataDir)
	if err != nil || !self.Legacy() || !self.Member() || self.Name != cfg.Name {
		return "", nil
	}
	_, addr, err := join.PeerAddr(FindPeer(ctx, cfg, peer))
	if err != nil {
		return "", err
	}
	r, err := askHistory(ctx, cfg.Clock, self, addr)
	// Version 0.0.1 has no search key, so a peer without one still runs it.
	if err != nil || !r.Member || len(r.Cluster.SearchKey) == 0 || r.Cluster.ID != self.Cluster.ID {
		return "", nil
	}
	settings, err := local.StoredSettings(cfg.DataDir)
	if err != nil {
		return "", err
	}
	if worker && !settings.Worker {
		return "", nil
	}
	settings.Begin = local.Begin{}
	settings.Seeds = append([]string{addr}, settings.Seeds...)
	settings.Rules = cfg.Rules.Over(settings.Rules)
	settings.Listen = cfg.Listen
	if err := self.Adopt(r.Cluster, self.Cert); err != nil {
		return "", err
	}
	return r.Cluster.Name, local.ReplaceNode(cfg.DataDir, self, settings, func(store *local.Store) error {
		return store.CountFrom(uint64(max(cfg.Clock.Wall().Unix(), leastCount)))
	})
}

// IsOwnCluster reports whether a join leads into the cluster that this machine's data is from. token or peer may be "".
func IsOwnCluster(ctx context.Context, cfg local.Config, peer, token string) bool {
	self, err := identity.Load(cfg.DataDir)
	if err != nil || !self.Member() {
		return false
	}
	if token != "" || peer == "" {
		return self.Cluster.HasIssued(token)
	}
	_, addr, err := join.PeerAddr(FindPeer(ctx, cfg, peer))
	if err != nil {
		return false
	}
	r, err := askHistory(ctx, cfg.Clock, self, addr)
	return err == nil && r.Cluster.ID == self.Cluster.ID
}

// leastCount is above the number of starts of any node, in case the machine's clock shows a date near 1970.
const leastCount = 1_000_000

// askHistory asks the member at an address for its cluster's generation and keys.
func askHistory(ctx context.Context, clock task.Clock, self *identity.Identity, addr string) (*transport.HistoryReply, error) {
	ctx, cancel := transport.WithTimeout(ctx, clock, carryTimeout)
	defer cancel()
	client, err := transport.NewAddrClient(self, clock)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	r := &transport.HistoryReply{}
	return r, client.Call(ctx, task.NodeID(addr), transport.MethodHistory, &transport.HistoryRequest{}, r)
}
