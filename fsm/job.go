package fsm

import (
	"slices"
	"strings"

	"lanjobs/fsm/cow"
	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// Job is one job. Outside this package it is for reading only.
//
// It has many fields because it is one record of the snapshot, and copy-on-write copies it as a whole.
type Job struct {
	epoch                     uint64 // the job table's epoch when this copy was made
	Seq                       int
	ID                        task.JobID
	Spec                      *Spec
	queue                     *Queue // derived; nil if it was removed, which is possible once the job has ended
	Request                   task.RequestID
	acts                      []task.RequestID // ids of recent cancels and retries, to recognise repeats
	State                     task.JobState
	By                        string
	Submitted, Started, Ended int64 // leader's wall clock, Unix milliseconds; 0 = not yet
	SubmittedLed, EndedLed    task.Millis
	Index                     uint64 // log index of its submit; none of its events is older
	Cancelling                bool
	CancelGrace               task.Millis
	CancelReason              string
	Closing                   bool        // Cancelling, but the closing stages still run, see closes
	Expired                   bool        // Cancelling since start_within or deadline has passed: it ends as expired
	Paused                    bool        // no new shards are granted
	Fetched                   bool        // it has ended, and somebody has fetched its results
	Priority                  int         // 0 … 100, higher first; starts as Spec.Priority
	Schedule                  string      // name of the schedule that started it, "" = none
	ScheduledFor              int64       // planned time of that run, Unix milliseconds
	Nominal                   string      // name of that planned time
	StartedLed                task.Millis // its run time and deadline, or closingTime, count from here
	Stages                    []Stage
	KV                        []StateKey // sorted by key
	kvVersion                 uint64
	weight                    int64 // derived: bytes of its shards' extras, its items and its shared keys
}

// StateKey is one shared key of a job.
type StateKey struct {
	Key     string
	Version uint64
	Value   []byte
}

// Stage is one stage of a job.
type Stage struct {
	State  task.StageState
	Broken bool // failed, cancelled, or skipped because it needs a broken stage
	Counts [task.ShardStates]int32
	Waits  int32 // of the pending ones, those that wait for their next attempt
	// Stopping means that the stage can no longer succeed and its running attempts must stop (fail_fast). Reason explains that to people,
	// or why the stage failed when it opened.
	Stopping bool
	Reason   string
	Items    []string      // of a stage that got its shards from an output when it opened
	Pins     []task.NodeID // of a broadcast stage: the node of each shard
	Opened   task.Instant  // when its shards could run for the first time
	shards   cow.Array[Shard]
	ready    *ready.Set // derived: shards that may be granted now
}

// Shard is the record of one shard, kept small: there may be a million.
type Shard struct {
	State   task.ShardState
	Defers  uint8
	Fails   uint16     // attempts used up
	Losses  uint16     // leases lost
	Tries   int32      // all assignments so far = number of the current or last attempt
	Node    int32      // place in Nodes of the current or last attempt
	Token   task.Token // of the current or last attempt
	Granted task.Instant
	Ended   task.Instant
	Due     task.Instant // leased: the lease's deadline; pending: not before
	Renewed task.Instant // last renewal, 0 = none
	Extra   *Extra       // nil for most; replaced whole, never changed in place
}

// Extra holds the fields that most shards do not need, to keep Shard small.
type Extra struct {
	Checkpoint   task.Checkpoint
	CheckpointAt task.Instant
	CheckpointBy task.Token
	Outputs      []task.KV
	History      []task.AttemptRecord // ended attempts except a successful one, oldest first
	Range        *task.ShardRange     // its range after a split; nil = as in the spec
	Cursor       int64                // with HasCursor: the current attempt has begun nothing from here on
	HasCursor    bool
	SplitWanted  bool          // split the range when the cursor next moves
	SkippedBy    task.JobID    // the job in which its key had already succeeded; "" = not skipped
	Ends         int           // how often its node went down since its last checkpoint, see endedNode
	Writes       []write       // the last accepted outputs and shared keys of the current attempt
	Saved        []task.File   // results that attempts saved while they ran, sorted by name
	Results      []task.File   // left by the current attempt at its end; after its success, Saved is part of them
	Keepers      []task.NodeID // the machines that had the newest of these files
}

// write records an accepted write of an output or shared key. A repeated request gets the recorded version, even if the value has changed
// since.
type write struct {
	Request task.RequestID
	Version uint64
}

// Shard returns a shard's record, nil if there is none.
func (j *Job) Shard(stage, shard int) *Shard {
	if stage < 0 || stage >= len(j.Stages) || shard < 0 || shard >= j.Stages[stage].Len() {
		return nil
	}
	return j.Stages[stage].At(shard)
}

// Queue is the name of the job's queue.
func (j *Job) Queue() string { return j.Spec.queueName() }

// Grantable is how many shards of a stage may be granted now: ready ones, within the stage's parallelism.
func (j *Job) Grantable(stage int) int {
	st := &j.Stages[stage]
	if st.State != task.StageOpen || st.ready == nil || j.Paused {
		return 0
	}
	n := st.ready.Len()
	if p := j.Spec.Stages[stage].Parallelism; p > 0 {
		n = min(n, p-st.Active())
	}
	return max(n, 0)
}

// ready reports whether the job has a shard that may be granted now, ignoring its queue's limit.
func (j *Job) ready() bool {
	if j.State.Final() || j.Cancelling && !j.Closing {
		return false
	}
	for i := range j.Stages {
		if j.Grantable(i) > 0 {
			return true
		}
	}
	return false
}

// NextReady returns the first ready shard of a stage from a number on, -1 if there is none.
func (j *Job) NextReady(stage, from int) int {
	if set := j.Stages[stage].ready; set != nil {
		return set.Next(from)
	}
	return -1
}

// EachReady calls f for the shards of a stage that may be granted now, in the order in which they are granted (the heavier first, else the
// lower number), until f returns false.
func (j *Job) EachReady(stage int, f func(shard int) bool) {
	if set := j.Stages[stage].ready; set != nil {
		set.Each(f)
	}
}

// Item returns the input that a shard processes, such as a file name, or "" if the stage has no list of items.
func (j *Job) Item(stage, shard int) string {
	items := j.Spec.Stages[stage].Items
	if dynamic(&j.Spec.Stages[stage]) {
		items = j.Stages[stage].Items
	}
	if shard < 0 || shard >= len(items) {
		return ""
	}
	return items[shard]
}

// RangeOf is the part of its stage's range that a shard works on now. ok is false if the stage has no range.
func (j *Job) RangeOf(stage, shard int) (r task.ShardRange, ok bool) {
	spec, sh := j.Spec.Stages[stage].Range, j.Shard(stage, shard)
	switch {
	case spec == nil || sh == nil:
		return task.ShardRange{}, false
	case sh.Extra != nil && sh.Extra.Range != nil:
		return *sh.Extra.Range, true
	}
	return spec.Shard(shard), true
}

// PinnedTo is the only node that may run a shard, "" = any.
func (j *Job) PinnedTo(stage, shard int) task.NodeID {
	if pins := j.Stages[stage].Pins; shard >= 0 && shard < len(pins) {
		return pins[shard]
	}
	return ""
}

// Splittable reports whether a running shard of a range may be split, and how much of it its task has not begun. Shards with keys are not
// split, since a key stands for the whole shard.
func (j *Job) Splittable(stage, shard int) (left int64, ok bool) {
	sh := j.Shard(stage, shard)
	r, ranged := j.RangeOf(stage, shard)
	if !ranged || !sh.State.Leased() || sh.Extra == nil || !sh.Extra.HasCursor || sh.Extra.SplitWanted ||
		j.Spec.Stages[stage].ShardKey != "" || j.Stops(stage) || j.Stages[stage].Stopping {
		return 0, false
	}
	left = r.End - sh.Extra.Cursor
	return left, left >= 2
}

// ShardKey is a shard's key with its variables put in, "" if the stage has none.
func (j *Job) ShardKey(stage, shard int) string {
	st := &j.Spec.Stages[stage]
	if st.ShardKey == "" {
		return ""
	}
	return task.ExpandShardKey(st.ShardKey, func(name string) string {
		switch name {
		case "LANJOBS_JOB_NAME":
			return j.Spec.Name
		case "LANJOBS_STAGE":
			return st.Name
		case "LANJOBS_SHARD":
			return itoa(shard)
		case "LANJOBS_ITEM":
			return j.Item(stage, shard)
		case "LANJOBS_SCHEDULED_FOR":
			return rfc3339(j.ScheduledFor)
		}
		return ""
	})
}

// StateValue returns a shared key; version 0 = absent.
func (j *Job) StateValue(key string) ([]byte, uint64) {
	i, found := j.stateAt(key)
	if !found {
		return nil, 0
	}
	return j.KV[i].Value, j.KV[i].Version
}

func (j *Job) stateAt(key string) (int, bool) {
	return slices.BinarySearchFunc(j.KV, key, func(k StateKey, key string) int { return strings.Compare(k.Key, key) })
}

// Stops reports whether a stage is stopped together with its job.
func (j *Job) Stops(stage int) bool { return j.Cancelling && !(j.Closing && j.closes(stage)) }

// Stopping reports whether the running attempts of a stage are to be stopped although its job is not being cancelled, and why (fail_fast).
func (j *Job) Stopping(stage int) (reason string, ok bool) {
	return j.Stages[stage].Reason, j.Stages[stage].Stopping
}

// closes reports whether a stage is a closing stage: one with `when: always` or `when: failure` that follows others. It also runs when its
// job was cancelled or is out of time, to clean up or to tell somebody.
func (j *Job) closes(stage int) bool {
	return j.Spec.Stages[stage].When != task.WhenSuccess && len(j.Spec.needs[stage]) > 0
}

// unfinished reports whether the job has closing stages, or other ones, that have not ended.
func (j *Job) unfinished(closing bool) bool {
	for i := range j.Stages {
		if !j.Stages[i].State.Done() && j.closes(i) == closing {
			return true
		}
	}
	return false
}

// holds reports whether a stage's `when` condition is met by the stages that it needs, and whether one of those is broken.
func (j *Job) holds(i int) (open, broken bool) {
	for _, need := range j.Spec.needs[i] {
		broken = broken || j.Stages[need].Broken
	}
	when := j.Spec.Stages[i].When
	return when == task.WhenAlways || broken == (when == task.WhenFailure), broken
}

// closingTime is how long closing stages may take together, waiting for a machine included.
const closingTime = task.Hour

// expiry returns when a job's start_within or deadline passes, or the time of its closing stages, on the State.Led clock.
func (j *Job) expiry() (at task.Millis, ok bool) {
	switch {
	case j.Closing:
		return j.StartedLed + closingTime, true
	case j.Cancelling:
	case j.State == task.JobPending && j.Spec.StartWithin > 0:
		return j.SubmittedLed + j.Spec.StartWithin, true
	case j.State == task.JobRunning && j.Spec.Deadline > 0:
		return j.StartedLed + j.Spec.Deadline, true
	}
	return 0, false
}

// young reports whether the job's submit request may still be repeated. Such a job must be kept, or the repeat would run it again.
func (j *Job) young(led task.Millis) bool { return led-j.SubmittedLed < requestWindow }

// collectable reports whether an ended job may be deleted. Its idempotency key must have expired. Also, its retention must be over, or it
// must be one of the oldest jobs above the limit.
func (j *Job) collectable(led task.Millis, surplus int) bool {
	return j.State.Final() && !j.young(led) && (led-j.EndedLed >= j.Spec.Retain || j.Seq <= surplus && !j.awaitsGet()) &&
		(j.Spec.IdempotencyKey == "" || j.Schedule != "" || led-j.SubmittedLed >= j.Spec.KeyWindow)
}

// untouched reports whether no attempt of a job has run or is running.
func (j *Job) untouched() bool {
	for i := range j.Stages {
		st := &j.Stages[i]
		if int(st.Counts[task.ShardPending]) != st.Len() {
			return false
		}
		for k := range st.Len() {
			if st.At(k).touched() {
				return false
			}
		}
	}
	return true
}

// shardCount is the number of shards of all stages.
func (j *Job) shardCount() (n int) {
	for i := range j.Stages {
		n += j.Stages[i].Len()
	}
	return n
}

// fork returns a copy for writing.
func (j *Job) fork(epoch uint64) *Job {
	f := *j
	f.epoch = epoch
	f.Stages = slices.Clone(j.Stages)
	for i := range f.Stages {
		f.Stages[i].shards = j.Stages[i].shards.Fork()
	}
	return &f
}

// Len is the number of shards.
func (st *Stage) Len() int { return st.shards.Len() }

// At returns a shard's record.
func (st *Stage) At(i int) *Shard { return st.shards.At(i) }

// Active is the number of leased shards.
func (st *Stage) Active() int {
	return int(st.Counts[task.ShardAssigned] + st.Counts[task.ShardRunning])
}

// touched reports whether an attempt of the shard has ended, except by being given back before its start.
func (sh *Shard) touched() bool {
	return sh.Fails > 0 || sh.Losses > 0 || sh.Defers > 0 ||
		slices.ContainsFunc(sh.History(), func(r task.AttemptRecord) bool { return !r.Outcome.End.GivenBack() })
}

// History returns the ended attempts that are in the shard's record.
func (sh *Shard) History() []task.AttemptRecord { return sh.extra().History }

// Checkpoint returns the last accepted checkpoint, nil if there is none.
func (sh *Shard) Checkpoint() *task.Checkpoint {
	if x := sh.extra(); x.Checkpoint.Seq > 0 {
		return &x.Checkpoint
	}
	return nil
}

// Outputs returns the registered outputs.
func (sh *Shard) Outputs() []task.KV { return sh.extra().Outputs }

// Skipped returns the id of the job that already completed a shard with the same deduplication key, or "" if this shard was not skipped.
func (sh *Shard) Skipped() task.JobID { return sh.extra().SkippedBy }

// extra returns the shard's rarely used fields. The caller must not modify them.
func (sh *Shard) extra() *Extra {
	if sh.Extra == nil {
		return &noExtra
	}
	return sh.Extra
}

var noExtra Extra
