package run

import (
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/revise"
)

// This file refuses --on in an edit of a launcher whose machine has left the cluster. --on places only the work, not the launcher, so the
// edit would seem to move a schedule that still could not run.

// findMachine looks up a machine by name, and prefers a current member to a former one. For an unknown machine, only Name is set.
func findMachine(name string, nodes []apitype.NodeView) (machine apitype.NodeView, isMember bool) {
	machine.Name = name
	for _, n := range nodes {
		switch {
		case n.Name != name:
		case n.State != apitype.NodeLeft:
			return n, true
		default:
			machine = n
		}
	}
	return machine, false
}

// isStranded reports whether the schedule reads the folder of a machine that has left. A machine that is only offline may return.
func (s *StoredCommandLine) isStranded() bool { return s.machineHasLeft && s.stored.IsLauncher() }

// errCannotMove returns the error for an edit that tries to move a stranded schedule to another machine.
func (s *StoredCommandLine) errCannotMove() error {
	return s.errMustRetype(s.stored.Name + " reads a folder of " + s.machine.Name + ", which has left the cluster. An edit cannot move it, so nothing was changed.")
}

// namesOtherMachines reports whether the edited request selects machines by name, and differently from the stored request.
func namesOtherMachines(edited, stored *request.Request) bool {
	names := nodeNameConditions(edited)
	return len(names) > 0 && !slices.Equal(names, nodeNameConditions(stored))
}

// nodeNameConditions returns the conditions in --on, --require and --set that select machines by name.
func nodeNameConditions(r *request.Request) (found []string) {
	const key = "placement.require"
	placement, _ := jobfile.SetEntries("placement", r.Set["placement"]) // package jobfile explains any other value
	for _, list := range slices.Concat(r.Requirements(), []string{r.Set[key], placement[key]}) {
		for _, condition := range command.SplitOutsideParens(list) {
			condition = strings.Trim(condition, `[]"' `)
			if revise.NamesMachine(condition) {
				found = append(found, condition)
			}
		}
	}
	return found
}
