package jobs

import (
	"context"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/runline"
	"lanjobs/task/text/paste"
)

// showScheduleFile prints a job file that makes a schedule again as it is now, and says what else that takes.
func showScheduleFile(ctx context.Context, c *command.Call, name string) error {
	get := apitype.GetScheduleSpec.At(name)
	if c.Screen.Format == "json" {
		return showFile(ctx, c, get)
	}
	view, err := schedules.Get(ctx, c, name)
	if err != nil {
		return err
	}
	stored, err := c.API.Read(ctx, get.Set("no_items", "1"))
	if err != nil {
		return err
	}
	now := origin.WithPause(origin.WithValues(stored), view.Schedule.Paused)
	from := origin.Of(now)
	if from.Kind == origin.Launcher && from.HasRunLine() {
		return showLauncher(c, now, view)
	}
	lacking := from.Lacking()
	if len(lacking) > 0 && from.File() != "" { // a note on the terminal would be gone when the file is used
		if err := c.Screen.Write(origin.LacksValues + task.OneLine(strings.Join(lacking, " ")) + "\n"); err != nil {
			return err
		}
	}
	return writeWithNotes(c, now)
}

// showLauncher prints the job file of a launcher, and the line that makes it on any machine. If that line has a secret, the file cannot
// have it, and works only where the schedule exists.
func showLauncher(c *command.Call, now *task.Spec, view *apitype.ScheduleView) error {
	from := origin.Of(now)
	line := runline.ForPasting(runline.WithName(from.LineWithoutSecrets(), now.Name))
	again := paste.Here().InFolder(view.Folder, line)
	hidden := from.HiddenInLine()
	if len(hidden) > 0 {
		comment := origin.LacksLine + paste.Plain(again) + "\n"
		if err := c.Screen.Write(comment); err != nil {
			return err
		}
	}
	if err := writeFile(c, now); err != nil {
		return err
	}
	c.Report.Note("lanjobs: this file repeats a line on %s. To make the schedule on any machine, type there: %s", view.Machine, again)
	if len(hidden) > 0 {
		c.Report.Note("lanjobs: first add the values of %s. To see them, add -o json", strings.Join(hidden, " "))
	}
	return nil
}
