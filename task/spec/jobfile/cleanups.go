package jobfile

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
)

// refuseFailureBehindCleanup records an error for each stage with when: failure that needs a cleanup only by its place in the file. It would
// look at that cleanup alone, so a failure of the work would go unreported.
func (c checker) refuseFailureBehindCleanup(spec *task.Spec, f *file) {
	for i := 1; i < len(f.stages); i++ {
		s, st, before := f.stages[i], &spec.Stages[i], &spec.Stages[i-1]
		followsCleanup := !s.given("needs") && isCleanup(before)
		if st.When != task.WhenFailure || !followsCleanup {
			continue
		}
		work := workBefore(spec, before)
		message := fmt.Sprintf("when: failure looks only at the cleanup %s before it, so this stage would not run after a failure of %s",
			before.Name, strings.Join(work, " or "))
		choices := fmt.Sprintf("to run after any of these failures, add  needs: %s  or, only after a failure of %s,  needs: %s",
			AsList(append(work, before.Name)), before.Name, AsList([]string{before.Name}))
		c.diags.refuse(join(s.path, "when"), message, choices)
	}
}

func isCleanup(st *task.StageSpec) bool { return st.When != task.WhenSuccess && len(st.Needs) > 0 }

// workBefore returns the nearest stages before a cleanup that are no cleanups themselves.
func workBefore(spec *task.Spec, cleanup *task.StageSpec) (work []string) {
	needed := slices.Clone(cleanup.Needs)
	for i := 0; i < len(needed); i++ {
		st := &spec.Stages[spec.Stage(needed[i])]
		if !isCleanup(st) {
			work = append(work, st.Name)
			continue
		}
		for _, name := range st.Needs {
			if !slices.Contains(needed, name) {
				needed = append(needed, name)
			}
		}
	}
	return work
}
