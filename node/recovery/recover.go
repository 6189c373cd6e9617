package recovery

import (
	"context"
	"fmt"

	"lanjobs/node/local"
	"lanjobs/node/observe"
	"lanjobs/node/raftstore"
	"lanjobs/task"
	"lanjobs/transport/identity"
)

// Decision is what a person decided after a majority of the voters was lost: this machine continues with what it has, alone.
type Decision struct {
	By     string
	Reason string
	Above  []uint64 // generation numbers that any member knows
}

// Begin makes this machine, which is not running, the only voter of a new generation of its cluster. Every entry in its log counts, also those
// that it did not know to be committed, since confirmed changes may be among them. If it returns an error, nothing has changed: the identity,
// written last, makes the new generation count.
func Begin(cfg local.Config, d *Decision) error {
	store, err := local.Open(cfg.DataDir)
	if err != nil {
		return err
	}
	defer store.Close()
	self, err := identity.Load(cfg.DataDir)
	if err != nil {
		return err
	}
	settings, err := store.Settings()
	if err != nil {
		return err
	}
	raft := raftstore.Config{DataDir: cfg.DataDir, Self: self.NodeID, Generation: self.Cluster.Generation, Log: cfg.Log}
	h, err := raftstore.ReadHistory(raft)
	if err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	if h.Index == 0 {
		return task.NewProblem(task.ErrConflict, "this machine keeps no copy of the cluster's state", "Recover on one that does, or: lanjobs backup restore FILE")
	}
	if err := writeAudit(cfg, h.Events); err != nil { // the audit log lacks entries that were not known to be committed
		return fmt.Errorf("recover: %w", err)
	}
	raft.Generation = identity.NextGeneration(append(d.Above, h.State.Cluster.Generation, identity.GenerationNumber(raft.Generation))...)
	h.Term++
	if err := raftstore.WriteNext(raft, h); err != nil {
		return err
	}
	settings.Begin = local.Begin{By: d.By, Reason: d.Reason}
	if err := store.SetSettings(settings); err != nil {
		return err
	}
	self.Cluster.Generation = raft.Generation
	cfg.Log.Warn("a lost majority is recovered: this machine continues alone with what it has", "cluster", self.Cluster.Name, "entry", h.Index,
		"generation", identity.GenerationNumber(raft.Generation), "by", d.By)
	return self.Save(cfg.DataDir)
}

// auditGroup is how many entries are written to the audit log at once.
const auditGroup = 1000

// writeAudit writes the events of entries into the audit log of a node that is not running.
func writeAudit(cfg local.Config, entries [][]task.Event) error {
	a, err := observe.Open(observe.DefaultConfig(cfg.AuditDir(), cfg.Clock, cfg.Log))
	if err != nil {
		return err
	}
	for i, events := range entries {
		a.Append(events)
		if i%auditGroup == 0 { // flush here, because no goroutine drains the queue yet
			if err := a.Sync(); err != nil {
				return err
			}
		}
	}
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	return a.Run(ended) // writes what is left
}
