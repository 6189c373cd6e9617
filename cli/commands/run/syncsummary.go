package run

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/commands/run/series"
	"lanjobs/cli/files/syncer"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// This file prints the summary at the end of a --sync run.

// itemNoun returns the word that messages use for an item of the series.
func itemNoun(s *series.Series) string {
	switch {
	case s.Rows == nil && len(s.Folders) == 0:
		return "file"
	case s.Rows == nil && len(s.Folders) >= len(s.Files):
		return "folder"
	case s.Rows == nil:
		return "item"
	case s.IsSingle():
		return "command"
	case len(s.Rows.Columns) == 0:
		return "line"
	}
	return "row"
}

// printSyncSummary prints the doubts and then the counts, which scripts expect on the last line. changed lists the common inputs that
// changed during the run.
func (e *Executor) printSyncSummary(s *series.Series, p *syncer.Plan, sum syncSummary, changed []string) {
	const shownGrown = 20
	r := e.call.Report
	if s.Collection != nil && len(p.Grown) > 0 {
		r.Note("lanjobs: these videos became larger: %s. Keep their originals instead, or raise crf.",
			wording.FirstFew(task.Map(p.Grown, task.ShowFile), shownGrown, ", "))
	}
	e.reportDoubts(s, p.Doubts())
	e.suggestResolutions(p)
	outcome := report.Outcome{End: ".", IsWarning: !sum.IsUpToDate()}
	if s.Collection != nil {
		outcome.Text = "lanjobs: " + s.Collection.Summary(sum.Summary, len(p.Grown))
	} else {
		outcome.Text = fmt.Sprintf("lanjobs: %s up to date%s%s%s%s", wording.Count(sum.Done, itemNoun(s)), screen.Optional(" (%d made now)", sum.Made),
			screen.Optional(", %d in doubt", sum.Doubtful), screen.Optional(", %d waiting", sum.Waiting), screen.Optional(", %d failed", sum.Failed))
		outcome.End += screen.Optional(" %s", e.syncCaveat(s, sum.Summary, changed))
	}
	r.CountsDelivered()
	r.Outcome(outcome)
}

// reportFailures prints why each item that failed in this run has failed.
func (e *Executor) reportFailures(s *series.Series, p *syncer.Plan) {
	e.call.Report.Failures(task.Map(p.Failures, func(failed syncer.Failure) report.Failure {
		f, hasRun := s.FailedTasks[failed.Item.Name]
		if !hasRun { // items with equal causes share a line, so a cause must not repeat the name of its item
			f.Cause = strings.TrimPrefix(failed.Why, failed.Item.Show()+" ")
		}
		f.Items = []string{failed.Item.Show()}
		f.Count = 1
		return f
	}))
}

// syncCaveat returns a sentence for the sync summary, or "": why the results may be stale, were not recorded, or are made again on every
// run. changed lists the inputs that changed during this run.
func (e *Executor) syncCaveat(s *series.Series, sum syncer.Summary, changed []string) string {
	const wayOut = " If the command or a pipe such as tee writes that file, write it elsewhere, or name fewer files in --files."
	c := s.Coverage
	switch {
	case s.Rows != nil && s.Rows.OtherCopy != nil && sum.Jobs > 0:
		other := s.Rows.OtherCopy
		return fmt.Sprintf("Nothing is recorded, because %s does not have the same %s. To send yours, use --files.", other.Machine, formatFileList(other.Files))
	case len(changed) > 0:
		return formatFileList(changed) + " changed during this run, so the results may be out of date." + wayOut
	case sum.IsMixed:
		return "An input changed during this run, so the results may be out of date." + wayOut
	case sum.IsOfEarlierRun:
		return "That was the job of an earlier run, so repeat this to see later edits, or name the inputs with --files."
	case c.AlwaysRuns && len(c.Untracked) > 0:
		return "It runs each time, because lanjobs does not compare " + formatFileList(c.Untracked) + "."
	case c.AlwaysRuns:
		return "It runs each time, because it names no input. To name some, use --files."
	case c.IsPartial && len(e.request.Files.Compared) > 0:
		return fmt.Sprintf("Compared only %s%s.", describeCompared(s), screen.Optional(", not %s", formatFileList(c.Untracked)))
	case c.IsPartial:
		return fmt.Sprintf("Compared only %s%s; send all inputs with --files.", describeCompared(s), screen.Optional(", not %s", formatFileList(c.Untracked)))
	}
	return screen.Optional("Not compared: %s; send inputs with --files, by their names.", formatFileList(c.Untracked))
}

// describeCompared lists what --sync has checked for changes, as in "the rows and train.py".
func describeCompared(s *series.Series) string {
	items := "the " + itemNoun(s) + "s"
	if s.IsSingle() {
		items = "the command"
	}
	return items + screen.Optional(" and %s", formatFileList(s.Coverage.Files))
}

// formatFileList formats the first few of the sorted, distinct names for a message.
func formatFileList(files []string) string {
	const shown = 3
	files = slices.Compact(slices.Sorted(slices.Values(files)))
	show := func(name string) string {
		if name == "." {
			return "the current folder"
		}
		return task.ShowFile(name)
	}
	return wording.FirstFew(task.Map(files, show), shown, ", ")
}
