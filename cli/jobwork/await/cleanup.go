package await

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// IsCleaningUp reports whether nothing but cleanups is left of a job, or it was stopped already.
func IsCleaningUp(j *apitype.JobView) bool {
	isWork := func(st apitype.StageView) bool {
		return !st.Cleanup && (st.State == task.StageWaiting.String() || st.State == task.StageOpen.String())
	}
	return slices.ContainsFunc(j.Stages, func(st apitype.StageView) bool { return st.Spared }) || !slices.ContainsFunc(j.Stages, isWork)
}
