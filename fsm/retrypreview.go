package fsm

import (
	"cmp"
	"slices"

	"lanjobs/task"
)

// Repeat is what a retry does to one stage, beyond running the shards that it selects.
type Repeat struct {
	Stage       int
	Finished    int  // how many shards have succeeded, and lose their results to run again
	Checkpoints int  // how many other shards lose their checkpoint
	CleanedUp   bool // the stage is a cleanup that has run, and runs again after the retried work
	// Prepared is true for such a cleanup if it names what it undoes, so that the retry starts there.
	Prepared bool
	Kept     int      // how many shards have succeeded, and run again only if their items change
	Obstacle Obstacle // why KeepFinished would not spare the stage
}

// Preview returns what the command would repeat, in the order of the stages. It changes nothing.
func (c *RetryJob) Preview(s *State, j *Job) ([]Repeat, *task.Problem) {
	problem := c.check(s, j)
	if problem != nil {
		return nil, problem
	}
	spec, problem := c.updatedSpec(s, j, string(c.Spec))
	if problem != nil {
		return nil, problem
	}
	chosen, _ := c.choose(j, s.Clock)
	plan, problem := c.plan(j, spec, chosen)
	_, overlaps := s.turnOfRetry(j)
	problem = cmp.Or(problem, overlaps)
	if problem != nil {
		return nil, problem
	}
	var repeats []Repeat
	for i := range j.Stages {
		if !getsNewList(&j.Stages[i], plan[i]) {
			continue
		}
		r := Repeat{Stage: i, CleanedUp: j.hasCleanedUp(i), Obstacle: c.obstacle(j, spec, plan, i)}
		r.Prepared = r.CleanedUp && len(spec.Stages[i].Undoes) > 0
		c.countLosses(&r, j, chosen[i])
		if r.Finished+r.Checkpoints+r.Kept > 0 || r.CleanedUp {
			repeats = append(repeats, r)
		}
	}
	return repeats, nil
}

// EachResuming calls f for each shard that the command would continue from its saved state. It changes nothing.
func (c *RetryJob) EachResuming(s *State, j *Job, f func(stage, shard int)) {
	chosen, _ := c.choose(j, s.Clock)
	plan, problem := c.plan(j, j.Spec, chosen)
	if problem != nil || c.FromStart {
		return
	}
	for i := range j.Stages {
		isKept := c.KeepFinished && c.obstacle(j, j.Spec, plan, i) == NoObstacle
		if getsNewList(&j.Stages[i], plan[i]) && !isKept {
			continue
		}
		for _, k := range chosen[i] {
			if k != noShard && j.Shard(i, k).HasSavedState() {
				f(i, k)
			}
		}
	}
}

// countLosses counts the shards of a stage into r, with those that an earlier retry has set aside.
func (c *RetryJob) countLosses(r *Repeat, j *Job, chosen []int) {
	st := &j.Stages[r.Stage]
	keeps := c.KeepFinished && r.Obstacle == NoObstacle
	count := func(sh *Shard, isChosen bool) {
		isStopped := sh.State == task.ShardFailed || sh.State == task.ShardCancelled
		isDropped := sh.State == task.ShardPending && dynamic(&j.Spec.Stages[r.Stage])
		losesProgress := !keeps || c.FromStart
		startsOver := losesProgress && (isStopped || isDropped)
		switch {
		case sh.State == task.ShardSucceeded && keeps && !isChosen:
			r.Kept++
		case sh.State == task.ShardSucceeded:
			r.Finished++
		case sh.Checkpoint() != nil && startsOver:
			r.Checkpoints++
		}
	}
	for k := range st.Len() {
		_, isChosen := slices.BinarySearch(chosen, k)
		count(st.At(k), isChosen)
	}
	for i := range st.Kept {
		count(&st.Kept[i].Shard, false)
	}
}
