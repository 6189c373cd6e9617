package consensus

import (
	"github.com/hashicorp/raft"

	"lanjobs/node/raft/boltfile"
	"lanjobs/node/raft/histories"
	"lanjobs/node/raft/raftstore"
	"lanjobs/transport/raftnet"
)

// Prepare drops outdated entries, and opens the witness of a Ledger. It returns the configuration with which Raft must start, and the index
// up to which outdated entries are left, for trans.WatchLog.
func Prepare(cfg *raft.Config, machine raft.FSM, stores *raftstore.Stores, trans *raftnet.Transport) (_ *raft.Config, outdated uint64, err error) {
	last, err := stores.DropOutdated()
	switch {
	case err != nil && last == 0:
		return nil, 0, err
	case err != nil:
		cfg.Logger.Warn("cannot delete outdated log entries; the next write tries again", "error", err)
		outdated = last
	case last > 0:
		cfg.Logger.Warn("deleted the log entries that a snapshot has replaced", "last", last)
	}
	cfg, err = openWitness(cfg, machine, stores, trans)
	return cfg, outdated, err
}

// openWitness returns the configuration with which Raft must start. An only voter that has stand-bys is held until it has asked them
// (raftnet.Layer.Release), because its data folder may have been restored.
func openWitness(cfg *raft.Config, machine raft.FSM, stores *raftstore.Stores, trans *raftnet.Transport) (*raft.Config, error) {
	ledger, isLedger := machine.(*Ledger)
	if !isLedger || ledger.Witness == nil {
		return cfg, nil
	}
	if err := ledger.Witness.Open(stores); err != nil {
		return nil, err
	}
	trans.SetWitness(ledger.Witness)
	var servers []raft.Server
	_ = boltfile.Guard(func() error { // Raft's own start reports a damaged store
		servers = storedServers(stores.Unwatched())
		return nil
	})
	hasWitnesses := len(servers) > 1 && histories.VotesAlone(cfg.LocalID, servers)
	if hasWitnesses || ledger.Witness.Refusal() != nil {
		return trans.Hold(cfg), nil
	}
	return cfg, nil
}

// storedServers returns the newest configuration in the stores, or nil if it cannot be read.
func storedServers(stores *raftstore.Stores) []raft.Server {
	for _, servers := range stores.Configurations() {
		return servers
	}
	return nil
}
