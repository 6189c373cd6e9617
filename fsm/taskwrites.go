package fsm

import (
	"bytes"
	"slices"
	"strconv"

	"lanjobs/task"
)

// Checkpoint saves a checkpoint under the lease.
type Checkpoint struct {
	Ref   task.ShardRef
	Token task.Token
	Seq   uint64
	Data  []byte
}

// apply saves a checkpoint under the lease. A repeat of the newest number is accepted, an older number is not: two saves of one attempt may
// overtake each other on the network, and the value never goes back.
func (c *Checkpoint) apply(s *State) Result {
	if len(c.Data) > task.MaxCheckpointBytes {
		return refuse(task.ErrTooLarge, "Save the file elsewhere and checkpoint its name.", "a checkpoint holds at most %d bytes, this one has %d", task.MaxCheckpointBytes, len(c.Data))
	}
	if c.Seq == 0 {
		return refuse(task.ErrInvalid, "", "checkpoints are numbered from 1")
	}
	e, problem := s.holder(c.Ref, c.Token, "checkpoint")
	if problem != nil {
		return Result{Err: problem}
	}
	old := e.sh.extra().Checkpoint
	if c.Seq < old.Seq || c.Seq == old.Seq && !bytes.Equal(c.Data, old.Data) {
		r := refuse(task.ErrConflict, "", "checkpoint %d was saved already", old.Seq)
		r.Version = old.Seq
		return r
	}
	if c.Seq == old.Seq {
		return Result{Version: c.Seq}
	}
	if problem := s.full(int64(len(c.Data) - len(old.Data))); problem != nil {
		return Result{Err: problem}
	}
	e.change(func(x *Extra) {
		x.Checkpoint = task.Checkpoint{Seq: c.Seq, Data: bytes.Clone(c.Data)}
		x.CheckpointAt, x.CheckpointBy, x.Ends = s.Clock, c.Token, 0
	})
	e.emit(task.EventCheckpoint, task.Event{Seq: c.Seq, Bytes: len(c.Data)})
	return Result{Version: c.Seq}
}

// PutOutput registers an output under the lease.
type PutOutput struct {
	Ref       task.ShardRef
	Token     task.Token
	Output    task.KV
	RequestID task.RequestID // so that a late repeat does not bring an older value back
}

// apply registers an output under the lease; the same name again replaces the value.
func (c *PutOutput) apply(s *State) Result {
	if problem := checkOutput(c.Output); problem != nil {
		return Result{Err: problem}
	}
	if problem := checkRequest(c.RequestID); problem != nil {
		return Result{Err: problem}
	}
	e, problem := s.holder(c.Ref, c.Token, "output")
	if problem != nil {
		return Result{Err: problem}
	}
	if _, done := e.sh.wrote(c.RequestID); done || c.RequestID == "" && slices.Contains(e.sh.Outputs(), c.Output) {
		return Result{Existed: true}
	}
	outputs := putKVs(e.sh.Outputs(), []task.KV{c.Output})
	if problem := checkOutputs(outputs); problem != nil {
		return Result{Err: problem}
	}
	if problem := s.full(kvWeight([]task.KV{c.Output})); problem != nil {
		return Result{Err: problem}
	}
	e.change(func(x *Extra) { x.Outputs = outputs })
	e.remember(c.RequestID, 0)
	e.emit(task.EventOutput, task.Event{Reason: c.Output.Name, Bytes: len(c.Output.Value)})
	return Result{}
}

func checkOutput(kv task.KV) *task.Problem {
	if kv.Name == "" || len(kv.Name) > maxKeyLength || len(kv.Value) > task.MaxOutputBytes {
		return task.NewProblem(task.ErrTooLarge, "an output has a name of 1 to "+itoa(maxKeyLength)+" bytes and a value of at most "+itoa(task.MaxOutputBytes), "")
	}
	return nil
}

func checkOutputs(kvs []task.KV) *task.Problem {
	if !fits(kvs, task.MaxOutputs, task.MaxShardOutputBytes) {
		return task.NewProblem(task.ErrTooLarge, "a shard has at most "+itoa(task.MaxOutputs)+" outputs with "+itoa(task.MaxShardOutputBytes)+" bytes together", "")
	}
	return nil
}

// putKVs sets names in a list, each in its old place or at the end. The input is not changed.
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

// PutState writes a shared key of a job under the lease, if its version matches.
type PutState struct {
	Ref       task.ShardRef
	Token     task.Token
	RequestID task.RequestID
	Key       string
	Value     []byte
	IfVersion *uint64
}

// apply writes a shared key of a job under the lease, if its version is the expected one.
func (c *PutState) apply(s *State) Result {
	if c.Key == "" || len(c.Key) > maxKeyLength || len(c.Value) > task.MaxStateValueBytes {
		return refuse(task.ErrTooLarge, "", "a key has 1 to %d bytes, its value at most %d", maxKeyLength, task.MaxStateValueBytes)
	}
	if problem := checkRequest(c.RequestID); problem != nil {
		return Result{Err: problem}
	}
	e, problem := s.holder(c.Ref, c.Token, "write of key "+c.Key)
	if problem != nil {
		return Result{Err: problem}
	}
	if version, done := e.sh.wrote(c.RequestID); done {
		return Result{Version: version, Existed: true}
	}
	j := e.j
	i, found := j.stateAt(c.Key)
	var old StateKey
	if found {
		old = j.KV[i]
	}
	if c.IfVersion != nil && *c.IfVersion != old.Version {
		r := refuse(task.ErrConflict, "", "key %q has version %d, not %d", c.Key, old.Version, *c.IfVersion)
		r.Version = old.Version
		return r
	}
	entry := StateKey{Key: c.Key, Version: j.kvVersion + 1, Value: bytes.Clone(c.Value)}
	var kv []StateKey = slices.Clone(j.KV)
	if found {
		kv[i] = entry
	} else {
		kv = slices.Insert(kv, i, entry)
	}
	size := int64(0)
	for k := range kv {
		size += kv[k].weight()
	}
	if size > task.MaxJobStateBytes || len(kv) > maxStateKeys {
		return refuse(task.ErrTooLarge, "", "a job has at most %d keys with %d bytes together", maxStateKeys, task.MaxJobStateBytes)
	}
	heavier := entry.weight() - old.weight()
	if problem := s.full(heavier); problem != nil {
		return Result{Err: problem}
	}
	j.KV, j.kvVersion = kv, entry.Version
	e.weigh(heavier)
	e.remember(c.RequestID, entry.Version)
	e.emit(task.EventState, task.Event{Reason: c.Key, Seq: entry.Version, Bytes: len(c.Value)})
	return Result{Version: entry.Version}
}

