package why

import (
	"fmt"

	"lanjobs/fsm"
	"lanjobs/task"
)

// GaveUpReason says why a stage has stopped early, if it did so because every item failed. Otherwise it returns "".
func (*Explainer) GaveUpReason(j *fsm.Job, stage int) string {
	st := &j.Stages[stage]
	if !st.GaveUp || st.State != task.StageFailed || st.Counts[task.ShardCancelled] == 0 || st.Counts[task.ShardSucceeded] > 0 {
		return ""
	}
	return fmt.Sprintf("stopped early: every batch failed, and so did %d items on their own. Check the command, or try all items: lanjobs retry %s",
		st.Counts[task.ShardFailed], j.ID)
}
