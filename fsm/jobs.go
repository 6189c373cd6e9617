package fsm

import (
	"lanjobs/fsm/cow"
	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// Jobs are the jobs of the cluster, by age.
type Jobs struct {
	table     cow.Array[*Job] // by sequence number; nil = deleted
	at        map[task.JobID]int
	byKey     map[string]int // idempotency key -> the newest job
	byRequest map[task.RequestID]int
	expiries  ready.Agenda // when start_within, deadlines and the time of closing stages end, on the State.Led clock
	live      int          // jobs that have not ended
	shards    int          // number of shards of all jobs
	weight    int64        // bytes of all jobs' records
}

// Sequence numbers stay well below the limit of a 32-bit int. The table only covers the span from the oldest to the newest stored job.
const (
	maxJobSeq  = 1 << 30
	maxJobSpan = 1 << 28 // at this span the job table takes 8 MiB
)

// Get returns the job of an id, nil if there is none.
func (js *Jobs) Get(id task.JobID) *Job {
	if i, ok := js.at[id]; ok {
		return *js.table.At(i)
	}
	return nil
}

// BySeq returns the job of a sequence number, nil if it was collected. Apply may renumber jobs, so use the job's id to refer to it across
// entries.
func (js *Jobs) BySeq(seq int) *Job {
	if seq < 0 || seq >= js.table.Len() {
		return nil
	}
	return *js.table.At(seq)
}

// NextSeq is the sequence number of the next job. The newest jobs have the highest.
func (js *Jobs) NextSeq() int { return js.table.Len() }

// Each calls f for each job, the oldest first, until f returns false.
func (js *Jobs) Each(f func(*Job) bool) {
	js.table.Each(func(_ int, j **Job) bool { return *j == nil || f(*j) })
}

// NewestFirst calls f for each job, the newest first, until f returns false.
func (js *Jobs) NewestFirst(f func(*Job) bool) { js.Before(js.table.Len(), f) }

// Before is NewestFirst for the jobs with lower sequence numbers than seq.
func (js *Jobs) Before(seq int, f func(*Job) bool) {
	js.table.EachBack(seq, func(_ int, j **Job) bool { return *j == nil || f(*j) })
}

// Live is the number of jobs that have not ended.
func (js *Jobs) Live() int { return js.live }

// NextExpiry returns when the next job runs out of time, on the State.Led clock. The leader sets a timer for it and needs no entries until then.
func (js *Jobs) NextExpiry() (at task.Millis, ok bool) {
	next, ok := js.expiries.Next()
	return task.Millis(next), ok
}

// Overdue returns the jobs that ExpireJob would end at a time on the State.Led clock, those first that have been overdue for longest.
func (js *Jobs) Overdue(led task.Millis) (out []task.JobID) {
	for _, e := range js.expiries.Due(int64(led), js.stillExpires) {
		out = append(out, js.BySeq(e.Place).ID)
	}
	return out
}

// watch adds a timer for the job's next time limit.
func (js *Jobs) watch(j *Job) {
	if at, ok := j.expiry(); ok {
		js.expiries.Add(ready.Entry{At: int64(at), Place: j.Seq})
	}
}

func (js *Jobs) stillExpires(e ready.Entry) bool {
	j := js.BySeq(e.Place)
	if j == nil {
		return false
	}
	at, ok := j.expiry()
	return ok && int64(at) == e.At
}

// Collectable returns up to n jobs that CollectJobs would remove, the oldest first. It may look at every job.
func (js *Jobs) Collectable(led task.Millis, n int) (ids []task.JobID) {
	surplus := js.surplus(led)
	js.Each(func(j *Job) bool {
		if j.young(led) {
			return false
		}
		if j.collectable(led, surplus) {
			ids = append(ids, j.ID)
		}
		return len(ids) < n
	})
	return ids
}

// surplus returns the sequence number up to which ended jobs must be deleted to stay within the limit, or -1. Jobs whose submit may still
// be repeated are always kept.
func (js *Jobs) surplus(led task.Millis) int {
	n, last := len(js.at)-js.live-task.MaxFinishedJobs, -1
	if n <= 0 {
		return -1
	}
	js.Each(func(j *Job) bool {
		if j.young(led) { // all later jobs are young too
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

// write returns a job for writing: a copy, if a snapshot has the present one.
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

func (js *Jobs) remove(j *Job) {
	delete(js.at, j.ID)
	if js.byRequest[j.Request] == j.Seq {
		delete(js.byRequest, j.Request)
	}
	if k := j.Spec.IdempotencyKey; js.byKey[k] == j.Seq && j.Schedule == "" {
		delete(js.byKey, k)
	}
	js.weight -= j.weight
	js.shards -= j.shardCount()
	*js.table.Write(j.Seq) = nil
	js.table.Drop(j.Seq, func(j **Job) bool { return *j == nil })
}

func (js *Jobs) clearIndex() {
	*js = Jobs{table: js.table, at: map[task.JobID]int{}, byKey: map[string]int{}, byRequest: map[task.RequestID]int{}}
}

func (js *Jobs) index(j *Job) {
	js.at[j.ID] = j.Seq
	if j.Request != "" {
		js.byRequest[j.Request] = j.Seq
	}
	if k := j.Spec.IdempotencyKey; k != "" && j.Schedule == "" { // scheduled runs are identified by their time instead
		js.byKey[k] = j.Seq
	}
}

// renumber gives all jobs numbers from 0 on, in the same order. It happens once in 2^30 jobs; the index must be rebuilt after it.
func (js *Jobs) renumber() {
	old := js.table
	js.table = cow.Growing[*Job](0, 0)
	old.Each(func(_ int, j **Job) bool {
		if *j != nil {
			moved := (*j).fork(js.table.Epoch())
			moved.Seq = js.table.Len()
			js.table.Push(moved)
		}
		return true
	})
}
