package follow

import (
	"fmt"
	"slices"
	"time"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
)

// absences decides when to print that a machine with shards of a job does not answer: at once, and then every 30 s.
type absences map[absenceKey]time.Duration // when each absence was last printed

type absenceKey struct {
	job  task.JobID
	node task.NodeID
}

// due returns the sentences about a job's absent machines that are to be printed now.
func (said absences) due(j *apitype.JobView, now time.Duration) (out []string) {
	absent := sumAbsences(j.Absent)
	for k := range said {
		if k.job == j.ID && !slices.ContainsFunc(absent, func(a apitype.Absence) bool { return a.Node == k.node }) {
			delete(said, k)
		}
	}
	for _, a := range absent {
		k := absenceKey{j.ID, a.Node}
		if at, known := said[k]; !known || now-at >= maxLineGap {
			said[k] = now
			out = append(out, screen.OneLine(a.Text))
		}
	}
	return out
}

// sumAbsences replaces the absences of many machines by one, which has no machine.
func sumAbsences(all []apitype.Absence) []apitype.Absence {
	if len(all) <= roster.Few {
		return all
	}
	names := roster.Names(task.Map(all, func(a apitype.Absence) string { return a.NodeName }))
	return []apitype.Absence{{Text: fmt.Sprintf("%d machines hold up the job (%s); for example, %s", len(all), names, all[0].Text)}}
}
