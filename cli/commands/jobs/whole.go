package jobs

import (
	"fmt"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// This file serves the commands whose exit code 0 promises whole data: logs -k, logs -o json and show -o csv.

// checkEnded returns an error unless all selected tasks have ended. unfinished counts those that have not, as the printed data has them.
func checkEnded(job *apitype.JobView, ref task.Ref, unfinished int) error {
	wait := "To wait for the job: " + paste.Command("lanjobs wait %s", job.ID)
	if unfinished > 0 {
		return outputLacks(wait, "%s of job %s had not ended", wording.Count(unfinished, "task"), job.ID)
	}
	for _, st := range job.Stages {
		switch {
		case !selects(ref, st), st.Shards.Total > 0: // an earlier stage may make the list
		case st.State == task.StageWaiting.String():
			return outputLacks(wait, "stage %s of job %s has no tasks yet", st.Name, job.ID)
		case isCutOff(job, st):
			return notRun(job, st)
		}
	}
	return nil
}

// checkStagesRan is for output without rows, which cannot state that a task was skipped.
func checkStagesRan(job *apitype.JobView, ref task.Ref) error {
	for _, st := range job.Stages {
		if selects(ref, st) && isCutOff(job, st) {
			return notRun(job, st)
		}
	}
	return nil
}

func selects(ref task.Ref, st apitype.StageView) bool { return ref.Stage == "" || ref.Stage == st.Name }

// isCutOff reports whether a failure or a cancel has kept a stage from running.
func isCutOff(job *apitype.JobView, st apitype.StageView) bool {
	isFailed := func(other apitype.StageView) bool { return other.State == task.StageFailed.String() }
	hasFailed := endedBadly(job) || slices.ContainsFunc(job.Stages, isFailed)
	isLeftOut := st.State == task.StageSkipped.String() || st.State == task.StageCancelled.String()
	return hasFailed && isLeftOut
}

func endedBadly(job *apitype.JobView) bool { return job.State.Final() && !await.Succeeded(job) }

func notRun(job *apitype.JobView, st apitype.StageView) error {
	return outputLacks("Why: "+paste.Command("lanjobs show %s", job.ID), "stage %s of job %s was %s", st.Name, job.ID, st.State)
}

func outputLacks(hint, format string, args ...any) error {
	return &exit.Error{Code: exit.Bad, Detail: "the output is incomplete: " + fmt.Sprintf(format, args...) + ".", Hint: hint}
}

// noteFailedRows is for output whose rows state their failures. Its exit code is 0, so a person could overlook them.
func noteFailedRows(c *command.Call, job *apitype.JobView) {
	if endedBadly(job) {
		c.Report.Note("lanjobs: note: job %s has not succeeded; each row has the state of its task.\n%s%s", job.ID, exit.Indent, await.RetryHint(job.ID))
	}
}
