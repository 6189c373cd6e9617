package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file decides which stages a retry with KeepFinished spares. kept.go has what happens to their shards.

// Obstacle is why a stage runs again completely, even with KeepFinished.
type Obstacle uint8

// The values of Obstacle.
const (
	NoObstacle    Obstacle = iota
	HasOwnShards           // the stage has no shards.from
	IsSelected             // the retry asks for all of the stage
	IsCleanup              // it must follow the retried work
	IsPreparation          // a cleanup undoes it
	TakesNewFiles          // each of its shards gets all results of a stage that runs again
)

// obstacle returns why a stage of a retry cannot keep its finished shards. spec is the one with which the job goes on.
func (c *RetryJob) obstacle(j *Job, spec *Spec, plan []retryExtent, stage int) Obstacle {
	st := &spec.Stages[stage]
	undoesIt := func(other task.StageSpec) bool { return slices.Contains(other.Undoes, st.Name) }
	runsAgain := func(name string) bool { return plan[spec.Stage(name)] != retryNothing }
	selectsStage := c.Stage == "" || c.Stage == st.Name
	switch {
	case st.ShardsFrom == "":
		return HasOwnShards
	case c.All && len(c.Shards) == 0 && selectsStage:
		return IsSelected
	case j.IsCleanup(stage):
		return IsCleanup
	case slices.ContainsFunc(spec.Stages, undoesIt):
		return IsPreparation
	case slices.ContainsFunc(slices.Concat(st.FileStages(), j.Spec.Stages[stage].FileStages()), runsAgain):
		return TakesNewFiles
	}
	return NoObstacle
}

// getsNewList reports whether a retry discards all shards of a stage, unless KeepFinished spares them.
func getsNewList(st *Stage, extent retryExtent) bool {
	return extent == retryStage || extent == retryShards && len(st.Kept) > 0
}

// keeping is what a retry needs to know of a stage whose finished shards it keeps.
type keeping struct {
	inputs []string // of the stage's items, taken before the retry discards results of the earlier stage
}

// planKeeping returns an entry for each stage, which is nil if the retry does not keep its shards.
func (c *RetryJob) planKeeping(s *State, j *Job, spec *Spec, plan []retryExtent) ([]*keeping, *task.Problem) {
	keepings := make([]*keeping, len(j.Stages))
	var checksums int64 // their bytes
	for i := range j.Stages {
		st := &j.Stages[i]
		if !c.KeepFinished || !getsNewList(st, plan[i]) || c.obstacle(j, spec, plan, i) != NoObstacle {
			continue
		}
		keepings[i] = &keeping{j.inputsOf(i, st.Items)}
		for k, input := range keepings[i].inputs {
			checksums += int64(len(input) - len(st.Items[k]))
		}
	}
	return keepings, s.checkSpace(checksums)
}

// keep sets the shards of a stage aside. Those that were chosen or have not succeeded will run again.
func (c *RetryJob) keep(e stageEdit, inputs []string, chosen []int) {
	if len(e.st.Kept) > 0 { // an earlier retry has set them aside
		if c.FromStart {
			e.dropKeptCheckpoints()
		}
		return
	}
	for k := range e.st.Len() {
		_, isChosen := slices.BinarySearch(chosen, k)
		if isChosen || e.st.At(k).State != task.ShardSucceeded {
			e.resetShard(k, c.FromStart)
		}
	}
	e.setAside(inputs)
}
