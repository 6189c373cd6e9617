package recovery

import (
	"context"
	"fmt"

	"lanjobs/node/machine/local"
	"lanjobs/node/monitor/observe"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// Decision records a user's choice to continue the cluster from this machine alone, after a majority of the voters was lost.
type Decision struct {
	By     string
	Reason string
	Above  []uint64        // the generation numbers of the surviving machines; the new one must be higher
	Split  transport.Split // set if the user has chosen between two histories
}

// Begin makes a stopped node the only voter of a new generation of its cluster. It keeps every log entry, because even those not known to
// be committed may have been confirmed to a client. The identity file is written last, so an error leaves the node in its old generation.
// notice is for lanjobs status.
func Begin(cfg local.Config, d *Decision) (notice string, err error) {
	store, self, settings, err := local.OpenStopped(cfg.DataDir)
	if err != nil {
		return "", err
	}
	defer store.Close()
	raft := raftstore.Config{DataDir: cfg.DataDir, Self: self.NodeID, Generation: self.Cluster.Generation, Log: cfg.Log}
	h, err := raftstore.ReadHistory(raft)
	if err != nil {
		return "", fmt.Errorf("recover: %w", err)
	}
	if h.Index == 0 {
		return "", task.NewProblem(task.ErrConflict, "this machine keeps no copy of the cluster's state", "Recover on a machine that has a copy, or: "+paste.Command("lanjobs backup restore FILE"))
	}
	self.Cluster.BeganWith, err = digestOf(h.State)
	if err != nil {
		return "", fmt.Errorf("recover: %w", err)
	}
	if d.Split != nil {
		withdrawn, err := carryRevocations(h, self.NodeID, d.Split, cfg.Clock.Wall())
		if err != nil {
			return "", fmt.Errorf("recover: %w", err)
		}
		notice = revokedNotice(withdrawn)
	}
	if err := writeAudit(cfg, h.Events); err != nil { // the audit log lacks the events of entries that were not known to be committed
		return "", fmt.Errorf("recover: %w", err)
	}
	raft.Generation = identity.NextGeneration(append(d.Above, h.State.Cluster.Generation, identity.GenerationNumber(raft.Generation))...)
	h.Term++
	if err := raftstore.WriteNext(raft, h); err != nil {
		return "", err
	}
	settings.Begin = local.Begin{By: d.By, Reason: d.Reason}
	if err := store.SetSettings(settings); err != nil {
		return "", err
	}
	self.Cluster.Generation = raft.Generation
	cfg.Log.Warn("recovering from a lost majority: this machine becomes the only voter", "cluster", self.Cluster.Name, "entry", h.Index,
		"generation", identity.GenerationNumber(raft.Generation), "by", d.By)
	return notice, self.Save(cfg.DataDir)
}

// auditGroup is the number of Raft entries whose events are written to the audit log in one group.
const auditGroup = 1000

// writeAudit appends the events of Raft entries to the audit log of a stopped node.
func writeAudit(cfg local.Config, entries [][]task.Event) error {
	a, err := observe.Open(observe.DefaultConfig(cfg.AuditDir(), cfg.Clock, cfg.Log))
	if err != nil {
		return err
	}
	for i, events := range entries {
		a.Append(events)
		if i%auditGroup == 0 { // flush here, because the audit log's writer is not running yet
			if err := a.Sync(); err != nil {
				return err
			}
		}
	}
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	return a.Run(ended) // with a cancelled context, Run writes the remaining events and returns
}
