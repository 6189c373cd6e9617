package node

import (
	"context"

	"lanjobs/fsm"
)

// followClusterLevel keeps the cluster's level in node.db, so that an older program refuses the data folder with a clear error. The leader
// refuses the registration of a node below that level. Such a node would start, accept jobs, and never run them.
func (inst *instance) followClusterLevel(ctx context.Context) error {
	for recorded, level := 0, 0; ; recorded = level {
		inst.core.Ledger.Await(ctx, func(s *fsm.State) bool {
			level = s.Nodes.Level()
			return level != recorded && inst.hasRegistered(s) // before that, the ledger may be replaying an old log
		})
		if ctx.Err() != nil {
			return nil
		}
		if err := inst.store.RecordLevel(level); err != nil {
			inst.cfg.Log.Warn("cannot record the cluster's level", "error", err)
		}
	}
}
