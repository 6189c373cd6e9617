package ready

import (
	"cmp"
	"container/heap"
	"slices"
)

// Priorities is the number of priorities that a job may have, from 0 on.
const Priorities = 101

// Jobs are the jobs of one queue that have something to grant, as their sequence numbers by priority.
type Jobs struct {
	lists [Priorities]seqList
	n     int
}

// seqList is an ascending list. A removed number is inverted in place (so that it still sorts by its value) until the list is compacted.
type seqList struct {
	seqs []int64
	dead int
}

func (l *seqList) find(seq int) (int, bool) {
	return slices.BinarySearchFunc(l.seqs, int64(seq), func(v, w int64) int { return cmp.Compare(max(v, ^v), w) })
}

func (q *Jobs) list(priority int) *seqList { return &q.lists[min(max(priority, 0), Priorities-1)] }

// Len is the number of jobs.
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
		for len(l.seqs) > 0 && l.seqs[0] < 0 { // drop removed numbers from the front, so that scans need not skip them
			l.seqs = l.seqs[1:]
			l.dead--
		}
		if l.dead > 32 && l.dead*2 > len(l.seqs) {
			l.seqs = slices.DeleteFunc(l.seqs, func(v int64) bool { return v < 0 })
			l.dead = 0
		}
	}
}

// Next is what Each does after a job.
type Next uint8

// The values of Next.
const (
	NextJob   Next = iota
	NextQueue      // leave out the rest of the job's queue
	NextNone       // stop
)

// Each calls f for the jobs of several queues, highest priority first, then the oldest first. It begins with the job that has the given
// priority and sequence number, or would come after it.
func Each(queues []*Jobs, priority, seq int, f func(seq int) Next) {
	var heads headHeap
	for p := min(priority, Priorities-1); p >= 0 && len(queues) > 0; p-- {
		heads = heads[:0]
		for _, q := range queues {
			rest := q.lists[p].seqs
			if p == priority && seq > 0 {
				at, _ := q.lists[p].find(seq)
				rest = rest[at:]
			}
			if h, ok := (head{q, rest}).skip(); ok {
				heads = append(heads, h)
			}
		}
		heap.Init(&heads)
		for len(heads) > 0 {
			h := heads[0]
			next := f(int(h.rest[0]))
			switch next {
			case NextNone:
				return
			case NextQueue:
				queues = slices.DeleteFunc(queues, func(q *Jobs) bool { return q == h.q })
			}
			h.rest = h.rest[1:]
			h, more := h.skip()
			if !more || next == NextQueue {
				heap.Pop(&heads)
				continue
			}
			heads[0] = h
			heap.Fix(&heads, 0)
		}
	}
}

// head is what is left to visit of one queue's jobs of one priority.
type head struct {
	q    *Jobs
	rest []int64
}

// skip steps over removed numbers.
func (h head) skip() (head, bool) {
	for len(h.rest) > 0 && h.rest[0] < 0 {
		h.rest = h.rest[1:]
	}
	return h, len(h.rest) > 0
}

type headHeap []head

func (h headHeap) Len() int           { return len(h) }
func (h headHeap) Less(i, j int) bool { return h[i].rest[0] < h[j].rest[0] }
func (h headHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *headHeap) Push(x any)        { *h = append(*h, x.(head)) }
func (h *headHeap) Pop() any {
	old := *h
	x := old[len(old)-1]
	*h = old[:len(old)-1]
	return x
}
