package jobs

import (
	"cmp"
	"fmt"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
)

// This file has the table of schedule ls. It has one line for each schedule, also on a narrow terminal.

var schedules = command.Kind[apitype.ScheduleView]{
	All:   apitype.ListSchedules,
	One:   apitype.GetSchedule,
	List:  "ScheduleList",
	Many:  "schedules",
	Name:  func(s *apitype.ScheduleView) string { return s.Name },
	Paged: true,
	Keep:  func(c *command.Call, s *apitype.ScheduleView) bool { return c.Selects(task.NodeInfo{Labels: s.Labels}) },
	Head: []string{"SCHEDULE", "STATE", "MACHINE", "LAST", "IN", "NEXT", "HERE", "LAST RUN", "FIRED", "MISSED", "SKIPPED", "QUEUE", "BY", "LABELS",
		"WHEN", "COMMAND", noteColumn},
	Wide:   []string{"NEXT", "HERE", "LAST RUN", "FIRED", "MISSED", "SKIPPED", "QUEUE", "BY", "LABELS"},
	Sparse: []string{"COMMAND"},
	Row:    scheduleRow,
	Fit:    fitSchedules,
	None:   "No schedules. To create one, submit a job file that has a schedule: " + paste.Command("lanjobs help job.yaml"),
}

const noteColumn = ""

func scheduleRow(c *command.Call, s *apitype.ScheduleView) []any {
	next := "-"
	here := "-"
	in := "-"
	if len(s.Next) > 0 {
		next = s.Next[0].Local
		here = screen.LocalTime(s.Next[0].Due)
	}
	if len(s.Next) > 0 && s.State != "paused" {
		in = duration.Short(s.Next[0].Due.Sub(c.Clock.Wall()).Seconds())
	}
	lastRun := screen.Cell{Text: "-"}
	if len(s.Runs) > 0 {
		lastRun = screen.Cell{Text: fmt.Sprintf("%s %s", s.Runs[0].ID, s.Runs[0].State), Style: screen.StateStyle(string(s.Runs[0].State))}
	}
	const longestPlacement = 16
	machine := cmp.Or(s.Machine, clip.End(s.Placement, longestPlacement), "any")
	return []any{s.Name, screen.State(s.Condition()), machine, lastResults(s.Runs), in, next, here, lastRun, s.Fired, s.Missed, s.Skipped,
		s.Queue, cmp.Or(s.By, "-"), cmp.Or(screen.LabelText(s.Labels), "-"), s.When, s.Command, screen.InParens(s.Note)}
}

var resultSigns = map[task.JobState]string{
	task.JobSucceeded: "✓", task.JobPartial: "✓",
	task.JobFailed: "✕", task.JobExpired: "✕", task.JobCancelled: "–",
	task.JobRunning: "→", task.JobPending: "…",
}

// lastResults returns a sign for each of the latest runs, the newest first.
func lastResults(runs []apitype.RunView) screen.Cell {
	const shown = 3
	if len(runs) == 0 {
		return screen.Cell{Text: "none"}
	}
	signs := task.Map(runs[:min(len(runs), shown)], func(r apitype.RunView) string { return resultSigns[r.State] })
	return screen.Cell{Text: strings.Join(signs, " "), Style: screen.StateStyle(string(runs[0].State))}
}

// fitSchedules makes the table as narrow as the terminal. The notes move below it, and the command gets the room of other columns.
// The time of the next run always stays.
func fitSchedules(c *command.Call, a *screen.Answer, all []apitype.ScheduleView) {
	const goodCommand, shortestCommand = 24, 12
	out := c.Screen.Out()
	if out.Width == 0 || c.Screen.Wide() {
		return
	}
	a.Table.Drop(noteColumn)
	out.DropToFit(&a.Table, "WHEN", goodCommand)
	out.DropToFit(&a.Table, "MACHINE", shortestCommand)
	out.ClipLast(&a.Table, shortestCommand)
	var paused []string
	for _, s := range all {
		switch {
		case s.State == "paused":
			paused = append(paused, s.Name)
		case s.State != "over" && s.Note != "":
			a.Foot = append(a.Foot, s.Name+": "+screen.OneLine(s.Note))
		}
	}
	if len(paused) > 0 {
		a.Foot = append(a.Foot, "To resume one: "+paste.Command("lanjobs schedule resume %s", paused[0]))
	}
}
