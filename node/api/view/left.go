package view

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

const (
	// enoughDone is how many shards of a stage must have succeeded before the others are estimated from them.
	enoughDone = 3
	// leftSample bounds how many shards of a stage an estimate looks at, since lists estimate many jobs.
	leftSample = 500
	// usualLooks bounds how many jobs are searched for earlier runs.
	usualLooks = 10_000
)

// estimator says how long jobs take.
type estimator struct {
	*fsm.State
	successes map[string]*fsm.Job // by name, see usual
}

// usual returns the newest successful job of a name, or nil.
func (e *estimator) usual(name string) *fsm.Job {
	if e.successes == nil {
		e.successes = map[string]*fsm.Job{}
		looks := 0
		e.Jobs.NewestFirst(func(j *fsm.Job) bool {
			if j.State == task.JobSucceeded && e.successes[j.Spec.Name] == nil {
				e.successes[j.Spec.Name] = j
			}
			looks++
			return looks < usualLooks
		})
	}
	return e.successes[name]
}

// estimate sets how long a job still takes, and how long it usually takes. The time of an unfinished stage is: waiting shards × median run
// time ÷ parallel shards. The median comes from this job or the last successful one.
func (e *estimator) estimate(out *task.JobView, j *fsm.Job) {
	if j.State.Final() {
		return
	}
	earlier := e.usual(j.Spec.Name)
	if earlier != nil && earlier.Started > 0 {
		seconds := float64(earlier.Ended-earlier.Started) / 1000
		out.UsualSeconds = &seconds
	}
	if j.State != task.JobRunning || j.Cancelling || j.Paused {
		return
	}
	var left float64
	for i := range j.Stages {
		st := &j.Stages[i]
		if st.State.Done() {
			continue
		}
		times, pending := runTimes(st, leftSample), int(st.Counts[task.ShardPending])
		if len(times) < enoughDone && earlier != nil && i < len(earlier.Stages) && earlier.Spec.Stages[i].Name == j.Spec.Stages[i].Name {
			times = runTimes(&earlier.Stages[i], leftSample)
			if st.Len() == 0 { // it gets its shards when it opens
				pending = earlier.Stages[i].Len()
			}
		} else if len(times) < enoughDone {
			return
		}
		if len(times) == 0 {
			return
		}
		slices.Sort(times)
		one := percentile(times, 50)
		atOnce := max(out.Shards.Running+out.Shards.Assigned, 1)
		if most := j.Spec.Stages[i].Parallelism; most > 0 {
			atOnce = min(atOnce, most)
		}
		atOnce = min(atOnce, max(pending+st.Active(), 1))
		left += Seconds(one*task.Millis(pending)+e.rest(st, one)) / float64(atOnce)
	}
	if left > 0 {
		out.LeftSeconds = &left
	}
}

// rest returns the total remaining time of a stage's running shards. The parameter one is the expected run time of a shard.
func (e *estimator) rest(st *fsm.Stage, one task.Millis) (sum task.Millis) {
	step, seen := max((st.Len()+leftSample-1)/leftSample, 1), 0
	for k := 0; k < st.Len() && seen < st.Active(); k += step {
		if sh := st.At(k); sh.State == task.ShardRunning || sh.State == task.ShardAssigned {
			sum += max(one-e.Clock.Sub(sh.Granted), 0)
			seen++
		}
	}
	if seen == 0 {
		return one * task.Millis(st.Active()) / 2
	}
	return sum * task.Millis(st.Active()) / task.Millis(seen)
}
