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

// This file has the notes about a line with --schedule that probably does not do what its author expects. They are guesses, and change
// nothing.

// noteFilledInDate points out a date that the person's shell has filled in. earlier is the line that r replaces in an edit, or nil.
func noteFilledInDate(c *command.Call, r, earlier *request.Request) {
	if found := cmdline.FilledInDate(c, r, earlier); found.What != "" {
		c.Report.Note("lanjobs: note: %s", found)
	}
}

// noteRivals names the schedules that make the results of a new or edited one in another way, and reports whether there are any.
// A paused one counts, because nothing warns when it is resumed.
func noteRivals(ctx context.Context, c *command.Call, spec *task.Spec) (found bool) {
	if !spec.IsLauncher() {
		return false
	}
	all, err := client.Gather(ctx, c.API, apitype.ListSchedules)
	if err != nil {
		return false // storing the schedule reports the error
	}
	line := rival.LineOf(spec)
	dir, _ := task.Literal(spec.Stages[0].Workdir)
	for _, other := range all.Items {
		mayBeRival := other.Name != spec.Name && other.Folder == dir
		if !mayBeRival {
			continue
		}
		stored, err := c.API.Read(ctx, apitype.GetScheduleSpec.At(other.Name))
		if err != nil || !line.IsRivalOf(rival.LineOf(stored)) {
			continue
		}
		found = true
		c.Report.Note("lanjobs: note: the schedule %s makes the same results in another way, so the two would replace them in turn.%s",
			other.Name, howToRemove(c, other.Name))
	}
	return found
}

// noteSameWork names the other schedules with the command of a new one. Whoever types a line again with another hour or argument
// probably means to change it.
func (s *scheduledLine) noteSameWork(ctx context.Context, name string) {
	c := s.call
	all, err := client.Gather(ctx, c.API, apitype.ListSchedules)
	if err != nil || slices.ContainsFunc(all.Items, func(v apitype.ScheduleView) bool { return v.Name == name }) {
		return // the submit reports an error, and a schedule that it replaces
	}
	what := "this command"
	at := slices.IndexFunc(all.Items, func(v apitype.ScheduleView) bool { return s.request.IsWorkOf(v.Line) })
	if at < 0 && s.request.IsGeneratedName(name) {
		what = "this command with other arguments"
		at = slices.IndexFunc(all.Items, s.mayBeRetyped)
	}
	if at < 0 {
		return
	}
	other := all.Items[at]
	place := screen.Optional(" on %s", other.Machine) + screen.Optional(" in %s", other.Folder)
	c.Report.Note("lanjobs: note: the schedule %s already has %s%s, %s. This line adds another one.%s",
		other.Name, what, place, other.When, howToRemove(c, other.Name))
}

// mayBeRetyped reports whether a schedule without a name of its own runs the program and the script of this line, in the same place.
func (s *scheduledLine) mayBeRetyped(other apitype.ScheduleView) bool {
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

// noteNameless says how to name a new schedule whose generated name does not tell what it runs.
func (s *scheduledLine) noteNameless(ctx context.Context, name string) {
	c := s.call
	if !s.request.IsNameless() {
		return
	}
	if _, err := c.API.Read(ctx, apitype.GetScheduleSpec.At(name)); err == nil {
		return // the person has read the note when the schedule was new
	}
	c.Report.Note("lanjobs: note: the schedule is called %s, because a generated name takes only a-z and 0-9 from the program's name. "+
		"For a name in any script, type the line with --name NAME.%s", name, howToRemove(c, name))
}

// howToRemove returns a further line for a note about an earlier schedule. After a dry run, nothing would be left in its place.
func howToRemove(c *command.Call, name string) string {
	if c.Opt.DryRun {
		return ""
	}
	return "\n" + exit.Indent + report.Typing(report.RemoveReplaced, paste.Command("lanjobs schedule rm %s", name)).String()
}

// meetsOwnResults reports whether each run of the request makes a result of the same name again, and may not replace it.
func (e *Executor) meetsOwnResults(ctx context.Context, spec *task.Spec) bool {
	if e.request.Results.Force || e.request.Results.SkipExisting || e.syncs(ctx) {
		return false
	}
	mayChange := func(variable string) bool { return !task.IsItemVar(variable) }
	isFixed := func(pattern string) bool {
		return !transfer.HasOwnWildcard(pattern) && !slices.ContainsFunc(task.VarsIn(pattern), mayChange)
	}
	return slices.ContainsFunc(spec.Stages[len(spec.Stages)-1].Results, isFixed)
}

// noteRareRuns says which changes a scheduled single command waits for. The author of a backup script expects it to run each time.
func (e *Executor) noteRareRuns(ctx context.Context, s *series.Series) {
	cfg, err := e.folderConfig(ctx, s)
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
			cmp.Or(showFew(slices.Concat(c.Files, files)), "the command"), forceFor(s.Outline))
	}
}

func forceFor(spec *task.Spec) string {
	if len(spec.Stages[0].Results) == 0 {
		return ""
	}
	return " and add --force"
}
