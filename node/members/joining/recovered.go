package joining

import (
	"context"
	"fmt"

	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// checkNotListed fails if this machine has been through a recovery that its peer has missed, and is still a member there. The leader would
// refuse the name too, but would advise to start this node, and its whole cluster would then give way to the recovered one.
func checkNotListed(ctx context.Context, cfg local.Config, peer string) error {
	old, err := identity.Load(cfg.DataDir)
	if err != nil || old.Name != cfg.Name || identity.GenerationNumber(old.Cluster.Generation) <= 1 {
		return nil
	}
	_, addr, err := join.PeerAddr(peer)
	if err != nil {
		return nil // the join reports it
	}
	r, err := askHistory(ctx, cfg.Clock, old, addr)
	if err != nil {
		return nil // the peer is in another cluster, or has removed this machine, or the join will fail too
	}
	own, theirs := old.Cluster.Generation, r.Cluster.Generation
	isListed := r.Cluster.ID == old.Cluster.ID && r.Member && r.Leader != ""
	hasMissedRecovery := theirs != own && identity.GenerationNumber(theirs) <= identity.GenerationNumber(own)
	if !isListed || !hasMissedRecovery {
		return nil
	}
	return task.NewProblem(task.ErrConflict,
		fmt.Sprintf("%q exists twice, and the cluster at %s still has this machine as a member from before the recovery. Nothing was changed.", old.Cluster.Name, peer),
		"To keep that cluster, type there: "+paste.Command("lanjobs node rm %s", old.Name)+
			" · Then repeat this command. Keep this node stopped meanwhile, or that cluster stops or gives way to this machine's.")
}
