package ready

import (
	"cmp"
	"slices"
)

// Priorities is the number of job priorities. The lowest priority is 0.
const Priorities = 101

// Jobs is a set of jobs, ordered by priority and then by age. It stores their sequence numbers in one sorted list for each priority.
type Jobs struct {
	lists [Priorities]seqList
	n     int
}

// seqList is a sorted list of sequence numbers with lazy deletion. A deleted number stays as a tombstone, its bitwise complement, until the list
// is compacted.
type seqList struct {
	seqs       []int64
	tombstones int
}

// find returns the index of seq or of its tombstone, or else the index at which to insert it, and whether either was found.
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

// Set adds a job to the set if ready is true, and otherwise removes it.
func (q *Jobs) Set(priority, seq int, ready bool) {
	l := q.list(priority)
	i, found := l.find(seq)
	switch {
	case ready && !found:
		l.seqs = slices.Insert(l.seqs, i, int64(seq))
		q.n++
	case ready && l.seqs[i] < 0:
		l.seqs[i] = int64(seq)
		l.tombstones--
		q.n++
	case !ready && found && l.seqs[i] >= 0:
		l.seqs[i] = ^int64(seq)
		l.tombstones++
		q.n--
		for len(l.seqs) > 0 && l.seqs[0] < 0 { // drop deleted jobs from the front of the list, so that scans need not skip them
			l.seqs = l.seqs[1:]
			l.tombstones--
		}
		if l.tombstones > 32 && l.tombstones*2 > len(l.seqs) {
			l.seqs = slices.DeleteFunc(l.seqs, func(v int64) bool { return v < 0 })
			l.tombstones = 0
		}
	}
}

// Each yields the sequence numbers of the jobs in several sets, by descending priority and then oldest first. It is a k-way merge.
func Each(sets []*Jobs, yield func(seq int) bool) {
	var rows Heap[Row]
	for priority := Priorities - 1; priority >= 0 && len(sets) > 0; priority-- {
		for _, q := range sets {
			if row := q.Row(priority, 0); !row.IsEmpty() {
				rows.Push(row)
			}
		}
		for len(rows) > 0 {
			row := rows.Pop()
			if !yield(row.First()) {
				return
			}
			if rest := row.Rest(); !rest.IsEmpty() {
				rows.Push(rest)
			}
		}
	}
}

// Top returns the highest priority, up to and including limit, at which the set has a job, or -1.
func (q *Jobs) Top(limit int) int {
	for p := min(limit, Priorities-1); p >= 0 && q.n > 0; p-- {
		if l := &q.lists[p]; len(l.seqs) > l.tombstones {
			return p
		}
	}
	return -1
}

// Row is an iterator over the jobs of one priority in a set, oldest first. It is valid until the set changes.
type Row struct {
	rest []int64 // the remaining sequence numbers; the first is never a tombstone
}

// Row returns an iterator over the jobs that have the given priority and a sequence number of at least seq.
func (q *Jobs) Row(priority, seq int) Row {
	l := q.list(priority)
	at := 0
	if seq > 0 {
		at, _ = l.find(seq)
	}
	return Row{l.seqs[at:]}.skipDeleted()
}

func (r Row) skipDeleted() Row {
	for len(r.rest) > 0 && r.rest[0] < 0 {
		r.rest = r.rest[1:]
	}
	return r
}

// IsEmpty reports whether no job is left. First, Rest and Before must not be called on an empty row.
func (r Row) IsEmpty() bool { return len(r.rest) == 0 }

// First returns the sequence number of the oldest job.
func (r Row) First() int { return int(r.rest[0]) }

// Rest returns the row without its first job.
func (r Row) Rest() Row { return Row{r.rest[1:]}.skipDeleted() }

// Before reports whether r's first job is older than other's first job.
func (r Row) Before(other Row) bool { return r.rest[0] < other.rest[0] }
