package plan

import (
	"math"

	"lanjobs/fsm"
	"lanjobs/fsm/ready"
)

// Place runs for every Raft entry, so it has no time to scan 100,000 waiting jobs. It scans from the first job until maxHead jobs
// have found no machine. It then continues where its previous call stopped, for maxRest more. If jobs are left, it asks the
// leader to call it again.
const (
	maxHead = 512
	maxRest = 512
)

// scan is the position of the search through the ready jobs.
type scan struct {
	more  bool
	at    mark   // the job at which the next search continues
	since uint64 // the Raft index at which the current pass over all jobs began
}

// mark is a position in the list of ready jobs, which is sorted by priority and then by age.
type mark struct{ priority, seq int }

// after reports whether m comes after o.
func (m mark) after(o mark) bool {
	return m.priority < o.priority || m.priority == o.priority && m.seq > o.seq
}

// firstJob is the position at which a scan of all ready jobs starts.
var firstJob = mark{math.MaxInt, 0}

// scan goes through the jobs that are ready to run and assigns their shards to machines.
func (p *placer) scan() {
	sc := &p.Memory.scan
	sc.more = false
	head, all := p.walk(firstJob, maxHead)
	if all {
		*sc = scan{more: sc.more}
		return
	}
	from := sc.at
	if from == (mark{}) || !from.after(head) {
		from, sc.since = head, p.State.Index
	}
	sc.at, all = p.walk(from, maxRest)
	if all {
		sc.more = sc.more || sc.since != p.State.Index // scan the jobs again if the cluster's state has changed during this pass
		sc.at = mark{}
		return
	}
	sc.more = true
}

// walk assigns the shards of ready jobs to machines, until the machines are full or no job is left. It gives up once limit jobs
// have found no machine, and then returns the position at which to continue, and false.
func (p *placer) walk(from mark, limit int) (end mark, all bool) {
	all = true
	priority := math.MaxInt
	unplaced := 0
	p.State.EachReady(from.priority, from.seq, func(j *fsm.Job) ready.Next {
		if j.Priority != priority {
			p.share()
			priority = j.Priority
		}
		if p.free <= 0 {
			return ready.NextNone
		}
		if unplaced >= limit {
			all, end = false, mark{j.Priority, j.Seq}
			return ready.NextNone
		}
		switch c := p.begin(j); {
		case c.queue.room <= 0:
			return ready.NextQueue
		case c.active > 0 || p.grantOne(&c): // a job with no running shard gets one slot before the rest are shared
			p.sharing.Push(new(c))
		default:
			unplaced++
		}
		return ready.NextJob
	})
	p.share()
	return end, all
}

// placeComing gives the remaining free slots to new jobs that are not committed yet. One Raft entry then both stores a job and
// assigns its shards, so the job starts sooner.
func (p *placer) placeComing(jobs []*fsm.Job) {
	for _, j := range jobs {
		if p.free <= 0 || p.Memory.scan.more {
			return // all slots are taken, or older jobs must be checked first
		}
		for c := p.begin(j); p.free > 0 && p.grantOne(&c); {
		}
	}
}
