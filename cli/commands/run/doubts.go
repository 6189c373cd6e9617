package run

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/commands/run/series"
	"lanjobs/cli/files/syncer"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// This file tells the user of --sync which results are in doubt, and how to settle that. The exit code does not show a doubt, so these
// lines appear with -q too.

// shownEmpty is how many empty results a run names. A command may have thousands by design.
const shownEmpty = 20

// sayAdopted says how many results a run has taken over.
func (e *Executor) sayAdopted(s *series.Series, p *syncer.Plan) {
	switch adopted := p.Adopted(); {
	case adopted == 0:
	case s.Collection != nil:
		e.call.Report.Note("lanjobs: checked and adopted %s that lanjobs has not made.", wording.Count(adopted, "result"))
	case s.Rows != nil:
		e.call.Report.Note("lanjobs: adopted %s that --sync has not made. It has no output for those rows, so -k or -o would run them.", wording.Count(adopted, "result"))
	default:
		e.call.Report.Note("lanjobs: adopted %s that --sync has not made. It cannot tell whether such a file is complete.", wording.Count(adopted, "result"))
	}
}

// sayDoubts names the doubtful results.
func (e *Executor) sayDoubts(s *series.Series, doubts []syncer.Doubtful) {
	for i, d := range doubts {
		if i == shownEmpty && s.Collection == nil {
			e.call.Report.Warn("lanjobs: there are more such files. %s", report.Adding(report.ListDoubtful, "--dry-run"))
			return
		}
		e.call.Report.Warn("lanjobs: %s is in doubt: %s.", e.subjectOf(d), e.reasonOf(d))
	}
}

func (e *Executor) subjectOf(d syncer.Doubtful) string {
	if d.Item == "" {
		return e.showResult(d)
	}
	return syncer.Item{Name: d.Item, Row: d.Row}.Show()
}

func (e *Executor) reasonOf(d syncer.Doubtful) string {
	switch {
	case d.Item == "":
		return fmt.Sprintf("it %s. Its original is gone, so get one of the two from a backup, or move it away", d.Why)
	case d.IsAboutResult() && d.Result != "":
		return e.showResult(d) + " " + d.Why
	}
	return "it " + d.Why
}

func (e *Executor) showResult(d syncer.Doubtful) string { return e.showPath(d.Result) }

// showPath returns a path as short as the folder of the command allows.
func (e *Executor) showPath(path string) string {
	if name, err := filepath.Rel(e.request.Dir, path); err == nil && filepath.IsLocal(name) {
		return task.ShowFile(name)
	}
	return task.ShowFile(path)
}

// saySettling prints the commands that settle some doubts. hasOthers says that further files have failed or are still to run.
func (e *Executor) saySettling(doubts []syncer.Doubtful, hasOthers bool) {
	warn := e.call.Report.Warn
	canRedo := slices.ContainsFunc(doubts, func(d syncer.Doubtful) bool { return d.Item != "" && d.IsAboutResult() })
	hasFiles := slices.ContainsFunc(doubts, func(d syncer.Doubtful) bool { return d.Result != "" })
	hasOwnFiles := slices.ContainsFunc(doubts, func(d syncer.Doubtful) bool { return d.Kind == syncer.Unfinished }) // they can be made again, so they are not kept
	if slices.ContainsFunc(doubts, func(d syncer.Doubtful) bool { return d.Stopped == task.StopPipe }) {
		warn("lanjobs: a pipe may be cut again. %s.", task.StopPipe.Remedy())
	}
	switch {
	case !canRedo:
	case hasFiles && !hasOwnFiles:
		warn("lanjobs: keep the originals of those results. The present files will be kept in %s. %s", replaced.DirName, e.stepToRedo())
	case hasFiles:
		warn("lanjobs: keep the originals of those results. %s", e.stepToRedo())
	default:
		warn("lanjobs: those answers may be incomplete. %s", e.stepToRedo())
	}
	const watch = "lanjobs: watch the end of each video that may be cut off, and copy its original again if a part is missing."
	switch {
	case !slices.ContainsFunc(doubts, func(d syncer.Doubtful) bool { return d.Kind == syncer.CutSource }):
	case hasOthers, canRedo: // the command would also convert those that lack a part for certain
		warn("%s Once all other videos are converted, a run says how to accept it as it is.", watch)
	default:
		warn("%s %s", watch, e.stepToAccept())
	}
}

// stepToRedo returns the line that makes the doubtful results again, and keeps the files that these replace.
func (e *Executor) stepToRedo() report.Step {
	line, operands := e.call.RetypeWithout("dry-run", "force", "keep-replaced")
	if name := e.launcher.givenName(e.request); name != "" { // it chooses the record
		line = append(line, "--name", name)
	}
	return e.toType(report.RedoDoubtful, slices.Concat(line, []string{"--force"}, operands))
}

// stepToAccept returns the line that accepts the videos that may be cut off, and replaces no doubtful result.
func (e *Executor) stepToAccept() report.Step {
	const param = recipe.AllowIncomplete + "="
	line, operands := e.call.RetypeWithout("dry-run", "force")
	operands = slices.DeleteFunc(operands, func(word string) bool { return strings.HasPrefix(word, param) })
	return e.toType(report.AcceptCut, slices.Concat(line, operands, []string{param + "true"}))
}

// toType returns the step for a changed line. The log of a scheduled run is read elsewhere, so it also names the machine and the folder.
func (e *Executor) toType(kind report.StepKind, words []string) report.Step {
	if e.launcher != nil {
		where := report.Use(", type on " + e.call.Machine.Getenv("LANJOBS_NODE"))
		return report.Step{Kind: kind, Use: where, Command: paste.Here().InFolder(e.request.Dir, paste.Join(words))}
	}
	step := report.Typing(kind, paste.Words(words...))
	if e.request.ReadsStdin() {
		step.Use = report.BehindPipe
	}
	return step
}
