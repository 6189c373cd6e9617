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

// This file writes the closing line of a run with --sync.

// nounOf returns what the items of a line are.
func nounOf(s *series.Series) string {
	switch {
	case s.Rows == nil:
		return "file"
	case s.IsSingle():
		return "command"
	case len(s.Rows.Columns) == 0:
		return "line"
	}
	return "row"
}

// saySummary ends a run. Scripts read its last line. changed has the inputs of all items that have changed during the run.
func (e *Executor) saySummary(s *series.Series, p *syncer.Plan, sum syncSummary, changed []string) {
	const shownGrown = 20
	r := e.call.Report
	if s.Collection != nil && len(p.Grown) > 0 {
		r.Note("lanjobs: these videos became larger: %s. Keep their originals instead, or raise crf.",
			wording.FirstFew(task.Map(p.Grown, task.ShowFile), shownGrown, ", "))
	}
	e.sayDoubts(s, p.Doubts())
	e.saySettling(p)
	outcome := report.Outcome{End: ".", IsWarning: !sum.IsUpToDate()}
	if s.Collection != nil {
		outcome.Text = "lanjobs: " + s.Collection.Summary(sum.Summary, len(p.Grown))
	} else {
		outcome.Text = fmt.Sprintf("lanjobs: %s up to date%s%s%s%s", wording.Count(sum.Done, nounOf(s)), screen.Optional(" (%d made now)", sum.Made),
			screen.Optional(", %d in doubt", sum.Doubtful), screen.Optional(", %d waiting", sum.Waiting), screen.Optional(", %d failed", sum.Failed))
		outcome.End += screen.Optional(" %s", caveatOf(s, sum.Summary, changed))
	}
	r.CountsDelivered()
	r.Outcome(outcome)
}

// sayFailures tells why items have failed in this run.
func (e *Executor) sayFailures(s *series.Series, p *syncer.Plan) {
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

// caveatOf returns the sentence that says why "up to date" may not mean what a fresh run would give, or "".
func caveatOf(s *series.Series, sum syncer.Summary, changed []string) string {
	c := s.Coverage
	switch {
	case s.Rows != nil && s.Rows.OtherCopy != nil && sum.Jobs > 0:
		other := s.Rows.OtherCopy
		return fmt.Sprintf("Nothing is recorded, because %s does not have the same %s. To send yours, use --files.", other.Machine, showFew(other.Files))
	case len(changed) > 0:
		return showFew(changed) + " changed during this run, so the results may be out of date."
	case sum.IsMixed:
		return "An input changed during this run, so the results may be out of date."
	case sum.IsOfEarlierRun:
		return "That was the job of an earlier run, so repeat this to see later edits, or name the inputs with --files."
	case c.AlwaysRuns && len(c.Untracked) > 0:
		return "It runs each time, because lanjobs does not compare " + showFew(c.Untracked) + "."
	case c.AlwaysRuns:
		return "It runs each time, because it names no input. To name some, use --files."
	case c.IsPartial:
		return fmt.Sprintf("Compared only %s%s; send all inputs with --files.", comparedOf(s), screen.Optional(", not %s", showFew(c.Untracked)))
	}
	return screen.Optional("Not compared: %s; send inputs with --files, by their names.", showFew(c.Untracked))
}

func comparedOf(s *series.Series) string {
	items := "the " + nounOf(s) + "s"
	if s.IsSingle() {
		items = "the command"
	}
	return items + screen.Optional(" and %s", showFew(s.Coverage.Files))
}

func showFew(files []string) string {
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
