package ready

import (
	"cmp"
	"slices"
)

// Priorities is the number of job priorities. The lowest priority is 0.
const Priorities = 101

// Jobs is the set of a queue's jobs that have ready shards. It stores their sequence numbers, grouped by priority.
type Jobs struct {
	lists [Priorities]seqList
	n     int
}

// seqList is a sorted list of job numbers with lazy deletion. A deleted number is stored as its bitwise complement until the list is
// compacted.
type seqList struct {
	seqs []int64
	dead int
}

func (l *seqList) find(seq int) (int, bool) {
	return slices.BinarySearchFunc(l.seqs, int64(seq), func(v, w int64) int { return cmp.Compare(max(v, ^v), w) })
}

func (q *Jobs) list(priority int) *seqList { return &q.lists[min(max(priority, 0), Priorities-1)] }

// Len returns the number of jobs.
func (q *Jobs) Len() int { return q.n }

// Has reports whether a job is in the set.
func (q *Jobs) Has(priority, seq int) bool {
	l := q.list(priority)
	i, found := l.find(seq)
	return found && l.seqs[i] >= 0
}

// Set adds a job to the set or removes it.
func (q *Jobs) Set(priority, seq int, ready bool) {
	l := q.list(priority)
	i, found := l.find(seq)
	switch {
	case ready && !found:
		l.seqs = slices.Insert(l.seqs, i, int64(seq))
		q.n++
	case ready && l.seqs[i] < 0:
		l.seqs[i] = int64(seq)
		l.dead--
		q.n++
	case !ready && found && l.seqs[i] >= 0:
		l.seqs[i] = ^int64(seq)
		l.dead++
		q.n--
		for len(l.seqs) > 0 && l.seqs[0] < 0 { // drop deleted jobs from the front of the list, so that scans need not skip them
			l.seqs = l.seqs[1:]
			l.dead--
		}
		if l.dead > 32 && l.dead*2 > len(l.seqs) {
			l.seqs = slices.DeleteFunc(l.seqs, func(v int64) bool { return v < 0 })
			l.dead = 0
		}
	}
}

// Next is returned by the callback of Each to control the iteration.
type Next uint8

// The values of Next.
const (
	NextJob   Next = iota
	NextQueue      // skip the remaining jobs of the same queue
	NextNone       // stop the iteration
)

// Each calls f for the jobs of several queues, by descending priority and then oldest first. The iteration starts at the given priority and
// sequence number.
func Each(queues []*Jobs, priority, seq int, f func(seq int) Next) {
	var heads Heap[head]
	for p := min(priority, Priorities-1); p >= 0 && len(queues) > 0; p-- {
		heads = heads[:0]
		for _, q := range queues {
			rest := q.lists[p].seqs
			if p == priority && seq > 0 {
				at, _ := q.lists[p].find(seq)
				rest = rest[at:]
			}
			if h, ok := (head{q, rest}).skip(); ok {
				heads.Push(h)
			}
		}
		for len(heads) > 0 {
			h := heads[0]
			switch f(int(h.rest[0])) {
			case NextNone:
				return
			case NextQueue:
				queues = slices.DeleteFunc(queues, func(q *Jobs) bool { return q == h.q })
				h.rest = nil
			default:
				h.rest = h.rest[1:]
			}
			if h, more := h.skip(); more {
				heads[0] = h
				heads.FixFirst()
			} else {
				heads.Pop()
			}
		}
	}
}

// head holds the jobs of one queue and priority that the iteration has not visited yet.
type head struct {
	q    *Jobs
	rest []int64
}

// skip advances past deleted jobs, and reports whether any job is left.
func (h head) skip() (head, bool) {
	for len(h.rest) > 0 && h.rest[0] < 0 {
		h.rest = h.rest[1:]
	}
	return h, len(h.rest) > 0
}

func (h head) Before(o head) bool { return h.rest[0] < o.rest[0] }
