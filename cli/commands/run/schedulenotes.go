package run

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/commands/run/series"
	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/cli/guess/cmdline"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/rival"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/paste"
)

// This file prints notes about a schedule that probably does not do what its author expects. They are heuristics, and never change the
// schedule.

// noteExpandedDate points out a date that the user's shell has expanded, and that every run will therefore reuse. earlier is the request
// that r replaces in an edit, or nil.
func noteExpandedDate(c *command.Call, r, earlier *request.Request) {
	if found := cmdline.FilledInDate(c, r, earlier); found.What != "" {
		c.Report.Note("lanjobs: note: %s", found)
	}
}

// noteConflictingSchedules prints a note for each other schedule that writes the same results as spec with a different command, and reports
// whether there are any. Paused schedules count, because nothing warns when they are resumed.
func noteConflictingSchedules(ctx context.Context, c *command.Call, spec *task.Spec) (found bool) {
	if !spec.IsLauncher() {
		return false
	}
	all, err := client.Gather(ctx, c.API, apitype.ListSchedules)
	if err != nil {
		return false // storing the schedule reports the error
	}
	own := rival.LineOf(spec)
	dir, _ := task.Literal(spec.Stages[0].Workdir)
	for _, other := range all.Items {
		mayBeRival := other.Name != spec.Name && other.Folder == dir
		if !mayBeRival {
			continue
		}
		stored, err := c.API.Read(ctx, apitype.GetScheduleSpec.At(other.Name))
		if err != nil || !own.IsRivalOf(rival.LineOf(stored)) {
			continue
		}
		found = true
		c.Report.Note("lanjobs: note: the schedule %s makes the same results in another way, so the two would replace them in turn.%s",
			other.Name, removalHint(c, other.Name))
	}
	return found
}

// noteDuplicateSchedule prints a note if a schedule of another name has the same command as the new one, or nearly so. A user who retypes a
// command with another time or argument probably meant to change the schedule, not to add a second.
func (s *scheduleBuilder) noteDuplicateSchedule(ctx context.Context, name string) {
	c := s.call
	all, err := client.Gather(ctx, c.API, apitype.ListSchedules)
	if err != nil || slices.ContainsFunc(all.Items, func(v apitype.ScheduleView) bool { return v.Name == name }) {
		return // the submit reports an error, and a schedule that it replaces
	}
	what := "this command"
	at := slices.IndexFunc(all.Items, func(v apitype.ScheduleView) bool { return s.request.HasOperandsOf(v.Line) })
	if at < 0 && s.request.IsGeneratedName(name) {
		what = "this command with other arguments"
		at = slices.IndexFunc(all.Items, s.mayBeEarlierVersion)
	}
	if at < 0 {
		return
	}
	other := all.Items[at]
	place := screen.Optional(" on %s", other.Machine) + screen.Optional(" in %s", other.Folder)
	c.Report.Note("lanjobs: note: the schedule %s already has %s%s, %s. This line adds another one.%s",
		other.Name, what, place, other.When, removalHint(c, other.Name))
}

// mayBeEarlierVersion reports whether other has a generated name, and runs the same program and script as this request on the same machine
// and in the same folder.
func (s *scheduleBuilder) mayBeEarlierVersion(other apitype.ScheduleView) bool {
	r := s.request
	isInOtherFolder := other.Folder != "" && other.Folder != r.Dir
	isOnOtherMachine := s.needsThisMachine() && other.Machine != s.self.Name
	if isInOtherFolder || isOnOtherMachine || !r.IsGeneratedName(other.Name) {
		return false
	}
	script := slices.IndexFunc(r.Command, shell.LooksLikeScript)
	namesCodeByFlag := len(r.Command) > 2 && slices.Contains([]string{"-c", "-m", "-e"}, r.Command[1]) // as in python3 -m report
	if namesCodeByFlag {
		script = 2
	}
	return script < 0 || strings.Contains(other.Line, r.Command[script])
}

// suggestName suggests --name for a new schedule whose generated name does not show what it runs.
func (s *scheduleBuilder) suggestName(ctx context.Context, name string) {
	c := s.call
	if !s.request.IsNameless() {
		return
	}
	if _, err := c.API.Read(ctx, apitype.GetScheduleSpec.At(name)); err == nil {
		return // the person has read the note when the schedule was new
	}
	c.Report.Note("lanjobs: note: the schedule is called %s, because a generated name takes only a-z and 0-9 from the program's name. "+
		"For a name in any script, type the line with --name NAME.%s", name, removalHint(c, name))
}

// removalHint returns a line, to append to a note, with the command that removes a schedule. It returns "" in a dry run, which creates no
// replacement.
func removalHint(c *command.Call, name string) string {
	if c.Opt.DryRun {
		return ""
	}
	return "\n" + exit.Indent + report.Typing(report.RemoveReplaced, paste.Command("lanjobs schedule rm %s", name)).String()
}

// conflictsWithLastRun reports whether every run writes a result of the same name without being allowed to replace it.
func (e *Executor) conflictsWithLastRun(ctx context.Context, spec *task.Spec) bool {
	if e.request.Results.Force || e.request.Results.SkipExisting || e.usesSync(ctx) {
		return false
	}
	mayChange := func(variable string) bool { return !task.IsItemVar(variable) }
	isFixed := func(pattern string) bool {
		return !transfer.HasOwnWildcard(pattern) && !slices.ContainsFunc(task.VarsIn(pattern), mayChange)
	}
	return slices.ContainsFunc(spec.Stages[len(spec.Stages)-1].Results, isFixed)
}

// noteRunsOnlyOnChange points out that a scheduled single command with --sync runs only when certain files change. The author of a backup
// script expects it to run every time.
func (e *Executor) noteRunsOnlyOnChange(ctx context.Context, s *series.Series) {
	cfg, err := e.syncerConfig(ctx, s)
	if err != nil {
		return
	}
	cfg.DryRun = true
	f, err := syncer.Open(ctx, cfg)
	if err != nil {
		return // each run reports it
	}
	defer f.Close()
	_, err = s.Invocation(ctx, f)
	c := s.Coverage
	missesInputs := c.IsPartial || len(c.Untracked) > 0
	if err == nil && !c.AlwaysRuns && missesInputs {
		files := task.Map(task.OnlyFiles(s.Outline.AllFiles()), func(file task.File) string { return file.Name })
		e.call.Report.Note("lanjobs: note: with --sync, this runs once, and then only after a change of %s. To run it each time, leave out --sync%s.",
			cmp.Or(formatFileList(slices.Concat(c.Files, files)), "the command"), forceAdvice(s.Outline))
	}
}

// forceAdvice returns the clause that suggests --force, or "" if the job has no results.
func forceAdvice(spec *task.Spec) string {
	if len(spec.Stages[0].Results) == 0 {
		return ""
	}
	return " and add --force --keep-replaced 30d"
}
