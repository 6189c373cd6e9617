package view

import (
	"lanjobs/fsm"
	"lanjobs/node/leader/why"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// gravity says how much the failure of a shard matters to its job.
type gravity int

const (
	noFailure  gravity = iota
	overcome           // the shard has succeeded since
	unresolved         // it waits, runs again, or was cancelled
	permanent
	fatal // its stage has failed too
)

// errorOf returns the failed attempt that explains most about a job, or nil. A launcher only passes on the failure of its child.
func (v *View) errorOf(j *fsm.Job) *apitype.ErrorView {
	own := v.ownErrorOf(j)
	for _, child := range v.Jobs.Children(j) {
		isOfLatestAttempt := child.Spec.Parent.Fence == j.Shard(0, 0).Fence
		if !isOfLatestAttempt {
			continue
		}
		found := v.ownErrorOf(child)
		if found != nil && (own == nil || child.State == task.JobFailed) {
			return found
		}
	}
	return own
}

// ownErrorOf returns the latest failed attempt of the first shard whose failure is the gravest, or nil.
func (v *View) ownErrorOf(j *fsm.Job) *apitype.ErrorView {
	var worst gravity
	var stage, shard int
	for i := range j.Stages {
		k, found := gravestShard(&j.Stages[i])
		if found > worst {
			worst = found
			stage = i
			shard = k
		}
	}
	if worst == noFailure {
		return nil
	}
	sh := j.Shard(stage, shard)
	attempt := endedAttempt(v.State, j, stage, shard, why.FailedAttempts(sh)[0])
	attempt.Tail = v.ShownTail(j, attempt.Tail)
	return &apitype.ErrorView{Job: j.ID, Item: j.Item(stage, shard), ShardState: sh.State.String(), Attempt: attempt, Nodes: why.WithMachinesOf(v.State, sh, nil)}
}

// gravestShard returns the first shard of a stage whose failure matters most. Commands poll it, so it scans no stage without failures.
func gravestShard(st *fsm.Stage) (shard int, worst gravity) {
	var possible gravity
	switch {
	case st.Counts[task.ShardFailed] > 0:
		possible = permanent
	case len(st.Failures) > 0:
		possible = unresolved
	}
	for k := 0; k < st.Len() && worst < possible; k++ {
		found := gravityOf(st.At(k))
		if found > worst {
			shard, worst = k, found
		}
	}
	if worst == permanent && st.State == task.StageFailed {
		return shard, fatal
	}
	return shard, worst
}

func gravityOf(sh *fsm.Shard) gravity {
	switch {
	case len(why.FailedAttempts(sh)) == 0:
		return noFailure
	case sh.State == task.ShardFailed:
		return permanent
	case sh.State == task.ShardSucceeded:
		return overcome
	}
	return unresolved
}
