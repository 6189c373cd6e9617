package view

import (
	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/names"
)

// CallersJob returns the job that a caller may have meant, if ref is a name and has found a colleague's job. Otherwise it returns "".
// The runs of one schedule are the same work, whoever has triggered them.
func (v *View) CallersJob(found *fsm.Job, ref string, caller task.Person) task.JobID {
	owner, schedule := v.ownerAndSchedule(found)
	if names.Normal(ref) != found.Spec.Name || !owner.IsColleagueOf(caller) {
		return ""
	}
	for j := range v.Jobs.NewestFirst {
		if j.Spec.Name != found.Spec.Name || j.Spec.IsExec() != found.Spec.IsExec() {
			continue
		}
		itsOwner, itsSchedule := v.ownerAndSchedule(j)
		isSameSchedule := schedule != "" && itsSchedule == schedule
		if itsOwner == caller && !isSameSchedule {
			return j.ID
		}
	}
	return ""
}

// ownerAndSchedule returns for whom a job works, and in which schedule. For a child, only its launcher knows that.
func (v *View) ownerAndSchedule(j *fsm.Job) (task.Person, string) {
	if launcher := j.Spec.Parent.Job; launcher != "" {
		j = v.Jobs.Get(launcher)
	}
	if j == nil {
		return task.Anybody, ""
	}
	return task.PersonOf(j.By), j.Schedule
}
