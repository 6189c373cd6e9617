package fsm

import "lanjobs/task"

// OnlyVoting is what NodeOnly needs. An older leader would give votes to other machines.
var OnlyVoting = task.Feature{Key: "node promote --only", Level: 11}

// Needs returns the level that the command needs.
func (c *SetNode) Needs() task.Feature {
	if c.Action == NodeOnly {
		return OnlyVoting
	}
	return task.Feature{}
}

// updateOnlyVoter follows an action on a node. The choice is not a part of the node's record, so that a node which replaces the machine
// with an empty log does not inherit it.
func (s *State) updateOnlyVoter(id task.NodeID, action NodeAction) {
	former := s.Cluster.OnlyVoter
	switch action {
	case NodeOnly:
		if former != "" && former != id { // it would otherwise be preferred as a voter once the new choice is undone
			s.Nodes.write(former).Care.Seat = ""
		}
		s.Cluster.OnlyVoter = id
	case NodeAuto, NodeDemote, NodeRemove, NodeLeave:
		if former == id {
			s.Cluster.OnlyVoter = ""
		}
	}
}
