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

// This file is for edits of a launcher whose machine has left. The launcher stays with its folder, and --on chooses only the machines for
// its work. So such an edit would seem to move the schedule, which still could not run.

// machineCalled returns the machine with a name. A member comes before a machine that has left under the same name.
func machineCalled(name string, nodes []apitype.NodeView) (machine apitype.NodeView, isMember bool) {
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
func (s *StoredLine) isStranded() bool { return s.hasLeft && s.stored.IsLauncher() }

func (s *StoredLine) cannotMove() error {
	return s.retype(s.stored.Name + " reads a folder of " + s.machine.Name + ", which has left the cluster. An edit cannot move it, so nothing was changed.")
}

// namesOtherMachines reports whether an edited line chooses machines by name, and not those of the stored line.
func namesOtherMachines(edited, stored *request.Request) bool {
	names := conditionsOnNames(edited)
	return len(names) > 0 && !slices.Equal(names, conditionsOnNames(stored))
}

// conditionsOnNames returns the conditions of --on, --require and --set that choose machines by name.
func conditionsOnNames(r *request.Request) (found []string) {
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
