package node

import (
	"errors"

	"lanjobs/fsm"
	"lanjobs/task"
)

// Members that are too far apart (task.TooOld) do no work together. The leader's version decides who waits:
//
//   - A leader of this version refuses the registration of an old member (node/leader/level.go), and raises the level without it
//     (node/raft/voters/level.go).
//   - Under an old leader, this node does not register and forwards no commands. It goes on by itself once a newer member leads.
//   - It does the same under a leader of the release before, if that keeps the cluster at the level of an old member.
//
// So a cluster that was stopped as a whole may start in any order.

// oldVersionOf returns the version of another member, if that was too old when it last ran. Both gossip and the ledger must say so, because
// each learns of an upgrade a moment late.
func (inst *instance) oldVersionOf(id task.NodeID) (version string, tooOld bool) {
	if !inst.net.Joined() || id == inst.identity.NodeID {
		return "", false
	}
	peer, _ := inst.net.Book.Peer(id)
	if !task.TooOld(peer.Level) {
		return "", false
	}
	upgraded := false
	inst.built.Load().Ledger.Read(func(s *fsm.State) {
		n := s.Nodes.Get(id)
		upgraded = n != nil && n.Info.Level >= task.OldestLevel
	})
	return peer.Version, !upgraded
}

// holdingBack returns another member at whose level a leader of the release before keeps the cluster, or nil.
func (inst *instance) holdingBack(leader task.NodeID) *task.NodeInfo {
	if !inst.net.Joined() || leader == inst.identity.NodeID {
		return nil
	}
	if peer, _ := inst.net.Book.Peer(leader); peer.Level != task.OldestLevel {
		return nil
	}
	var members []*fsm.Node
	inst.built.Load().Ledger.Read(func(s *fsm.State) {
		if s.Nodes.HoldingBack() != nil {
			members = s.Nodes.Members()
		}
	})
	for _, n := range members {
		peer, _ := inst.net.Book.Peer(n.Info.ID)
		isAboutToRegister := n.Info.ID == inst.identity.NodeID || peer.Level >= task.OldestLevel
		if task.TooOld(n.Info.Level) && !isAboutToRegister {
			return &n.Info
		}
	}
	return nil
}

// checkLeader returns an error if this node must not work for a leader. The error is task.ErrNoLeader while gossip has not met that leader,
// whose version in the address book may then be from before an upgrade.
func (inst *instance) checkLeader(id task.NodeID) *task.Problem {
	var refusal *task.Problem
	if version, tooOld := inst.oldVersionOf(id); tooOld {
		refusal = task.OldClusterProblem("the leader "+inst.net.Name(id), version)
	} else if old := inst.holdingBack(id); old != nil {
		refusal = task.HeldBackProblem(old.Name, old.Version)
	}
	if refusal != nil && !inst.net.Gossip.Alive(id) {
		return task.NewProblem(task.ErrNoLeader, "the version of the leader "+inst.net.Name(id)+" is not known yet", "")
	}
	return refusal
}

// oldLeaderNotice returns the status notice of a node that waits for a newer leader, or "".
func (inst *instance) oldLeaderNotice() string {
	p := inst.checkLeader(inst.leader())
	if p == nil || errors.Is(p, task.ErrNoLeader) {
		return ""
	}
	return "This machine runs no tasks: " + p.Detail + " " + p.Hint
}
