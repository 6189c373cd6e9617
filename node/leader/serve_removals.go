package leader

import (
	"context"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// removals tells a node which files it must delete, because people have removed their jobs. It also says whether other jobs have gone.
func (c *calls) removals(ctx context.Context, from task.NodeID, q *transport.RemovalsRequest) (*transport.RemovalsReply, error) {
	reply := &transport.RemovalsReply{}
	c.cfg.Log.Read(func(s *fsm.State) {
		reply.Count = s.Removals.Count
		reply.Fence = s.NewestFence()
		reply.Deleted = s.Jobs.Deleted()
		reply.Uptime = s.Uptime
	})
	if reply.Count == q.Since {
		return reply, nil
	}
	// Commit a no-op to prove that this node is still the leader. Otherwise a newer job could have one of the files.
	if _, err := c.commit(ctx, &fsm.Report{Node: from}); err != nil {
		return nil, err
	}
	c.cfg.Log.Read(func(s *fsm.State) {
		since := q.Since
		reply.Count = s.Removals.Count
		if since > reply.Count { // the cluster was restored from a backup
			since = 0
		}
		reply.Fence = s.NewestFence()
		for _, f := range s.RemovedFiles(since) {
			reply.Files = append(reply.Files, transport.RemovedFile{Sum: f.Sum, EndedAgo: s.Uptime - f.EndedUptime})
		}
	})
	return reply, nil
}

// forgotten tells a node which of its logs belong to no stored job.
func (c *calls) forgotten(_ context.Context, _ task.NodeID, q *transport.Attempts) (*transport.Attempts, error) {
	reply := &transport.Attempts{}
	c.cfg.Log.Read(func(s *fsm.State) { reply.Fences = s.ForgottenFences(q.Fences) })
	return reply, nil
}

// orphans tells a node which of its files no stored job has.
func (c *calls) orphans(ctx context.Context, from task.NodeID, q *transport.OrphansRequest) (*transport.OrphansReply, error) {
	if q.Sure { // commit a no-op to prove that this node is still the leader
		if _, err := c.commit(ctx, &fsm.Report{Node: from}); err != nil {
			return nil, err
		}
	}
	var reply transport.OrphansReply
	c.cfg.Log.Read(func(s *fsm.State) {
		reply = transport.OrphansReply{Sums: s.Orphans(q.Sums), Cluster: s.Cluster.ID, Generation: s.Cluster.Generation, Uptime: s.Uptime}
	})
	return &reply, nil
}
