package recovery

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/text/typo"
)

// withdraw revokes access in a restored ledger. Otherwise a restore would revive access that was revoked after the backup, such as the
// login on a stolen laptop. It removes all tokens, and all clients unless the user keeps them. It also removes the machines that the user
// names, or that surviving members know to be removed.
//
// The removals are ordinary commands, so they appear in the audit log. names lists the removed clients and machines.
func withdraw(state *fsm.State, how How, removed []task.NodeID, wall int64) (names []string, events []task.Event, err error) {
	if err := checkNames(state, how.Without); err != nil {
		return nil, nil, err
	}
	entry, by := &fsm.Entry{Wall: wall}, local.Owner()
	for _, t := range state.Tokens {
		entry.Commands = append(entry.Commands, &fsm.RemoveToken{ID: t.ID, By: by})
	}
	for _, c := range state.Clients {
		if !how.KeepClients || slices.Contains(how.Without, c.Name) || slices.Contains(how.Without, c.ID) {
			names = append(names, c.Name)
			entry.Commands = append(entry.Commands, &fsm.RemoveClient{ID: c.ID, By: by})
		}
	}
	for _, n := range state.Nodes.Members() {
		if slices.Contains(how.Without, n.Info.Name) || slices.Contains(removed, n.Info.ID) {
			names = append(names, n.Info.Name)
			entry.Commands = append(entry.Commands, &fsm.SetNode{Node: n.Info.ID, Action: fsm.NodeRemove, By: by, Reason: "access was revoked when an earlier state was restored"})
		}
	}
	if len(entry.Commands) == 0 {
		return nil, nil, nil
	}
	results, events, err := state.Apply(max(state.Index, 1)+1, entry.Encode())
	for _, r := range results {
		err = fsm.ErrorOf(r, err)
	}
	slices.Sort(names)
	return slices.Compact(names), events, err
}

// checkNames returns an error if a name to be revoked is not in the backup. Otherwise a typo would leave the intended machine with its
// access.
func checkNames(state *fsm.State, names []string) error {
	known := append(machinesIn(state), clientsIn(state)...)
	for _, name := range names {
		if slices.Contains(known, name) || state.Clients.Get(name) != nil {
			continue
		}
		hint := "The backup has: " + strings.Join(known, ", ")
		if near := typo.Nearest(known, name); near != "" {
			hint = fmt.Sprintf("Did you mean %q? %s", near, hint)
		}
		return task.NewProblem(task.ErrNotFound, fmt.Sprintf("the backup has no machine and no client %q: nothing was changed.", name), hint)
	}
	return nil
}

func machinesIn(state *fsm.State) []string {
	names := []string{}
	for _, n := range state.Nodes.Members() {
		names = append(names, n.Info.Name)
	}
	slices.Sort(names)
	return names
}

func clientsIn(state *fsm.State) []string {
	names := []string{}
	for _, c := range state.Clients {
		names = append(names, c.Name)
	}
	slices.Sort(names)
	return names
}
