package apitype

import (
	"fmt"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// ColleaguesJob returns the error for a name whose newest job belongs to another account. own is the caller's newest job of that name, or "".
func ColleaguesJob(name string, id task.JobID, owner string, own task.JobID) error {
	hint := fmt.Sprintf("If you mean that job, write %s instead of the name. ", id)
	if own != "" {
		hint += fmt.Sprintf("For your own, write %s.", own)
	} else {
		hint += "To list all of that name: " + paste.Command("lanjobs ls --name %s -o wide", name)
	}
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("the newest job called %s is %s, which belongs to %s.", name, id, task.OneLine(owner)), hint)
}

// ColleaguesSchedule returns the error for a change to a schedule that belongs to another account.
func ColleaguesSchedule(name, owner string) error {
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("the schedule %s belongs to %s, and was not changed.", name, task.OneLine(owner)),
		"If you mean that schedule, add --replace (in the API: replace=1). To see it: "+paste.Command("lanjobs schedule show %s", name))
}
