package follow

import (
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// WithEarlyWarnings returns a display that also passes the apitype.JobView.EarlyWarnings of running jobs to warn. The file that a warning
// names may change, so only one that makes the list longer counts as new.
func WithEarlyWarnings(d Display, warn func(text string)) Display {
	return &early{Display: d, warn: warn, said: map[task.JobID]int{}}
}

type early struct {
	Display
	warn func(string)
	said map[task.JobID]int
}

func (e *early) update(jobs []apitype.JobView) {
	for i := range jobs {
		j := &jobs[i]
		for ; !j.State.Final() && e.said[j.ID] < len(j.EarlyWarnings); e.said[j.ID]++ {
			e.warn(j.EarlyWarnings[e.said[j.ID]])
		}
	}
	e.Display.update(jobs)
}
