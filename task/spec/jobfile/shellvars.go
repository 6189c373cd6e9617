package jobfile

import (
	"lanjobs/task"
	"lanjobs/task/spec/shell"
)

// leaveVariables leaves the variables in the shell code of each command to the shell. It refuses one that may be meant in two ways. In the
// text of an existing job or schedule, that one gets the task's value, with which the text was accepted.
func (b *builder) leaveVariables(spec *task.Spec, f *file) {
	for i, s := range f.stages {
		st := &spec.Stages[i]
		if len(st.Command) == 0 {
			continue
		}
		command, doubt := shell.LeaveVariables(st)
		st.Command = command
		if doubt != nil && !b.o.WasAccepted {
			b.diags.refuse(join(s.path, "command"), doubt.Error(), "")
		}
	}
}