// wrote reports whether a request of the current attempt was accepted before, and with which version.
func (sh *Shard) wrote(r task.RequestID) (version uint64, ok bool) {
	for _, w := range sh.extra().Writes {
		if r != "" && w.Request == r {
			return w.Version, true
		}
	}
	return 0, false
}

func (e shardEdit) remember(r task.RequestID, version uint64) {
	if r != "" {
		e.change(func(x *Extra) { x.Writes = remember(x.Writes, write{r, version}) })
	}
}

// Cursor is the command that records a task's progress through its range of numbers. The Cursor field is the first number that the task has not
// started. Result.Range returns the shard's current range, which is shorter if the shard was split.
type Cursor struct {
	Ref       task.ShardRef
	Token     task.Token
	Cursor    int64
	RequestID task.RequestID
}

// apply records a range task's position. If a split was requested, the second half of the remaining range becomes a new shard, and the
// result tells the task its new end.
//
// Split only when the cursor advances. A repeated or delayed cursor may be stale, and the task may already have begun the part that would
// be split off.
func (c *Cursor) apply(s *State) Result {
	if problem := checkRequest(c.RequestID); problem != nil {
		return Result{Err: problem}
	}
	e, problem := s.holder(c.Ref, c.Token, "cursor")
	if problem != nil {
		return Result{Err: problem}
	}
	r, ranged := e.j.RangeOf(e.i, e.k)
	if !ranged {
		return refuse(task.ErrInvalid, "", "stage %s has no range", e.spec.Name)
	}
	if c.Cursor < r.Start || c.Cursor > r.End {
		return refuse(task.ErrInvalid, "", "the cursor %d lies outside the shard's range, %d up to %d", c.Cursor, r.Start, r.End)
	}
	x := e.sh.extra()
	if x.HasCursor && c.Cursor <= x.Cursor {
		return Result{Range: r, Existed: true}
	}
	wanted := x.SplitWanted
	e.change(func(x *Extra) { x.Cursor, x.HasCursor, x.SplitWanted = c.Cursor, true, false })
	e.emit(task.EventShardCursor, task.Event{Reason: strconv.FormatInt(c.Cursor, 10)})
	if wanted {
		r = e.split(e.k, r)
	}
	return Result{Range: r}
}

// split moves the second half of a shard's remaining range into a new shard, if limits allow. It returns the range that the shard keeps.
func (e stageEdit) split(k int, r task.ShardRange) task.ShardRange {
	if _, ok := e.j.Splittable(e.i, k); !ok || e.j.shardCount() >= task.MaxShards || e.s.Jobs.shards >= maxTotalShards || e.s.full(2*rangeWeight) != nil {
		return r
	}
	cursor, part := e.st.At(k).Extra.Cursor, e.st.Len()
	middle := cursor + (r.End-cursor+1)/2
	e.st.shards.Grow()
	e.st.ready.Grow(e.st.Len())
	e.st.Counts[task.ShardPending]++
	e.s.Jobs.shards++
	old, fresh := e.shard(k), e.shard(part)
	left := task.ShardRange{Start: r.Start, End: middle}
	old.change(func(x *Extra) { x.Range = &left })
	fresh.change(func(x *Extra) { x.Range = &task.ShardRange{Start: middle, End: r.End} })
	fresh.enqueue()
	e.refreshReady()
	old.emit(task.EventShardSplit, task.Event{To: itoa(part),
		Reason: strconv.FormatInt(middle, 10) + " up to " + strconv.FormatInt(r.End, 10) + " are shard " + itoa(part) + " now"})
	return left
}

// rangeWeight is the number of bytes counted for a split shard's range.
const rangeWeight = 16

// SplitShard asks for a running range shard to be split when its task next moves its cursor.
type SplitShard struct {
	Ref   task.ShardRef
	Token task.Token
}

// apply notes that a shard is to be split. The task must have reported a cursor: that shows that it will notice a shorter range.
func (c *SplitShard) apply(s *State) Result {
	l := s.Leases.Get(c.Token)
	if l == nil || l.Ref != c.Ref {
		return refuse(task.ErrConflict, "", "the lease of the shard to split is over")
	}
	j := s.Jobs.BySeq(l.Seq)
	if j.Shard(c.Ref.Stage, c.Ref.Shard).extra().SplitWanted {
		return Result{Existed: true}
	}
	if _, ok := j.Splittable(c.Ref.Stage, c.Ref.Shard); !ok {
		return refuse(task.ErrConflict, "", "shard %d of job %s cannot be split: its task has not said how far it is, or too little is left", c.Ref.Shard, j.ID)
	}
	s.editLeased(l).change(func(x *Extra) { x.SplitWanted = true })
	return Result{}
}
