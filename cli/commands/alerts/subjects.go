package alerts

import (
	"context"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/names"
)

// subjectLists has the API's lists in which the name of each kind of subject is found.
var subjectLists = map[string][]apitype.NameList{
	task.SubjectNode:  {apitype.NamesOf(apitype.ListNodes)},
	task.SubjectJob:   {apitype.NamesOf(apitype.ListSchedules), apitype.NamesOf(apitype.ListJobs)},
	task.SubjectQueue: {apitype.NamesOf(apitype.ListQueues)},
	task.SubjectRule:  {apitype.NamesOf(apitype.ListRules)},
}

// noteUnknown says if nothing has the name of a subject: a channel with a mistyped --only would never get an alert. It is no error,
// because the job or machine may come later.
func noteUnknown(ctx context.Context, c *command.Call, s task.Subject) {
	s = task.Subject(names.Normal(string(s)))
	var known []string
	kind := strings.TrimSuffix(string(s), s.Name())
	for _, request := range subjectLists[kind] {
		if request.Path == apitype.ListJobs.Path {
			request = request.Set("name", s.Name())
		}
		list, err := c.API.Read(ctx, request)
		known = append(known, task.Map(list.Items, func(v apitype.Named) string { return v.Name })...)
		if err != nil || list.Next != "" || slices.Contains(known, s.Name()) {
			return // the name exists, or may exist
		}
	}
	if subjectLists[kind] != nil {
		c.Report.Note("lanjobs: note: there is no %s %q now, so no alert is about %s.%s", strings.TrimSuffix(kind, "="), s.Name(), s, command.DidYouMean(known, s.Name()))
	}
}
