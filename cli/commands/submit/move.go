package submit

import (
	"cmp"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/origin"
)

// moveOf says how a line moves a schedule to another machine or folder, or returns "". A line takes both from where it is typed, so a person
// who only means to change its hour may not know. A job file names them itself.
func moveOf(old, spec *task.Spec) string {
	from, to := placeOf(old), placeOf(spec)
	if origin.Of(spec).Line == "" || from == to {
		return ""
	}
	return "from " + from + " to " + to
}

// placeOf returns a text such as "nas (in /srv/backup)".
func placeOf(spec *task.Spec) string {
	st := &spec.Stages[len(spec.Stages)-1]
	var machines []string
	for _, r := range st.Require {
		if r.Label == "node" && r.Op != task.OpNotEqual {
			machines = append(machines, r.Values...)
		}
	}
	folder, _ := task.Literal(st.Workdir)
	if folder == "" {
		folder = "a private folder"
	} else {
		folder = task.ShowFile(folder)
	}
	return cmp.Or(strings.Join(machines, " or "), "any machine") + " (in " + folder + ")"
}
