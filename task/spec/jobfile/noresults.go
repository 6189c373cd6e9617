package jobfile

import (
	"strings"

	"lanjobs/task"
)

// WantsNoResults reports whether the job file of a spec says results: [] for a stage, so that its tasks are meant to drop their files.
// It reads the text, because a field of the spec would keep such a job from running beside an earlier release, which has accepted it.
func WantsNoResults(spec *task.Spec, stage int) bool {
	const key = "results"
	if !strings.Contains(spec.Source, key) {
		return false
	}
	lists := WrittenLists(Migrated(spec.Source), key)
	list, isWritten := lists["stages."+spec.Stages[stage].Name+"."+key]
	if !isWritten {
		list, isWritten = lists[key]
	}
	return isWritten && len(list) == 0
}
