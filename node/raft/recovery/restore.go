package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/files/filestore"
	"lanjobs/node/machine/local"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// How holds the user's options for a restore.
type How struct {
	Replace     bool     // set existing data in the folder aside instead of failing
	Force       bool     // do so even if the data has an only copy that the backup lacks
	KeepClients bool     // clients of the backup need not log in again
	Without     []string // names of machines, and names or ids of clients, that lose their access
}

// Restore recreates a cluster from a backup, as a new generation. The stopped node gets a new id and becomes the only voter.
// Restore revokes the backup's join tokens and, by default, its client logins.
func Restore(ctx context.Context, cfg local.Config, backup *transport.Backup, how How) (*transport.RestoreView, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	head, state, err := read(backup.State)
	if err != nil {
		return nil, err
	}
	addr, err := cfg.ListenAddr(local.Settings{})
	if err != nil {
		return nil, err
	}
	if !how.Force {
		if err := checkRestoring(cfg, state); err != nil {
			return nil, err
		}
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
	cfg.Name = cfg.NameAmong(task.Map(state.Nodes.Members(), (*fsm.Node).Name)...)
	self, ca, err := newMember(cfg.Name, &state.Cluster)
	if err != nil {
		return nil, err
	}
	left, err := askSurvivors(ctx, cfg.Clock, self, head.Seeds)
	if err != nil {
		return nil, err
	}
	self.Cluster.Generation = identity.NextGeneration(append(above, left.generations...)...)
	self.Cluster.BeganWith = head.Digest
	rules, err := local.StoredRules(cfg.DataDir)
	if err != nil {
		return nil, err
	}
	withdrawn, events, err := withdraw(state, how, left.removed, cfg.Clock.Wall().UnixMilli())
	if err != nil {
		return nil, err
	}
	begin := local.Begin{By: local.Owner(), Admit: true, Reason: fmt.Sprintf("restored on %s from a backup of %s (entry %d)", cfg.Name, head.Created.Format(time.RFC3339), head.Index)}
	for _, n := range state.Nodes.Members() {
		if n.Info.Name == cfg.Name {
			begin.Replaces = append(begin.Replaces, n.Info.ID)
		}
	}
	h := &raftstore.History{State: state, Events: [][]task.Event{events}, Index: max(state.Index, 1), Term: state.Cluster.Term + 1}
	settings := local.Settings{Listen: cfg.Listen, Seeds: head.Seeds, Begin: begin, Rules: cfg.Rules.Over(rules)}
	var held map[task.Sum]bool
	var filesErr error // the state is worth more than the files, so the restore goes on
	err = local.ReplaceNode(cfg.DataDir, self, settings, func(*local.Store) error {
		if err := raftstore.WriteNext(raftstore.Config{DataDir: cfg.DataDir, Self: self.NodeID, Generation: self.Cluster.Generation, Log: cfg.Log}, h); err != nil {
			return err
		}
		if err := writeAudit(cfg, h.Events); err != nil {
			return err
		}
		held, filesErr = storeFiles(ctx, cfg, backup)
		return nil
	})
	if err != nil {
		return nil, err
	}
	v := restoreView(head, state)
	v.MissingFiles = transport.StillMissing(v.MissingFiles, held)
	if filesErr != nil {
		v.FilesProblem = task.Explain(filesErr).Detail
	}
	v.Node = self.Name
	v.Fingerprint = ca.Fingerprint().Short()
	v.Addresses = local.Addresses(addr)
	v.NewGeneration, v.Withdrawn = identity.GenerationNumber(self.Cluster.Generation), withdrawn
	return v, nil
}

// storeFiles puts the files of a backup into the node's store, and returns those that it now has.
func storeFiles(ctx context.Context, cfg local.Config, backup *transport.Backup) (map[task.Sum]bool, error) {
	needsAll := func(_ context.Context, sums []task.Sum, _ bool) (filestore.Uses, error) {
		return filestore.Uses{Needed: sums}, nil
	}
	store, err := filestore.Open(filestore.Config{Dir: cfg.FilesDir(), Clock: cfg.Clock, Needed: needsAll})
	if err != nil {
		return nil, err
	}
	held, err := backup.EachFile(func(f task.File, content io.Reader) error {
		if store.Has(ctx, f.Sum) { // stored files are not moved aside with their node
			return nil
		}
		in, err := store.Begin(f.Sum)
		if err != nil {
			return err
		}
		defer in.Discard()
		if err := in.Append(ctx, content, f.Size); err != nil {
			return err
		}
		return in.Commit(ctx, f.Sum)
	})
	return held, cmp.Or(err, store.Sync())
}

// newMember creates a node identity and signs its certificate with the CA key from the backup.
func newMember(name string, c *fsm.Cluster) (*identity.Identity, *identity.CA, error) {
	self := identity.New(name)
	ca, err := identity.ParseCA(c.CAKey)
	if err != nil {
		return nil, nil, err
	}
	return self, ca, ca.Admit(self, identity.ClusterInfo{ID: c.ID, Name: c.Name, Generation: 1, CACert: string(c.CACert), GossipKey: c.GossipKey, SearchKey: c.SearchKey})
}

func occupied(old *identity.Identity) error {
	if old.Member() {
		return task.NewProblem(task.ErrConflict, fmt.Sprintf("this machine belongs to the cluster %q: nothing was changed.", old.Cluster.Name), "To move the existing data aside and restore here: "+paste.Command("lanjobs backup restore FILE --replace"))
	}
	return task.NewProblem(task.ErrConflict, "the data folder holds the data of a standalone node: nothing was changed.", "To move the existing data aside and restore here: "+paste.Command("lanjobs backup restore FILE --replace"))
}

// survivors holds what the remaining machines know about changes made after a backup.
type survivors struct {
	generations []uint64 // the generation number that each surviving machine reports
	removed     []task.NodeID
}

const askTimeout = 2 * time.Second

// askSurvivors contacts the machines at the addresses in a backup. It fails if one of them knows a leader, because a working cluster must
// not be restored.
func askSurvivors(ctx context.Context, clock task.Clock, self *identity.Identity, addrs []string) (left survivors, err error) {
	client, err := transport.NewAddrClient(self, clock)
	if err != nil {
		return left, err
	}
	defer client.Close()
	var ids []task.NodeID // the backup does not say which node has which address, so addresses serve as ids
	for _, addr := range addrs {
		ids = append(ids, task.NodeID(addr))
	}
	for addr, r := range transport.CallAll[transport.HistoryReply](ctx, client, clock, askTimeout, ids, transport.MethodHistory, &transport.HistoryRequest{}) {
		if r.Leader != "" {
			return left, task.NewProblem(task.ErrConflict, fmt.Sprintf("cluster %q is still running and has a leader, according to %s. Nothing was changed.", self.Cluster.Name, addr),
				"To join the cluster: "+paste.Command("lanjobs join MACHINE")+" · To restore the backup anyway, stop the cluster's machines first.")
		}
		left.generations = append(left.generations, identity.GenerationNumber(r.Cluster.Generation))
		left.removed = append(left.removed, r.Gone...)
	}
	return left, nil
}
