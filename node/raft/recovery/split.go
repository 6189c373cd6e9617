package recovery

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/raft/histories"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// This file has the part of a recovery that chooses between two histories of one generation (node/raft/histories).

// JudgeSplit replaces the verdict of Survey for a cluster with two histories. Votes and the lengths of the logs say nothing then.
func JudgeSplit(v *apitype.RecoverView, self task.NodeID, split transport.Split) {
	if slices.ContainsFunc(v.Machines, func(s apitype.Survivor) bool { return s.Generation > v.Generation }) {
		return // a user has chosen already
	}
	for i := range v.Machines {
		v.Machines[i].Behind = 0
	}
	newest, _ := histories.Ranked(split)
	isOlder := func(own transport.Side) bool {
		return own.Node == self && histories.IsNewer(newest.Applied, own.Applied)
	}
	v.ExistsTwice = true
	v.LostSchedules = schedulesElsewhere(self, split)
	v.Best = newest.Name
	v.Older = slices.ContainsFunc(split, isOlder)
	v.Refusal, v.Hint = "", ""
	if v.Older {
		v.Refusal = fmt.Sprintf("cluster %q exists twice, and %s has the newer history.", v.Cluster, newest.Name)
		v.Hint = "Recover on that machine. To keep this machine's history instead: " + paste.Command("lanjobs recover --older")
	}
	if rollback := split.Rollback(); rollback.IsConfirmed() {
		v.Older = true
		v.Best = rollback.Leader
		v.OtherLeader = rollback.Leader
		v.Refusal = fmt.Sprintf("cluster %q has gone on without this machine, and %s has the newer history.", v.Cluster, rollback.Leader)
		v.Hint = "To see how this machine rejoins: " + paste.Command("lanjobs status") + " · To keep its history instead: " + paste.Command("lanjobs recover --older")
	}
}

// revokedElsewhere returns the clients and machines of a state that another side may have revoked. A side that has not told its access may
// have revoked any client.
func revokedElsewhere(state *fsm.State, self task.NodeID, split transport.Split) (clients []string, machines []task.NodeID) {
	for _, side := range split {
		if side.Node == self || side.IsCopy {
			continue
		}
		var access transport.Access
		if side.Access != nil {
			access = *side.Access
		}
		for _, c := range state.Clients {
			if !slices.Contains(access.Clients, c.ID) {
				clients = append(clients, c.ID)
			}
		}
		machines = append(machines, access.Gone...)
	}
	return clients, slices.DeleteFunc(machines, func(id task.NodeID) bool { return id == self })
}

// carryRevocations removes all tokens from a history, and whomever the other sides have removed. It returns their names.
func carryRevocations(h *raftstore.History, self task.NodeID, split transport.Split, wall time.Time) ([]string, error) {
	clients, machines := revokedElsewhere(h.State, self, split)
	h.State.Index = h.Index // the removals follow the last entry of any kind
	names, events, err := withdraw(h.State, How{KeepClients: true, Without: clients}, machines, wall.UnixMilli())
	h.Index = h.State.Index
	h.Events = append(h.Events, events)
	return names, err
}

// revokedNotice says who has lost access by the choice of a history, or returns "".
func revokedNotice(withdrawn []string) string {
	if len(withdrawn) == 0 {
		return ""
	}
	return fmt.Sprintf("Access revoked, because the history that was not chosen does not grant it: %s. A client can return with %s, a machine with %s",
		strings.Join(withdrawn, ", "), paste.Command("lanjobs login MACHINE --role ROLE"), paste.Command("lanjobs join MACHINE --replace"))
}

// schedulesElsewhere returns the schedules that only other sides have. It knows those of the sides that have stopped.
func schedulesElsewhere(self task.NodeID, split transport.Split) (names []string) {
	i := slices.IndexFunc(split, func(side transport.Side) bool { return side.Node == self })
	if i < 0 || split[i].Access == nil {
		return nil
	}
	for _, side := range split {
		names = append(names, side.Schedules...)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(split[i].Schedules, name) })
	slices.Sort(names)
	return slices.Compact(names)
}
