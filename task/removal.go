package task

import "lanjobs/task/text/paste"

// NotFinished returns the error for an attempt to delete a job that has not ended.
func NotFinished(id JobID, name string, state JobState) *Problem {
	return NewProblem(ErrConflict, name+" "+string(id)+" is still "+string(state)+", and only a finished job can be deleted. Nothing was deleted.",
		"Stop it first: "+paste.Command("lanjobs cancel --wait %s", id))
}

// KeepReason says why a clean-up keeps an old job.
type KeepReason string

// The values of KeepReason.
const (
	KeepUnfinished KeepReason = "unfinished" // the job has not ended, or the scheduled run that has submitted it
	KeepUnfetched  KeepReason = "unfetched"  // nobody has fetched its results
	KeepKey        KeepReason = "key"        // its idempotency key or its shard keys still count
	KeepAlert      KeepReason = "alert"      // an alert reports its failure
	KeepLatestRun  KeepReason = "latest_run" // it is the latest run of a schedule
	KeepClock      KeepReason = "clock"      // it is old by the wall clock, but not by the cluster uptime
)
