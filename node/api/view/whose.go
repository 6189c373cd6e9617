package view

import (
	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/names"
)

// ownerOf returns whose job it is. The runs of a schedule are the same work, whoever has triggered them, so they belong to everybody.
func ownerOf(j *fsm.Job) task.Person {
	if j.IsScheduled() {
		return task.Anybody
	}
	return task.PersonOf(j.By) // Job.Person is known only until the job ends
}

// NamesColleaguesJob reports whether ref has found a job by its name, and the job is not the caller's.
func NamesColleaguesJob(found *fsm.Job, ref string, caller task.Person) bool {
	isName := ref != string(found.ID) && names.Normal(ref) == found.Spec.Name
	return isName && ownerOf(found).IsColleagueOf(caller)
}

// CheckChange returns an error if a caller wants to change a colleague's job, and has not given its id.
func CheckChange(found *fsm.Job, ref string, caller task.Person) error {
	if !NamesColleaguesJob(found, ref, caller) {
		return nil
	}
	return apitype.ColleaguesJob(found.Spec.Name, found.ID, found.By, "")
}

// CheckRead returns an error if a name has found a colleague's job, and the caller has a job of that name too.
func CheckRead(s *fsm.State, found *fsm.Job, ref string, caller task.Person) error {
	if !NamesColleaguesJob(found, ref, caller) {
		return nil
	}
	for j := range s.Jobs.NewestFirst {
		if task.PersonOf(s.Jobs.SubmitterOf(j)) == caller && j.Spec.Name == found.Spec.Name && j.Spec.IsExec() == found.Spec.IsExec() {
			return apitype.ColleaguesJob(found.Spec.Name, found.ID, found.By, j.ID)
		}
	}
	return nil
}

// scheduleOf returns the name of the schedule that has started a job, or its launcher.
func (v *View) scheduleOf(j *fsm.Job) string {
	if launcher := v.Jobs.Get(j.Spec.Parent.Job); launcher != nil {
		return launcher.Schedule
	}
	return j.Schedule
}
