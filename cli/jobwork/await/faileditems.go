package await

import (
	"context"
	"fmt"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/clip"
)

// groupsShown is how many kinds of failure the closing lines name.
const groupsShown = 5

// sayFailedItems names the items that have failed, with one line for each kind of failure. The output of the others has long pushed them off
// the screen.
func sayFailedItems(ctx context.Context, c *command.Call, j *apitype.JobView) {
	if j.Work().Total < 2 {
		return
	}
	groups := failedGroups(ctx, c, j)
	for _, group := range groups[:min(len(groups), groupsShown)] {
		stage := ""
		if len(j.Stages) > 1 {
			stage = " in " + group.Stage
		}
		c.Report.Note("%sfailed%s: %s (%s)", exit.Indent, stage, namesOf(group), screen.OneLine(apitype.NameSignal(group.Error)))
	}
	if more := len(groups) - groupsShown; more > 0 {
		c.Report.Note("%sand others, in %d more ways", exit.Indent, more)
	}
}

// failedGroups returns the failed shards of a job by their causes. It returns nil if the node does not answer.
func failedGroups(ctx context.Context, c *command.Call, j *apitype.JobView) []apitype.DeadGroup {
	if j.Shards.Failed == 0 {
		return nil
	}
	list, err := c.API.Try(ctx, apitype.ListDead.Set("job", string(j.ID)))
	if err != nil {
		return nil
	}
	return list.Items
}

func showItem(item string) string { return task.ShowFile(clip.End(item, maxItemWidth)) }

// namesOf returns the first items of a group of failed shards, or else their numbers.
func namesOf(group apitype.DeadGroup) string {
	switch {
	case len(group.Items) == 0 && group.Count == 1:
		return "task " + group.Shards
	case len(group.Items) == 0:
		return "tasks " + group.Shards
	}
	names := strings.Join(task.Map(group.Items, showItem), ", ")
	if more := group.Count - len(group.Items); more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	return names
}

// maxItemWidth cuts an item that is a long row or line.
const maxItemWidth = 120
