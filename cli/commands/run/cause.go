package run

import (
	"lanjobs/cli/guess"
	"lanjobs/cli/guess/cmdline"
	"lanjobs/cli/jobwork/await"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// watchLacks returns what tells which files a failed task has lacked. For a typed command, the fix is a corrected line.
func (e *Executor) watchLacks(spec *task.Spec) *await.LackWatch {
	w := &await.LackWatch{Call: e.call, Specs: []*task.Spec{spec}}
	if e.request.IsCommand() {
		w.Say = e.sayLacks
	}
	return w
}

func (e *Executor) sayLacks(findings []guess.Finding) {
	for _, found := range findings {
		found = cmdline.WithCorrectedLine(e.call, e.request, found)
		if found.Kind == guess.Plain { // it names no file, so the user still needs the steps to the task's output
			e.call.Report.Note("lanjobs: %s", found)
		} else {
			e.call.Report.Cause("lanjobs: %s", found)
		}
	}
}

// sayLikelyCause names the mistake in a line that may be the reason why none of its tasks has succeeded.
func (e *Executor) sayLikelyCause(spec *task.Spec, jobs []apitype.JobView) {
	allFailed := len(jobs) > 0 && jobs[0].State == task.JobFailed && jobs[0].Work().Succeeded == 0
	if !allFailed || !e.request.IsCommand() || e.call.Report.HasCause() {
		return
	}
	if cause := cmdline.UnsplitLines(e.call, e.request, spec); cause.What != "" {
		e.call.Report.Cause("lanjobs: %s", cause)
	}
}
