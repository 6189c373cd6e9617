package run

import (
	"lanjobs/cli/guess/cmdline"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// sayLikelyCause names the mistake in a line that may be the reason why none of its tasks has succeeded.
func (e *Executor) sayLikelyCause(spec *task.Spec, jobs []apitype.JobView) {
	allFailed := len(jobs) > 0 && jobs[0].State == task.JobFailed && jobs[0].Work().Succeeded == 0
	if !allFailed || !e.request.IsCommand() {
		return
	}
	if cause := cmdline.LikelyCause(e.call, e.request, spec); cause.What != "" {
		e.call.Report.Cause("lanjobs: %s", cause)
	}
}
