package guess

import (
	"fmt"
	"slices"

	"lanjobs/task"
)

// This file is for broadcasts that follow each other, such as one that archives a folder and one that empties it.

// BroadcastNotes returns the notes about the order of a job's broadcasts. They need no files, so they also suit a stored job.
func BroadcastNotes(spec *task.Spec) (notes []string) {
	for i := range spec.Stages {
		st := &spec.Stages[i]
		for _, f := range afterToleratedFailure(spec, st) {
			notes = append(notes, aboutStage(st.Name, f.What))
		}
	}
	return notes
}

// afterToleratedFailure is for a broadcast that also runs on a machine where a broadcast before it has failed. A cleanup is meant to do that.
func afterToleratedFailure(spec *task.Spec, st *task.StageSpec) []Finding {
	isCleanup := st.When != task.WhenSuccess
	if !st.Broadcast || isCleanup {
		return nil
	}
	var tolerant []string
	for _, earlier := range slices.Backward(ancestorsOf(spec, st)) {
		if earlier.Broadcast && toleratesFailure(earlier.Success) {
			tolerant = append(tolerant, earlier.Name)
		}
	}
	if len(tolerant) == 0 {
		return nil
	}
	what := fmt.Sprintf("it also runs on a machine where success.at_least has tolerated a failure of %s. "+
		"If it must not run there, put the steps into one script.", shortList(tolerant))
	return []Finding{{What: what}}
}

// toleratesFailure reports whether a stage can succeed with a failed shard. A count always may, because machines can join.
func toleratesFailure(s task.Success) bool {
	isPartOfAll := s.Percent > 0 && s.Percent < 100
	return s.Count > 0 || isPartOfAll
}
