package jobs

import (
	"strings"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// listNote returns the NOTE column of a job in a list, with the jobs that come before and after it.
func listNote(c *command.Call, j *apitype.JobView) string {
	var parts []string
	if note := jobNote(c, j); note != "" {
		parts = append(parts, note)
	} else if j.After != "" {
		parts = append(parts, "after "+string(j.After))
	}
	if len(j.Followers) > 0 {
		parts = append(parts, "then "+wording.FirstFew(task.Map(j.Followers, func(f task.Follower) string { return f.Schedule }), 3, ", "))
	}
	return strings.Join(parts, "; ")
}

// afterLines says which job has started a job, and which schedules run after it.
func afterLines(j *apitype.JobView) (lines []string) {
	if j.After != "" {
		lines = append(lines, "It is the run of "+j.Schedule+" after "+string(j.After)+".")
	}
	for _, f := range j.Followers {
		lines = append(lines, "After it, "+f.Schedule+" "+f.Note)
	}
	return lines
}
