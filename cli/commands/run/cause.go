package run

import (
	"lanjobs/cli/guess"
	"lanjobs/cli/guess/cmdline"
	"lanjobs/cli/jobwork/await"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// watchMissingFiles returns a watcher that reports the files that failed tasks could not find. For a typed command, the report suggests a
// corrected command.
func (e *Executor) watchMissingFiles(spec *task.Spec) *await.LackWatch {
	w := &await.LackWatch{Call: e.call, Specs: []*task.Spec{spec}}
	if e.request.IsCommand() {
		w.Say = e.reportMissingFiles
	}
	return w
}

// reportMissingFiles prints each finding about a file that tasks could not find, with a corrected command if one is known.
func (e *Executor) reportMissingFiles(findings []guess.Finding) {
	for _, found := range findings {
		found = cmdline.WithCorrectedLine(e.call, e.request, found)
		if found.Kind == guess.Plain { // it names no file, so the user still needs the steps to the task's output
			e.call.Report.Note("lanjobs: %s", found)
		} else {
			e.call.Report.Cause("lanjobs: %s", found)
		}
	}
}

// reportLikelyCause explains a typed command whose tasks have all failed, if the likely cause is that each line of its list was meant as
// several arguments.
func (e *Executor) reportLikelyCause(spec *task.Spec, jobs []apitype.JobView) {
	allFailed := len(jobs) > 0 && jobs[0].State == task.JobFailed && jobs[0].Work().Succeeded == 0
	if !allFailed || !e.request.IsCommand() || e.call.Report.HasCause() {
		return
	}
	if cause := cmdline.UnsplitLines(e.call, e.request, spec); cause.What != "" {
		e.call.Report.Cause("lanjobs: %s", cause)
	}
}
