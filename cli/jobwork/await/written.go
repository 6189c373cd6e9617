package await

import (
	"fmt"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// This file has the note about what tasks without results have written. Right jobs have scratch files, so it is a warning only if
// some were not kept.

// SayWritten says that a job keeps files which are no results, and how to fetch them.
func SayWritten(c *command.Call, j *apitype.JobView) {
	if text := KeptText(j); text != "" {
		c.Report.Note("lanjobs: note: %s", text)
	}
	SayNotKept(c, j)
}

// SayNotKept warns if written files of a job are missing.
func SayNotKept(c *command.Call, j *apitype.JobView) {
	if text := NotKeptText(j); text != "" {
		c.Report.Warn("lanjobs: warning: %s", text)
	}
}

// WrittenText returns the sentences of SayWritten, or "".
func WrittenText(j *apitype.JobView) string {
	return strings.TrimSpace(NotKeptText(j) + " " + KeptText(j))
}

// KeptText says that a job keeps written files, and how to fetch them. It returns "" if it keeps none.
func KeptText(j *apitype.JobView) string {
	if j.Written == nil || j.Written.Files == 0 {
		return ""
	}
	fetch := report.Typing(report.FetchWritten, paste.Command("lanjobs get %s", j.ID))
	return fmt.Sprintf("%s, which the cluster keeps while it has room. %s", WhatWasWritten(j), fetch)
}

// WhatWasWritten begins a sentence about the written files of a job that has some.
func WhatWasWritten(j *apitype.JobView) string {
	return fmt.Sprintf("%s wrote %s (%s) outside any results", j.Name, wording.Count(j.Written.Files, "file"), task.Bytes(j.Written.Bytes))
}

// NotKeptText says why written files of a job are missing. It returns "" if none are.
func NotKeptText(j *apitype.JobView) string {
	if j.Written == nil || j.Written.NotKept == "" {
		return ""
	}
	cure := "Add --results GLOB for the files that you need, or --set 'results=[]' for none"
	if j.FromJobFile {
		cure = "Name the files that you need in results, or set results: []"
	}
	return fmt.Sprintf("not all that %s wrote was kept: %s. %s.", j.Name, screen.OneLine(j.Written.NotKept), cure)
}
