package jobs

import (
	"strings"
	"unicode/utf8"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/runline"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/paste"
)

// This file shows what a job or schedule runs.

// commandText returns a command so that it is safe to paste. Half a command may do harm, so of one that the node has cut, it returns only
// the first words and showAll, the command that prints all of it.
func commandText(line, showAll string) string {
	const start = 60
	isCut := utf8.RuneCountInString(line) >= origin.MaxShown && strings.HasSuffix(line, clip.Ellipsis)
	if isCut {
		return "(too long) " + screen.OneLine(clip.End(line, start)) + " · all of it: " + showAll
	}
	return runline.AsTyped(line)
}

// addSteps adds the command or script of each stage of a schedule.
func addSteps(a *screen.Answer, s *apitype.ScheduleView) {
	showAll := paste.Command("lanjobs schedule show %s --file", s.Name)
	for _, step := range s.Steps {
		if len(s.Steps) > 1 {
			a.Fact("stage", step.Stage)
		}
		a.Fact("command", commandText(step.Command, showAll))
		addScript(a, step.Script, showAll)
	}
}

// addScript adds the first lines of a script, each on a line of its own.
func addScript(a *screen.Answer, script, showAll string) {
	const maxLines = 8
	lines := strings.Split(script, "\n")
	name := "script"
	for _, line := range lines[:min(len(lines), maxLines)] {
		if line != "" {
			a.Fact(name, paste.Line(line))
			name = ""
		}
	}
	if len(lines) > maxLines || strings.HasSuffix(script, clip.Ellipsis) {
		a.Fact(name, clip.Ellipsis+" all of it: "+showAll)
	}
}
