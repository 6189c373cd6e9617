package alerts

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/apitype"
)

// subjectLists has the API's lists in which the name of each kind of subject is found.
var subjectLists = map[string][]string{
	task.SubjectNode:  {"/v1/nodes"},
	task.SubjectJob:   {"/v1/schedules", "/v1/jobs"},
	task.SubjectQueue: {"/v1/queues"},
	task.SubjectRule:  {"/v1/rules"},
}

// noteUnknown says if nothing has the name of a subject: a channel with a mistyped --only would never get an alert. It is no error,
// because the job or machine may come later.
func noteUnknown(ctx context.Context, c *command.Call, s task.Subject) {
	type named struct {
		Name string `json:"name"`
	}
	var known []string
	kind := strings.TrimSuffix(string(s), s.Name())
	for _, path := range subjectLists[kind] {
		var query url.Values
		if path == "/v1/jobs" {
			query = url.Values{"name": {s.Name()}}
		}
		var list apitype.List[named]
		err := c.API.Get(ctx, path, query, &list)
		known = append(known, task.Map(list.Items, func(v named) string { return v.Name })...)
		if err != nil || list.Next != "" || slices.Contains(known, s.Name()) {
			return // the name exists, or may exist
		}
	}
	if subjectLists[kind] != nil {
		c.Screen.Say("lanjobs: note: there is no %s %q now, so no alert is about %s.%s", strings.TrimSuffix(kind, "="), s.Name(), s, command.DidYouMean(known, s.Name()))
	}
}
