package alerts

import (
	"fmt"
	"hash/maphash"

	"lanjobs/fsm"
	"lanjobs/task"
)

// progress remembers what the jobs of one scheduled run have shown of their work, to tell when they show something new.
type progress struct {
	finished map[task.JobID]int64  // the most shards or items that each job has had behind it
	shown    map[task.Fence]sign   // by the running attempts, at the last evaluation
	firstBy  map[uint64]task.Fence // the attempt that first showed each sign, by its hash
}

// sign is what a running shard shows of its work: its progress text, its checkpoint and its place in a range.
type sign struct {
	shard task.ShardRef
	text  string
}

// maxSigns bounds progress.firstBy. A full map is cleared, so that each old sign counts as new once more.
const maxSigns = 10_000

var signSeed = maphash.MakeSeed()

// hasAdvanced reports whether a run or one of its children has got further since the last call. A shard that defers, and then shows what it
// has shown before, has not.
func (l *scan) hasAdvanced(p *progress, run *fsm.Job) (advanced bool) {
	before := *p
	p.finished, p.shown = map[task.JobID]int64{}, map[task.Fence]sign{}
	for _, j := range append([]*fsm.Job{run}, l.children[run.ID]...) {
		most, isKnown := before.finished[j.ID]
		finished := l.finishedWork(j)
		isNewChild := j != run && !isKnown
		advanced = advanced || isNewChild || finished > most
		p.finished[j.ID] = max(most, finished)
		for _, ls := range l.leases[j.Seq] {
			s := l.signOf(ls)
			p.shown[ls.Fence] = s
			if s.text == "" || s == before.shown[ls.Fence] {
				continue
			}
			isRepeat := p.firstToShow(s, ls.Fence) != ls.Fence && hasDeferred(j, ls.Ref.Stage, ls.Ref.Shard)
			advanced = advanced || !isRepeat
		}
	}
	return advanced
}

// firstToShow returns the attempt that has first shown a sign. If the sign is new, that is the given one.
func (p *progress) firstToShow(s sign, attempt task.Fence) task.Fence {
	hash := maphash.Comparable(signSeed, s)
	if first, isKnown := p.firstBy[hash]; isKnown {
		return first
	}
	if len(p.firstBy) >= maxSigns {
		clear(p.firstBy)
	}
	p.firstBy[hash] = attempt
	return attempt
}

// finishedWork returns how many shards or items of a job have succeeded or failed permanently.
func (l *scan) finishedWork(j *fsm.Job) (n int64) {
	for i := range j.Stages {
		work := j.Tally(i, l.Now)
		n += work.In[task.ShardSucceeded] + work.In[task.ShardFailed]
	}
	return n
}

func (l *scan) signOf(ls *fsm.Lease) sign {
	s := sign{shard: ls.Ref}
	if l.Progress != nil {
		s.text = l.Progress(ls.Fence)
	}
	x := l.State.Jobs.BySeq(ls.Seq).Shard(ls.Ref.Stage, ls.Ref.Shard).Extra
	if x != nil && (x.Checkpoint.Seq > 0 || x.HasCursor) {
		s.text += fmt.Sprint(" ", x.Checkpoint.Seq, x.Cursor)
	}
	return s
}

// sumOfSigns returns a number that changes when one of the given attempts makes progress, or another takes its place.
func (l *scan) sumOfSigns(leases []*fsm.Lease) (sum uint64) {
	for _, ls := range leases {
		sum += maphash.Comparable(signSeed, l.signOf(ls))
	}
	return sum
}

// hasDeferred reports whether the last attempt of a shard that has ended has asked to run again later.
func hasDeferred(j *fsm.Job, stage, shard int) bool {
	history := j.Shard(stage, shard).History()
	return len(history) > 0 && j.Spec.Stages[stage].Retry.Judge(history[len(history)-1].Outcome) == task.VerdictDefer
}
