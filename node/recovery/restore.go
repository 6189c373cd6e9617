package recovery

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/local"
	"lanjobs/node/raftstore"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// How holds the user's options for a restore.
type How struct {
	Replace     bool     // what the data folder holds is set aside; else it is refused
	KeepClients bool     // clients of the backup need not log in again
	Without     []string // machines by name, clients by name or id, that are not let in any more
}

// Restore makes a stopped node the only voter of the cluster in a backup, with a new id and a new generation. It withdraws some of the
// access that the backup contains; see withdraw.
func Restore(ctx context.Context, cfg local.Config, plain []byte, how How) (*transport.RestoreView, error) {
	if err := cfg.Validate(); err != nil {
		return nil, task.NewProblem(task.ErrInvalid, err.Error(), "")
	}
	head, state, err := read(plain)
	if err != nil {
		return nil, err
	}
	addr, err := cfg.ListenAddr(local.Settings{})
	if err != nil {
		return nil, err
	}
	above := []uint64{head.Generation, state.Cluster.Generation}
	old, err := identity.Load(cfg.DataDir)
	switch {
	case err == nil && !how.Replace:
		return nil, occupied(old)
	case err == nil && old.Cluster.ID == head.ClusterID:
		above = append(above, identity.GenerationNumber(old.Cluster.Generation))
	case err != nil && !errors.Is(err, fs.ErrNotExist) && !how.Replace:
		return nil, err
	}
	self, ca, err := newMember(cfg.Name, &state.Cluster)
	if err != nil {
		return nil, err
	}
	left, err := askSurvivors(ctx, cfg.Clock, self, head.Seeds)
	if err != nil {
		return nil, err
	}
	self.Cluster.Generation = identity.NextGeneration(append(above, left.generations...)...)
	rules, err := local.StoredRules(cfg.DataDir)
	if err != nil {
		return nil, err
	}
	withdrawn, events, err := withdraw(state, how, left.removed, cfg.Clock.Wall().UnixMilli())
	if err != nil {
		return nil, err
	}
	if err := local.SetAside(cfg.DataDir); err != nil {
		return nil, err
	}
	begin := local.Begin{By: local.Owner(), Admit: true, Reason: fmt.Sprintf("restored on %s from a backup of %s (entry %d)", cfg.Name, head.Created.Format(time.RFC3339), head.Index)}
	for _, n := range state.Nodes.All() {
		if n.Gone == "" && n.Info.Name == cfg.Name {
			begin.Replaces = append(begin.Replaces, n.Info.ID)
		}
	}
	h := &raftstore.History{State: state, Events: [][]task.Event{events}, Index: max(state.Index, 1), Term: state.Cluster.Term + 1}
	if err := writeFolder(cfg, self, h, local.Settings{Listen: cfg.Listen, Seeds: slices.Clone(head.Seeds), Begin: begin, Rules: cfg.Rules.Over(rules)}); err != nil {
		return nil, err
	}
	v := restoreView(head, state)
	v.Node, v.Fingerprint, v.Addresses = self.Name, ca.Fingerprint().Short(), local.Addresses(addr)
	v.NewGeneration, v.Withdrawn = identity.GenerationNumber(self.Cluster.Generation), withdrawn
	return v, nil
}

// newMember makes an identity with a certificate by the authority that is in the backup.
func newMember(name string, c *fsm.Cluster) (*identity.Identity, *identity.CA, error) {
	self, err := identity.New(name)
	if err != nil {
		return nil, nil, err
	}
	ca, err := identity.ParseCA(c.CAKey)
	if err != nil {
		return nil, nil, err
	}
	return self, ca, ca.Admit(self, identity.ClusterInfo{ID: c.ID, Name: c.Name, Generation: 1, CACert: string(c.CACert), GossipKey: c.GossipKey, SearchKey: c.SearchKey})
}

// writeFolder writes the data folder; the identity last.
func writeFolder(cfg local.Config, self *identity.Identity, h *raftstore.History, s local.Settings) error {
	if err := identity.MakeFolder(cfg.DataDir); err != nil {
		return err
	}
	store, err := local.Open(cfg.DataDir)
	if err != nil {
		return err
	}
	defer store.Close()
	if err := store.SetSettings(s); err != nil {
		return err
	}
	if err := raftstore.WriteNext(raftstore.Config{DataDir: cfg.DataDir, Self: self.NodeID, Generation: self.Cluster.Generation, Log: cfg.Log}, h); err != nil {
		return err
	}
	if err := writeAudit(cfg, h.Events); err != nil {
		return err
	}
	return self.Save(cfg.DataDir)
}

func occupied(old *identity.Identity) error {
	if old.Member() {
		return task.NewProblem(task.ErrConflict, fmt.Sprintf("this machine belongs to %q: nothing was changed.", old.Cluster.Name), "To put its data aside and restore here: lanjobs backup restore FILE --replace")
	}
	return task.NewProblem(task.ErrConflict, "a node without a cluster has its data here: nothing was changed.", "To put its data aside and restore here: lanjobs backup restore FILE --replace")
}

// survivors holds what the remaining machines know about changes made after a backup.
type survivors struct {
	generations []uint64 // generation numbers that they have seen
	removed     []task.NodeID
}

const askTimeout = 2 * time.Second

// askSurvivors asks machines at the addresses that the backup has. If one of them knows a leader, the cluster lives and is not restored.
func askSurvivors(ctx context.Context, clock task.Clock, self *identity.Identity, addrs []string) (left survivors, err error) {
	ctx, cancel := transport.WithTimeout(ctx, clock, askTimeout)
	defer cancel()
	trust, err := transport.NewTrust(self, clock, nil)
	if err != nil {
		return left, err
	}
	dialer := transport.NewDialer(transport.DialerConfig{Trust: trust, Net: transport.DialTCP, Clock: clock})
	var (
		asked sync.WaitGroup
		mu    sync.Mutex
	)
	for _, addr := range addrs {
		asked.Go(func() {
			client := transport.NewClient(transport.ClientConfig{Self: self.NodeID, Dial: func(ctx context.Context, _ task.NodeID) (net.Conn, error) {
				return dialer.DialAddr(ctx, addr, transport.ALPNRPC)
			}})
			defer client.Close()
			var r transport.HistoryReply
			if client.Call(ctx, task.NodeID(addr), transport.MethodHistory, &transport.HistoryRequest{}, &r) != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			left.generations = append(left.generations, identity.GenerationNumber(r.Cluster.Generation))
			left.removed = append(left.removed, r.Gone...)
			if r.Leader != "" {
				err = task.NewProblem(task.ErrConflict, fmt.Sprintf("%q lives and has a leader: %s says so. Nothing was changed.", self.Cluster.Name, addr),
					"To be part of it: lanjobs join MACHINE. To go back to the backup all the same, stop its machines first.")
			}
		})
	}
	asked.Wait()
	return left, err
}
