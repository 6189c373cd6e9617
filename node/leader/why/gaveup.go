package why

import (
	"fmt"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// FailureHint says that nearly all items of a job have failed so far. It returns "" if they have not.
func (*Explainer) FailureHint(j *fsm.Job) string {
	for i := range j.Stages {
		if !j.NearlyAllFail(i) {
			continue
		}
		of := ""
		if len(j.Stages) > 1 {
			of = " of stage " + j.Spec.Stages[i].Name
		}
		return "nearly all items" + of + " have failed so far, so the command may be wrong"
	}
	return ""
}

func failureFix(j *fsm.Job) string {
	return "to stop the job: " + paste.Command("lanjobs cancel %s", j.ID)
}

// GaveUpReason says why a stage has stopped early, if a cluster of level 7 stopped it because every item failed. Otherwise it returns "".
func (*Explainer) GaveUpReason(j *fsm.Job, stage int) string {
	st := &j.Stages[stage]
	if !st.GaveUp || st.State != task.StageFailed || st.Counts[task.ShardCancelled] == 0 || st.Counts[task.ShardSucceeded] > 0 {
		return ""
	}
	return fmt.Sprintf("stopped early: every batch failed, and so did %d items on their own. Check the command, or try all items: %s",
		st.Counts[task.ShardFailed], paste.Command("lanjobs retry %s", j.ID))
}
