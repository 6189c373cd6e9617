package run

import (
	"context"
	"io"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/origin"
)

// TryStoredLine returns the error that the next run of a schedule on this machine would get for its line. It prints and submits nothing.
// Only a launcher reads its line anew, so any other schedule has no error. ErrKeepsAll stops no run.
func TryStoredLine(ctx context.Context, c *command.Call, view *apitype.ScheduleView) error {
	stored, err := c.API.Read(ctx, apitype.GetScheduleSpec.At(view.Name))
	if err != nil || !stored.IsLauncher() {
		return err
	}
	arguments := origin.Of(stored).Arguments()
	s, err := ReadStoredLine(ctx, asLauncher(c, view.Folder, arguments), stored, view)
	if err != nil || s == nil {
		return err
	}
	each, err := s.line.EachRun(s.machine.Name)
	if err != nil {
		return err
	}
	line := &scheduledLine{Executor: newExecutor(s.call, s.line, nil), self: s.machine}
	_, err = line.executorOf(each).try(ctx)
	return err
}

// asLauncher returns a silent call that reads a line as its launcher does: in the schedule's folder, and with nobody to ask.
func asLauncher(c *command.Call, folder string, arguments []string) *command.Call {
	machine := *c.Machine
	machine.Getenv = func(name string) string {
		if name == origin.ArgumentsVar {
			return origin.EncodeArguments(arguments)
		}
		return c.Machine.Getenv(name)
	}
	silent := *c.Screen
	silent.Stdout = io.Discard
	silent.Stderr = io.Discard
	silent.OutTTY = false
	silent.ErrTTY = false
	call := *c
	call.Path = strings.TrimSuffix(c.Path, c.Command.Name) + "run" // errors and suggested commands begin with it
	call.Machine = &machine
	call.Input = &command.Input{Dir: folder}
	call.Screen = &silent
	call.Report = report.New(&silent)
	return &call
}
