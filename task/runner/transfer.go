package runner

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/runner/users"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/spec/glob"
)

// smallFiles returns those of the files whose content is embedded in the job spec.
func smallFiles(all []task.File) []task.File {
	return slices.DeleteFunc(slices.Clone(all), func(f task.File) bool { return f.Size > 0 })
}

// fetch downloads the input files that are not embedded in the job spec. It runs while the node's user still owns the attempt's directory.
func (pr *preparer) fetch(ctx context.Context, rec *record, u *users.User, s *preflight.Request, stage *task.StageSpec) error {
	// Check the requirements before downloading, so that a machine that lacks the program does not fetch large files for nothing.
	check := *s
	check.OnlyNeeds, check.Files = true, nil
	if _, err := pr.setUp(ctx, rec, u, &check); err != nil {
		return err
	}
	w := rec.Workspace
	w.Owner = rec.Owner
	w.Results = resultPatterns(s.Stage.Results, s)
	w.Optional = resultPatterns(s.Stage.OptionalResults, s)
	w.OneOf = resultLists(s)
	w.Folders = expandFor(s, s.Stage.Results, workspace.FolderPatterns)
	w.WholeFolders = true
	w.NewResults = newResults(s, stage.ItemsTravel())
	w.Reports = resultPatterns(s.Stage.Reports, s)
	w.CheckpointFiles = resultPatterns(s.Stage.CheckpointFiles, s)
	w.HasCheckpoint = rec.Assignment.Checkpoint != nil
	if err := pr.fetchInTime(ctx, rec); err != nil {
		return err
	}
	if len(s.Stage.Command) > 0 {
		w.MakeResultDirs(resultPatterns(foldersOfArguments(&s.Stage), s)...)
	}
	// A downloaded result overrides a job file of the same name. A checkpoint does so even if the task had deleted that file.
	s.Files = slices.DeleteFunc(s.Files, func(f task.File) bool { return w.Has(f.Name) || w.IsDecided(f.Name) })
	s.Stage.Links = slices.DeleteFunc(slices.Clone(s.Stage.Links), func(l task.Link) bool { return w.IsDecided(l.Name) })
	return nil
}

// newResults returns which results a task must write itself. itemsTravel is task.StageSpec.ItemsTravel, which the request does not tell.
func newResults(s *preflight.Request, itemsTravel bool) workspace.NewResults {
	named := slices.DeleteFunc(slices.Clone(s.Stage.Results), func(pattern string) bool { return !glob.IsNamedAfterItem(pattern) })
	exempt := append([]string{glob.ItemPattern}, s.Stage.LiteralFiles...)
	if itemsTravel {
		exempt = append(exempt, glob.ItemPattern+"/**") // the item may be a folder
	}
	return workspace.NewResults{Patterns: resultPatterns(named, s), Exempt: resultPatterns(exempt, s)}
}

// foldersOfArguments returns a pattern FOLDER/* for each result in which an argument of the stage's command lies, as out/a.png does in out.
// Any other folder among the results is left to the command, whose mkdir would fail otherwise.
func foldersOfArguments(st *task.StageSpec) (patterns []string) {
	for _, result := range st.Results {
		dir := path.Clean(result) + "/"
		isInside := func(arg string) bool { return strings.HasPrefix(path.Clean(arg), dir) }
		if slices.ContainsFunc(st.Command[1:], isInside) {
			patterns = append(patterns, dir+"*")
		}
	}
	return patterns
}

// hasResults reports whether the attempt's stage declares result files to save.
func (a *attempt) hasResults() bool {
	return a.record.Workspace != nil && len(a.record.Workspace.Results) > 0
}

// savesFiles reports whether the attempt has results or reports to save when its task ends.
func (a *attempt) savesFiles() bool {
	return a.hasResults() || a.record.Workspace != nil && len(a.record.Workspace.Reports) > 0
}

// succeeded reports whether an outcome is a success by the exit codes of the stage.
func (a *attempt) succeeded(o task.Outcome) bool {
	return o.End == task.EndExited && a.record.ExitCodes.Meaning(o.ExitCode) == task.ExitOK
}

// saveResults saves the reports and results of a successful task and returns the attempt's outcome. The worker renews the lease meanwhile.
// Saving needs no deadline, because the task has exited and the cluster refuses results without a valid lease.
func (r *Runner) saveResults(a *attempt, o task.Outcome) task.Outcome {
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	r.mu.Lock()
	a.abort = cancel
	sameBoot := a.link != nil || a.record.Boot != "" && a.record.Boot == bootID()
	r.mu.Unlock()
	if !sameBoot { // a power cut may have left the result files incomplete
		return task.Outcome{End: task.EndLeaseLost, Message: "its machine restarted before the results were saved", RunMillis: o.RunMillis}
	}
	err := a.record.Workspace.SaveReports(ctx, r.cfg.Carrier)
	if err == nil {
		err = a.record.Workspace.SaveAll(ctx, r.cfg.Carrier)
	}
	switch {
	case err == nil:
	case ctx.Err() != nil:
		o.End = task.EndCancelled
	case errors.Is(err, task.ErrStaleFence):
		o.End = task.EndLeaseLost
	case a.record.Workspace.FailsPermanently(err):
		o.Message = task.OneLine(fmt.Sprintf("exit %d, but %v", o.ExitCode, err))
		o.ExitCode = task.DataError
	default:
		o.End, o.Message = task.EndBadResults, task.OneLine(fmt.Sprintf("exit %d, but %v", o.ExitCode, err))
	}
	return o
}
