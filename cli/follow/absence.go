package follow

import (
	"slices"
	"time"

	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/apitype"
)

// absences decides when to print that a machine with shards of a job does not answer: at once, and then every 30 s.
type absences map[absenceKey]time.Duration // when each absence was last printed

type absenceKey struct {
	job  task.JobID
	node task.NodeID
}

// due returns the sentences about a job's absent machines that are to be printed now.
func (said absences) due(j *apitype.JobView, now time.Duration) (out []string) {
	for k := range said {
		if k.job == j.ID && !slices.ContainsFunc(j.Absent, func(a apitype.Absence) bool { return a.Node == k.node }) {
			delete(said, k)
		}
	}
	for _, a := range j.Absent {
		k := absenceKey{j.ID, a.Node}
		if at, known := said[k]; !known || now-at >= maxLineGap {
			said[k] = now
			out = append(out, screen.OneLine(a.Text))
		}
	}
	return out
}
