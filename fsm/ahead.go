package fsm

import "lanjobs/task"

// GiveBack ends leases whose tasks have not started, because they waited too long for a slot. A shard that had no earlier attempt is reset as
// if it had never been granted, so its next attempt is still the first.
type GiveBack struct {
	Node   task.NodeID
	Fences []task.Fence
}

// Needs returns task.Ahead.
func (*GiveBack) Needs() task.Feature { return task.Ahead }

func (c *GiveBack) apply(s *State) Result {
	for _, fence := range c.Fences {
		l := s.Leases.Get(fence)
		if l == nil || l.Node != c.Node {
			continue
		}
		e := s.editLeased(l)
		untouched := e.sh.Tries == 1 && e.sh.State == task.ShardAssigned && e.sh.Extra == nil
		stopping := e.j.Stops(e.i) || e.st.Stopping
		pinned := e.j.PinnedTo(e.i, e.k) != ""
		if !untouched || stopping || pinned {
			e.endAttempt(task.NoSlot(), nil)
			continue
		}
		e.releaseLease()
		e.move(task.ShardPending)
		s.audit.releases.add(e, task.Outcome{End: task.EndUnstarted}, e.sh.Due)
		*e.sh = Shard{}
		e.enqueue()
		e.refreshReady()
	}
	return Result{}
}

// hasRoom reports whether the node may hold one more lease of a stage.
func (c *Grant) hasRoom(e stageEdit, n *Node) bool {
	switch {
	case e.spec.Resources.NoSlot:
		return e.s.Leases.Booked(c.Node).Slotless < task.MaxSlotless
	case c.Ahead:
		return e.s.Leases.InSlots(c.Node) < n.Info.Slots+task.MaxAhead(n.Info.Slots)
	}
	return e.s.Leases.InSlots(c.Node) < n.Info.Slots
}

// AtWork returns how many attempts a node runs. It leaves out those that were granted ahead of time and must still be waiting for a slot.
func (s *State) AtWork(n *Node) int {
	leases, started := s.Leases.Of(n.Info.ID), 0
	for _, l := range leases {
		if !l.NoSlot && s.Jobs.BySeq(l.Seq).Shard(l.Ref.Stage, l.Ref.Shard).State == task.ShardRunning {
			started++
		}
	}
	return min(len(leases), max(started, n.Info.Slots)+s.Leases.Booked(n.Info.ID).Slotless)
}
