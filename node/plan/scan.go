package plan

import (
	"math"

	"lanjobs/fsm"
	"lanjobs/fsm/ready"
)

// Place runs for every log entry, so it must not scan all of up to 100,000 ready jobs. It examines at most maxHead unplaceable jobs from the
// front, and then maxRest more from where the previous call stopped. If jobs are left, it asks the leader to call it again.
const (
	maxHead = 512
	maxRest = 512
	// maxOwn is the lower scan limit that applies when only the leader's machine has free slots.
	maxOwn = 64
)

// scan is the position of the search through the ready jobs.
type scan struct {
	more  bool
	at    mark   // the job at which the next search continues
	since uint64 // the ledger index at which the current pass over all jobs began
}

// mark is a position in the order of ready jobs.
type mark struct{ priority, seq int }

// after reports whether m comes after o.
func (m mark) after(o mark) bool {
	return m.priority < o.priority || m.priority == o.priority && m.seq > o.seq
}

// first is the position before all jobs.
var first = mark{math.MaxInt, 0}

// scan goes through the ready jobs and grants their shards.
func (p *placer) scan() {
	sc := &p.Memory.scan
	sc.more = false
	head, all := p.walk(first, maxHead)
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
		sc.more = sc.more || sc.since != p.State.Index // search again if the ledger has changed during this pass
		sc.at = mark{}
		return
	}
	sc.more = true
}

// walk places the shards of jobs, starting at a position, until the machines are full or no job is left. If it meets more than limit
// unplaceable jobs, it stops early and returns its position and false.
func (p *placer) walk(from mark, limit int) (end mark, all bool) {
	all, priority, unplaced := true, math.MaxInt, 0
	p.State.EachReady(from.priority, from.seq, func(j *fsm.Job) ready.Next {
		if j.Priority != priority {
			p.share()
			priority = j.Priority
		}
		if p.free <= 0 {
			if p.own <= 0 {
				return ready.NextNone
			}
			limit = min(limit, maxOwn)
		}
		if unplaced >= limit {
			all, end = false, mark{j.Priority, j.Seq}
			return ready.NextNone
		}
		switch c := p.begin(j); {
		case c.queue.room <= 0:
			return ready.NextQueue
		case c.active > 0 || p.grantOne(&c): // a job without active shards gets one at once
			p.sharing.Push(new(c))
		default:
			unplaced++
		}
		return ready.NextJob
	})
	p.share()
	return end, all
}

// placeComing gives the remaining free slots to jobs that the same log entry submits. On an idle cluster, this saves a job one commit before
// it starts.
func (p *placer) placeComing(jobs []*fsm.Job) {
	for _, j := range jobs {
		if p.free <= 0 || p.Memory.scan.more {
			return // all slots are taken, or older jobs must be checked first
		}
		for c := p.begin(j); p.free > 0 && p.grantOne(&c); {
		}
	}
}
