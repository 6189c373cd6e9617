package follow

import (
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// startOvers remembers the work whose restart in a workdir was reported, so that each is reported once. A job's view limits their number.
type startOvers map[startOver]bool

type startOver struct {
	job         task.JobID
	stage, work string
}

// due returns the names of the work that has started over since the last call, or "".
func (told startOvers) due(j *apitype.JobView) string {
	var names []string
	for _, st := range j.Stages {
		for _, work := range st.StartedOver {
			key := startOver{j.ID, st.Name, work}
			if !told[key] {
				told[key] = true
				names = append(names, ShortItem(work))
			}
		}
	}
	return wording.FirstFew(names, namesShown, ", ")
}
