package admission

import (
	"bytes"
	"cmp"
	"context"
	"fmt"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// Rejoin gives a new node id to a member that has lost its Raft log, and removes the old id. The caller's certificate proves the old id.
// A request can be repeated until that id is removed.
func (a *Admission) Rejoin(ctx context.Context, from task.NodeID, q *transport.RejoinRequest) (*join.Reply, error) {
	key, keyErr := identity.CSRKeyHash(q.CSR)
	var commands []fsm.Command
	var refusal error
	a.Ledger.Read(func(s *fsm.State) { commands, refusal = rejoinCommands(s, from, q, key) })
	if err := cmp.Or(refusal, keyErr); err != nil {
		return nil, err
	}
	for _, c := range commands {
		if err := a.commit(ctx, c); err != nil {
			return nil, err
		}
	}
	return a.welcome(q.CSR, q.Info, q.Addrs)
}

// rejoinCommands returns what the leader must commit for a request. The removal comes last, because the caller cannot retry after it.
func rejoinCommands(s *fsm.State, from task.NodeID, q *transport.RejoinRequest, key []byte) ([]fsm.Command, error) {
	old := s.Nodes.Get(from)
	if old == nil || old.Gone != "" {
		return nil, task.NewProblem(task.ErrNotAllowed, "only a current member can rejoin the cluster under a new id", "Join again: "+paste.Command("lanjobs join MACHINE --replace"))
	}
	id := q.Info.ID
	existing := s.Nodes.Get(id)
	if existing != nil && !isUnusedSuccessor(existing, old, key) {
		return nil, task.NewProblem(task.ErrConflict, fmt.Sprintf("node id %s is already in use", id), "")
	}
	commands := []fsm.Command{&fsm.AdmitNode{Node: id, Name: old.Info.Name, Worker: old.WorkerOnly, Key: key}}
	by := "node " + old.Info.Name
	commands = append(commands, old.CommandsForSuccessor(id, by)...)
	if old.Draining { // nobody has asked for the rejoin, so it must not put the machine back to work
		commands = append(commands, &fsm.SetNode{Node: id, Action: fsm.NodeDrain, By: by})
	}
	if q.KeepOldID {
		return commands, nil
	}
	reason := "its log was lost (" + q.Why + "); it goes on as " + string(id)
	return append(commands, &fsm.SetNode{Node: from, Action: fsm.NodeLeave, By: by, Reason: reason}), nil
}

// isUnusedSuccessor reports whether an earlier request of the old node has admitted n, with the same key.
func isUnusedSuccessor(n, old *fsm.Node, key []byte) bool {
	isUnused := n.Gone == "" && n.Incarnation == 0
	isNamesake := n.Info.ID != old.Info.ID && n.Info.Name == old.Info.Name
	return isUnused && isNamesake && bytes.Equal(n.Key, key)
}
