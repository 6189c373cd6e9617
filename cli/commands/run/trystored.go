package run

import (
	"context"
	"errors"
	"io"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/origin"
)

// ErrOtherFolders means that a stored schedule runs, but not in its own folder.
var ErrOtherFolders = errors.New("no machine that can run it shares its folder, so they work in other folders")

// TryStoredCommandLine returns the error that the next run of a schedule on this machine would get from its command line. It prints and submits
// nothing. Only a launcher parses its command line again, so other schedules return nil. ErrKeepsAll and ErrOtherFolders are only
// warnings: the run would still work.
func TryStoredCommandLine(ctx context.Context, c *command.Call, view *apitype.ScheduleView) error {
	stored, err := c.API.Read(ctx, apitype.GetScheduleSpec.At(view.Name))
	if err != nil || !stored.IsLauncher() {
		return err
	}
	arguments := origin.Of(stored).Arguments()
	s, err := ReadStoredCommandLine(ctx, asLauncher(c, view.Folder, arguments), stored, view)
	if err != nil || s == nil {
		return err
	}
	each, err := s.original.EachRun(s.machine.Name)
	if err != nil {
		return err
	}
	builder := &scheduleBuilder{Executor: newExecutor(s.call, s.original, nil), self: s.machine}
	e := builder.executorFor(each)
	_, err = e.validate(ctx)
	if err == nil && e.usesOtherFolders {
		return ErrOtherFolders
	}
	return err
}

// asLauncher returns a copy of c that behaves like a launcher's call: it works in the schedule's folder, asks no questions, and discards
// its output.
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
