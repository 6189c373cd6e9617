package jobs

import (
	"cmp"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/submit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// jobsToChange is Jobs for the commands that change a job. They send its id, so that the job which they have checked is the one that they change.
// The node then cannot see that a name was typed, and they refuse in its place.
var jobsToChange = Jobs.Checking(func(_ *command.Call, j *apitype.JobView) error {
	if j.ColleaguesJob {
		return apitype.ColleaguesJob(j.Name, j.ID, j.Owner(), "")
	}
	return nil
})

// schedulesToChange is schedules for the commands that edit or remove one. They refuse before they open an editor or remove anything.
var schedulesToChange = schedules.Checking(submit.CheckOwner)

// addOwners adds the column BY before the notes, if a person reads a table with the jobs of several people.
func addOwners(c *command.Call, t *screen.Table, jobs []apitype.JobView) {
	owners := task.Map(jobs, func(j apitype.JobView) string { return j.Owner() })
	if !c.Screen.CalmOut() || !task.SeveralPersons(owners) {
		return
	}
	notes := len(t.Head) - 1
	t.Head = append(t.Head, "BY")
	for i, by := range owners {
		login, _, _ := strings.Cut(by, " (")
		name := cmp.Or(string(task.PersonOf(by)), login, "-")
		t.Rows[i] = append(t.Rows[i], screen.Cells(name)...)
	}
	t.MoveLast(notes)
}
