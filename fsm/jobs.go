package fsm

import (
	"lanjobs/fsm/cow"
	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// This file holds the table of all jobs, with its lookup indexes, size counters and expiry timers.

// Jobs holds the jobs of the cluster in the order of their submission.
type Jobs struct {
	table     cow.Array[*Job] // indexed by sequence number; deleted jobs are nil
	at        map[task.JobID]int
	byKey     map[string]int // maps an idempotency key to the newest job that used it
	byRequest map[task.RequestID]int
	expiries  ready.Timers // timers for the time limits of jobs
	live      int          // number of unfinished jobs
	shards    int          // number of shards of all jobs
	stages    int          // number of stages of all jobs
	extras    int          // number of shards that have an Extra
	weight    int64        // approximate memory use of all jobs, in bytes

	previousSize int64 // bytes of the previous results of all jobs; see PreviousResults

	slotless []int // sorted sequence numbers of the unfinished jobs with a stage that needs no slot
	execs    []int // likewise for execs, which are not in slotless
	tied     []int // likewise for the jobs that are tied to their caller (callers.go)
}

// Limits on the sequence numbers of jobs, which must fit a 32-bit int.
const (
	maxJobSeq  = 1 << 30
	maxJobSpan = 1 << 28 // maximum distance from the oldest to the newest stored job; the job table then takes 8 MiB
)

// Get returns the job with the given id, or nil.
func (js *Jobs) Get(id task.JobID) *Job {
	if i, ok := js.at[id]; ok {
		return *js.table.At(i)
	}
	return nil
}

// BySeq returns the job with a sequence number, or nil if it was deleted. Apply may renumber jobs, so use job ids across log entries.
func (js *Jobs) BySeq(seq int) *Job {
	if seq < 0 || seq >= js.table.Len() {
		return nil
	}
	return *js.table.At(seq)
}

// NextSeq returns the sequence number that the next submitted job will get. Sequence numbers grow with each job.
func (js *Jobs) NextSeq() int { return js.table.Len() }

// Each calls f for each job, the oldest first, until f returns false.
func (js *Jobs) Each(f func(*Job) bool) {
	js.table.Each(func(_ int, j *Job) bool { return f(j) })
}

// NewestFirst calls f for each job, the newest first, until f returns false.
func (js *Jobs) NewestFirst(f func(*Job) bool) { js.Before(js.table.Len(), f) }

// Before calls f for each job with a sequence number below seq, newest first, until f returns false.
func (js *Jobs) Before(seq int, f func(*Job) bool) { js.table.EachBack(seq, f) }

// Len returns the number of stored jobs.
func (js *Jobs) Len() int { return len(js.at) }

// Deleted returns a counter that changes whenever a job is deleted, for whatever reason.
func (js *Jobs) Deleted() uint64 { return uint64(js.NextSeq() - js.Len()) }

// Live returns the number of jobs that have not ended.
func (js *Jobs) Live() int { return js.live }

// Slotless returns the sequence numbers of the unfinished jobs with a stage that needs no slot, the oldest first.
func (js *Jobs) Slotless() []int { return js.slotless }

// NextExpiry returns the earliest time at which a job exceeds its time limit, in cluster uptime (State.Uptime).
func (js *Jobs) NextExpiry() (at task.Millis, ok bool) {
	next, ok := js.expiries.Next()
	return task.Millis(next), ok
}

// Overdue returns the jobs that have exceeded their time limit at the given time, most overdue first.
func (js *Jobs) Overdue(uptime task.Millis) (out []task.JobID) {
	for _, e := range js.expiries.Due(int64(uptime), js.isExpiryTimerValid) {
		out = append(out, js.BySeq(e.Place).ID)
	}
	return out
}

// addExpiryTimer adds a timer for the job's next time limit, if the job has one.
func (js *Jobs) addExpiryTimer(j *Job) {
	if at, ok := j.expiry(); ok {
		js.expiries.Add(ready.Entry{At: int64(at), Place: j.Seq})
	}
}

// isExpiryTimerValid reports whether a timer still matches the time limit of its job. Obsolete timers are deleted lazily.
func (js *Jobs) isExpiryTimerValid(e ready.Entry) bool {
	j := js.BySeq(e.Place)
	if j == nil {
		return false
	}
	at, ok := j.expiry()
	return ok && int64(at) == e.At
}

// oldestCollectable returns up to n jobs that CollectJobs would remove, the oldest first, except those in kept. It may look at every job.
func (js *Jobs) oldestCollectable(uptime task.Millis, n int, kept jobSet) (ids []task.JobID) {
	surplus := js.evictionCutoff(uptime)
	js.Each(func(j *Job) bool {
		if j.justSubmitted(uptime) {
			return false
		}
		if j.collectable(uptime, surplus) && !kept[j.ID] {
			ids = append(ids, j.ID)
		}
		return len(ids) < n
	})
	return ids
}

// evictionCutoff returns the sequence number up to which finished jobs must be deleted so that at most task.MaxFinishedJobs remain, or -1 if none
// must. Very recent jobs are kept, because they are needed to detect duplicate submits.
func (js *Jobs) evictionCutoff(uptime task.Millis) int {
	n, last := js.finishedOverLimit(), -1
	if n <= 0 {
		return -1
	}
	js.Each(func(j *Job) bool {
		if j.justSubmitted(uptime) { // this job and all later ones are too new to delete
			return false
		}
		if j.State.Final() {
			last = j.Seq
			n--
		}
		return n > 0
	})
	return last
}

// write returns a job that may be modified. It copies the job first if a snapshot shares it.
func (js *Jobs) write(seq int) *Job {
	slot := js.table.Write(seq)
	if epoch := js.table.Epoch(); (*slot).epoch != epoch {
		*slot = (*slot).fork(epoch)
	}
	return *slot
}

// add stores a job under the next sequence number.
func (js *Jobs) add(j *Job) {
	j.epoch, j.Seq = js.table.Epoch(), js.table.Len()
	js.table.Push(j)
	js.index(j)
}

// remove deletes a job from the table, the lookup maps and the counters. The caller must release the job's spec.
func (js *Jobs) remove(j *Job) {
	delete(js.at, j.ID)
	if js.byRequest[j.Request] == j.Seq {
		delete(js.byRequest, j.Request)
	}
	if k := j.Spec.IdempotencyKey; js.byKey[k] == j.Seq && j.Schedule == "" {
		delete(js.byKey, k)
	}
	js.weight -= j.weight
	js.previousSize -= sizeOfPrevious(j.Previous)
	js.shards -= j.shardCount()
	js.stages -= len(j.Stages)
	js.extras -= j.extras
	js.table.Delete(j.Seq)
}

// clearIndex resets everything but the table, so that the indexes and counters can be rebuilt.
func (js *Jobs) clearIndex() {
	*js = Jobs{table: js.table, at: map[task.JobID]int{}, byKey: map[string]int{}, byRequest: map[task.RequestID]int{}}
}

// index adds a job to the lookup maps and counts its stages.
func (js *Jobs) index(j *Job) {
	js.at[j.ID] = j.Seq
	js.stages += len(j.Stages)
	if j.Request != "" {
		js.byRequest[j.Request] = j.Seq
	}
	if k := j.Spec.IdempotencyKey; k != "" && j.Schedule == "" { // scheduled jobs are deduplicated by their planned time, not by an idempotency key
		js.byKey[k] = j.Seq
	}
}

// renumber restarts the jobs' sequence numbers at 0 before they overflow. The caller must then rebuild the indexes.
func (js *Jobs) renumber() {
	old := js.table
	js.table = cow.New[*Job](0)
	for _, j := range old.Each {
		js.add(j.fork(0))
	}
}
