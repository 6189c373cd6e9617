package jobs

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// This file keeps frequent jobs from drowning the others in the lists that a person reads at a terminal.

// longList is the most rows that a terminal gets of a list without folding.
const longList = 100

// foldedAnswer lists the unfinished jobs, and the latest run of each line. It reports false if the plain list is short, no job
// repeats, or the folded list cannot be had.
func foldedAnswer(ctx context.Context, c *command.Call, filter url.Values) (_ screen.Answer, ok bool) {
	plain, err := c.API.Try(ctx, apitype.ListJobs.Where(filter).Set("limit", strconv.Itoa(longList)))
	if err != nil || plain.Next == "" {
		return screen.Answer{}, false
	}
	list, err := c.API.Try(ctx, apitype.ListFolds.Where(filter))
	if err != nil {
		return screen.Answer{}, false
	}
	hidden := hiddenByName(list)
	if len(hidden) == 0 {
		return screen.Answer{}, false
	}
	a := Jobs.Answer(c, list.Index, list.Latest())
	a.Foot = append(a.Foot, hiddenNote(hidden))
	if list.Next != "" {
		a.Foot = append(a.Foot, "For older jobs, add --verbose.")
	}
	return a, true
}

// hiddenByName counts the jobs that list.Latest does not show.
func hiddenByName(list *apitype.FoldList) map[string]apitype.Omitted {
	folds := map[task.JobID]apitype.Fold{}
	for _, f := range list.Folds {
		folds[f.Job] = f
	}
	hidden := map[string]apitype.Omitted{}
	for _, j := range list.Items {
		n := hidden[j.Name]
		f, isLatest := folds[j.ID]
		switch {
		case isLatest:
			n.Add(f.Earlier)
			n.Add(f.Similar)
		case j.State == task.JobFailed || j.State == task.JobPartial:
			n.Add(apitype.Omitted{Jobs: 1, Failed: 1})
		case j.State.Final():
			n.Jobs++
		}
		if n.Jobs > 0 {
			hidden[j.Name] = n
		}
	}
	return hidden
}

// hiddenNote says what is not shown, and names the most frequent jobs. It advises flags, because a whole command would lose the user's filter.
func hiddenNote(hidden map[string]apitype.Omitted) string {
	var all apitype.Omitted
	for _, n := range hidden {
		all.Add(n)
	}
	names := slices.Sorted(maps.Keys(hidden))
	slices.SortStableFunc(names, func(a, b string) int { return hidden[b].Jobs - hidden[a].Jobs })
	note := fmt.Sprintf("Not shown: %s (%s)", wording.Count(all.Jobs, "more job"), wording.FirstFew(names, 3, ", "))
	if failed := all.Failed + all.Repaired; failed > 0 {
		note += fmt.Sprintf(", %d with failed tasks", failed)
	}
	return note + ". To list them, add --name NAME or --verbose."
}

// readDead lists failed shards. If a person's list overflows, the names take turns, and isMixed is true.
func readDead(ctx context.Context, c *command.Call, filter url.Values) (list *apitype.List[apitype.DeadGroup], isMixed bool, err error) {
	newest := apitype.ListDead.Where(filter)
	list, err = c.API.Read(ctx, newest)
	isChosen := slices.ContainsFunc([]string{"limit", "name", "job"}, filter.Has)
	if err != nil || isChosen || !c.Screen.MayFold() || len(list.Items) <= longList {
		return list, false, err
	}
	list, err = c.API.Read(ctx, newest.Set("turns", "1").Set("limit", strconv.Itoa(longList)))
	return list, true, err
}
