package guess

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
)

// absoluteResult is for optional results and reports. A task may succeed without them, and may write them beside its item.
func (s *stage) absoluteResult() []Finding {
	result := jobfile.FindAbsoluteResult(s.StageSpec, slices.Concat(s.OptionalResults, s.Reports), s.Items)
	if result == nil {
		return nil
	}
	return []Finding{{What: task.ShowFile(result.Name) + " is an absolute path, so it is not fetched. To fetch such files, name the items by relative paths."}}
}
