package fsm

import (
	"strings"

	"lanjobs/task"
)

// This file answers the questions that alerts ask about how jobs and scheduled runs have ended. Apply uses none of it.

// WasReplaced reports whether the next run of its schedule has cancelled the job.
func (j *Job) WasReplaced() bool { return j.CancelReason == cancelReplaced }

// LacksRoom reports whether the latest run of the schedule was skipped because the ledger was at one of its limits.
func (sc *Schedule) LacksRoom() bool {
	forOverlap, _, _ := strings.Cut(skipOverlap("*"), "*")
	return sc.SkipReason != "" && !strings.HasPrefix(sc.SkipReason, forOverlap)
}

// BrokenCleanup returns the first cleanup stage that has failed, or that was stopped although the job had begun its work.
func (j *Job) BrokenCleanup() (stage int, found bool) {
	for i := range j.Stages {
		state := j.Stages[i].State
		isBroken := state == task.StageFailed || state == task.StageCancelled
		if isBroken && j.IsCleanup(i) && j.hasTriedBefore(i) {
			return i, true
		}
	}
	return 0, false
}

// hasTriedBefore reports whether any shard of an earlier stage was ever granted. Otherwise there is nothing to clean up.
func (j *Job) hasTriedBefore(stage int) bool {
	for i := range stage {
		st := &j.Stages[i]
		for k := range st.Len() {
			if st.At(k).Tries > 0 {
				return true
			}
		}
	}
	return false
}
