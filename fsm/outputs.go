package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"lanjobs/task"
)

// This file holds the values that running tasks publish: the outputs of shards, and the key-value store of a job.

// Outputs looks up the outputs of the shards of one stage. A shard that was skipped because its shard key had already succeeded has the outputs of
// the shard that did the work, which may be in an earlier job.
type Outputs struct {
	jobs  *Jobs
	job   *Job
	stage int
	done  map[task.JobID]map[string]*Shard // cache of succeededByKey for each earlier job
}

// OutputsOf returns a lookup for the outputs of the shards of one of j's stages.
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

// succeededByKey maps the shard keys of a job to the shards that have succeeded by really running, not by being skipped. j may be nil.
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

// PutOutput publishes a named value of a running attempt, and replaces an earlier value with that name. It requires a valid lease.
type PutOutput struct {
	Ref       task.ShardRef
	Fence     task.Fence
	Output    task.KV
	RequestID task.RequestID // prevents a delayed duplicate request from restoring an older value
}

func (c *PutOutput) apply(s *State) Result {
	if problem := cmp.Or(checkOutput(c.Output), checkRequest(c.RequestID)); problem != nil {
		return Result{Err: problem}
	}
	e, problem := s.editWithFence(c.Ref, c.Fence, "output")
	if problem != nil {
		return Result{Err: problem}
	}
	if _, done := e.sh.findWrite(c.RequestID); done || c.RequestID == "" && slices.Contains(e.sh.Outputs(), c.Output) {
		return Result{Existed: true}
	}
	outputs := putKVs(e.sh.Outputs(), []task.KV{c.Output})
	if problem := cmp.Or(checkOutputs(joinOutputs(e.sh.extra().finishedItems().Outputs, outputs)), s.checkSpace(kvWeight([]task.KV{c.Output}))); problem != nil {
		return Result{Err: problem}
	}
	e.updateExtra(func(x *Extra) { x.Outputs = outputs })
	e.recordWrite(c.RequestID, 0)
	e.emit(task.EventOutput, task.Event{Reason: c.Output.Name, Bytes: len(c.Output.Value)})
	return Result{}
}

// checkOutput returns an error if an output has no name, or its name or value is too long.
func checkOutput(kv task.KV) *task.Problem {
	if kv.Name == "" || len(kv.Name) > maxKeyLength || len(kv.Value) > task.MaxOutputBytes {
		return task.NewProblem(task.ErrTooLarge, "an output needs a name of 1 to "+itoa(maxKeyLength)+" bytes and a value of at most "+itoa(task.MaxOutputBytes), "")
	}
	return nil
}

// checkOutputs returns an error if the outputs of one task are too many or too large together.
func checkOutputs(kvs []task.KV) *task.Problem {
	if !kvsWithinLimits(kvs, task.MaxOutputs, task.MaxShardOutputBytes) {
		return task.NewProblem(task.ErrTooLarge, "a task may have at most "+itoa(task.MaxOutputs)+" outputs with "+itoa(task.MaxShardOutputBytes)+" bytes together", "")
	}
	return nil
}

// putKVs returns a copy of a key-value list with more pairs set. Existing keys keep their position, and new keys are appended.
func putKVs(kvs, more []task.KV) []task.KV {
	at := make(map[string]int, len(kvs)+len(more))
	out := make([]task.KV, len(kvs), len(kvs)+len(more))
	for i, kv := range kvs {
		out[i], at[kv.Name] = kv, i
	}
	for _, kv := range more {
		if i, there := at[kv.Name]; there {
			out[i] = kv
			continue
		}
		at[kv.Name] = len(out)
		out = append(out, kv)
	}
	return out
}

// PutState writes to a job's key-value store. It requires a valid lease. If IfVersion is set, the key must have that version.
type PutState struct {
	Ref       task.ShardRef
	Fence     task.Fence
	RequestID task.RequestID
	Key       string
	Value     []byte
	IfVersion *uint64
}

func (c *PutState) apply(s *State) Result {
	if c.Key == "" || len(c.Key) > maxKeyLength || len(c.Value) > task.MaxStateValueBytes {
		return refuse(task.ErrTooLarge, "", "a key must have 1 to %d bytes, and its value at most %d bytes", maxKeyLength, task.MaxStateValueBytes)
	}
	if problem := checkRequest(c.RequestID); problem != nil {
		return Result{Err: problem}
	}
	e, problem := s.editWithFence(c.Ref, c.Fence, "write of key "+c.Key)
	if problem != nil {
		return Result{Err: problem}
	}
	if version, done := e.sh.findWrite(c.RequestID); done {
		return Result{Version: version, Existed: true}
	}
	j := e.j
	i, found := j.stateIndex(c.Key)
	var old StateKey
	if found {
		old = j.KV[i]
	}
	if c.IfVersion != nil && *c.IfVersion != old.Version {
		return Result{Version: old.Version, Err: problemf(task.ErrConflict, "", "key %q has version %d, not %d", c.Key, old.Version, *c.IfVersion)}
	}
	entry := StateKey{Key: c.Key, Version: j.kvVersion + 1, Value: bytes.Clone(c.Value)}
	heavier := entry.weight() - old.weight()
	if j.kvWeight+heavier > task.MaxJobStateBytes || !found && len(j.KV) >= maxStateKeys {
		return refuse(task.ErrTooLarge, "", "a job may store at most %d keys with %d bytes together", maxStateKeys, task.MaxJobStateBytes)
	}
	if problem := s.checkSpace(heavier); problem != nil {
		return Result{Err: problem}
	}
	if found { // no snapshot shares the list, because Job.fork copies it
		j.KV[i] = entry
	} else {
		j.KV = slices.Insert(j.KV, i, entry)
	}
	j.kvVersion = entry.Version
	j.kvWeight += heavier
	e.addWeight(heavier)
	e.recordWrite(c.RequestID, entry.Version)
	e.emit(task.EventState, task.Event{Reason: c.Key, Seq: entry.Version, Bytes: len(c.Value)})
	return Result{Version: entry.Version}
}

// findWrite looks up a request id among the task's recent writes of outputs and job state, to detect a duplicate. If ok is true, version is
// the version number that the original write got.
func (sh *Shard) findWrite(r task.RequestID) (version uint64, ok bool) {
	for _, w := range sh.extra().Writes {
		if r != "" && w.Request == r {
			return w.Version, true
		}
	}
	return 0, false
}

// recordWrite remembers the request id and resulting version of a task's write, so that findWrite detects a duplicate.
func (e shardEdit) recordWrite(r task.RequestID, version uint64) {
	if r != "" {
		e.updateExtra(func(x *Extra) { x.Writes = appendBounded(x.Writes, write{r, version}, requestMemory) })
	}
}
