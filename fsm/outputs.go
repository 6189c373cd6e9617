package fsm

import "lanjobs/task"

// Outputs finds the outputs of the shards of one stage. A shard that was skipped for its key hands on those of the shard that did its work.
type Outputs struct {
	jobs  *Jobs
	job   *Job
	stage int
	done  map[task.JobID]map[string]*Shard // the shards that ran in earlier jobs, by their keys
}

// OutputsOf returns the outputs of a stage's shards.
func (js *Jobs) OutputsOf(j *Job, stage int) *Outputs {
	return &Outputs{js, j, stage, map[task.JobID]map[string]*Shard{}}
}

// Of returns the outputs of a shard. It fails if the shard was skipped and the job that did its work no longer has them.
func (o *Outputs) Of(shard int) ([]task.KV, *task.Problem) {
	sh := o.job.Shard(o.stage, shard)
	by := sh.Skipped()
	if by == "" {
		return sh.Outputs(), nil
	}
	if o.done[by] == nil {
		o.done[by] = succeededByKey(o.jobs.Get(by))
	}
	key := o.job.ShardKey(o.stage, shard)
	if earlier := o.done[by][key]; earlier != nil {
		return earlier.Outputs(), nil
	}
	return nil, problemf(task.ErrNotFound, "Change the stage's shard_key, so that its tasks run again. Keep retain at least as long as key_window.",
		"task %d of stage %s was skipped because job %s had done it (shard_key %q), and that job's outputs are no longer stored", shard, o.job.Spec.Stages[o.stage].Name, by, key)
}

// succeededByKey returns the shards of a job that have run and succeeded under a key. j may be nil.
func succeededByKey(j *Job) map[string]*Shard {
	out := map[string]*Shard{}
	for i := 0; j != nil && i < len(j.Stages); i++ {
		for k := 0; j.Spec.Stages[i].ShardKey != "" && k < j.Stages[i].Len(); k++ {
			if sh := j.Shard(i, k); sh.State == task.ShardSucceeded && sh.Skipped() == "" {
				out[j.ShardKey(i, k)] = sh
			}
		}
	}
	return out
}
