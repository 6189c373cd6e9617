package node

import (
	"context"
	"time"
)

// rescueTimeout limits the wait for a snapshot before a restart. Raft takes none while it waits to apply the damaged entry.
const rescueTimeout = 10 * time.Second

// restartAtDamage restarts the node when Raft has read a damaged entry or snapshot. It first stores the ledger from memory, which may be
// the last good copy. If that covers the damage, the node loses nothing and keeps its id. Otherwise its start fetches a new copy.
func (inst *instance) restartAtDamage(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case damage := <-inst.stores.DamageFound():
		inst.cfg.Log.Error("this machine's log of the cluster is damaged, so the node restarts", "error", damage)
	}
	if err := inst.core.Raft.Snapshot(ctx, rescueTimeout); err != nil {
		inst.cfg.Log.Warn("cannot take a snapshot before the restart", "error", err)
	}
	inst.stores.AddRescue()
	notice := func() (string, error) {
		return "This node has restarted, because a part of its log was damaged. Check this machine's disk.", nil
	}
	inst.life.end(0, outcome{restart: true, before: notice})
	return nil
}
