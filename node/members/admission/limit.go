package admission

import (
	"cmp"
	"fmt"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport/discovery"
)

// MaxMachines is the most members that a cluster may have. With more, they would push each other out of their address books.
const MaxMachines = discovery.MaxPeers

// checkPlace returns an error if a machine cannot become a member, because its name is taken or the cluster is full. The name goes first:
// a machine that has lost its data makes room by removing its old node.
func checkPlace(s *fsm.State, info task.NodeInfo) error {
	return cmp.Or(checkNameFree(s, info), checkRoom(s, info.ID))
}

// checkRoom refuses a new machine if the cluster is full. A member may repeat its request, whose answer may have been lost.
func checkRoom(s *fsm.State, id task.NodeID) error {
	members := len(s.Nodes.Members())
	if members < MaxMachines || s.Nodes.Get(id) != nil {
		return nil
	}
	return task.NewProblem(task.ErrNotAllowed,
		fmt.Sprintf("%q is full: it has %d machines, and a cluster can have at most %d.", s.Cluster.Name, members, MaxMachines),
		"Make room on a member, and try again: "+paste.Command("lanjobs node rm NAME")+" · Or start a second cluster here: "+paste.Command("lanjobs init"))
}
