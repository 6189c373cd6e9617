package task

// Removal is the feature of deleting a job before its time.
var Removal = Feature{Key: "deleting a job", Level: 6}

// NotFinished returns the error for an attempt to delete a job that has not ended.
func NotFinished(id JobID, name string, state JobState) *Problem {
	return NewProblem(ErrConflict, name+" "+string(id)+" is still "+string(state)+", and only a finished job can be deleted. Nothing was deleted.",
		"Stop it first: lanjobs cancel --wait "+string(id))
}
