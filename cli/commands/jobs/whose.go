package jobs

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// This file says whose job a command has found. A name clashes if it means a colleague's job, and the caller has one of that name too.

func clashes(j *apitype.JobView) bool { return j.CallersJob != "" }

func warnOfClash(c *command.Call, j *apitype.JobView) {
	if clashes(j) {
		c.Report.WarnOnce(fmt.Sprintf("lanjobs: warning: the newest job called %s is %s of %s. For your own, write %s instead of the name.",
			j.Name, j.ID, screen.OneLine(j.Owner()), j.CallersJob))
	}
}

// checkName warns of a clash for a command that does not fetch its job. The command's own request reports any error.
func checkName(ctx context.Context, c *command.Call, ref string) {
	j, err := c.API.Try(ctx, apitype.GetJob.At(ref))
	if err == nil {
		warnOfClash(c, j)
	}
}

// confirmClash asks briefly before a command acts on a job whose name clashes. verb begins the question.
func confirmClash(ctx context.Context, c *command.Call, j *apitype.JobView, verb, otherwise string) error {
	if !clashes(j) {
		return nil
	}
	return c.ConfirmBriefly(ctx, fmt.Sprintf("%s %s %s of %s?", verb, j.Name, j.ID, screen.OneLine(j.Owner())), otherwise)
}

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
