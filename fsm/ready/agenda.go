package ready

import (
	"cmp"
	"container/heap"
	"slices"
)

// Agenda is a priority queue of timers, earliest first. Obsolete entries, such as those of cancelled shards, are removed lazily: when they
// reach the top, or before they become the majority.
type Agenda struct {
	heap entries
	most int // beyond this length the agenda is cleaned
}

// Entry is a timer in an Agenda. Place is an index whose meaning the caller defines.
type Entry struct {
	At           int64
	Place        int
	Stage, Shard int32
}

// Add puts an entry into the agenda.
func (a *Agenda) Add(e Entry) { heap.Push(&a.heap, e) }

// Next returns when the first entry falls due.
func (a *Agenda) Next() (at int64, ok bool) {
	if len(a.heap) == 0 {
		return 0, false
	}
	return a.heap[0].At, true
}

// Take removes and returns the first entry if it is due.
func (a *Agenda) Take(now int64) (Entry, bool) {
	if at, ok := a.Next(); !ok || at > now {
		return Entry{}, false
	}
	return heap.Pop(&a.heap).(Entry), true
}

// Len returns the number of entries, including obsolete ones.
func (a *Agenda) Len() int { return len(a.heap) }

// Due returns the entries that are due and still valid, the earliest first and each once.
func (a *Agenda) Due(now int64, holds func(Entry) bool) []Entry {
	if at, ok := a.Next(); !ok || at > now {
		return nil
	}
	var due []Entry
	for _, e := range a.heap {
		if e.At <= now && holds(e) {
			due = append(due, e)
		}
	}
	slices.SortFunc(due, Entry.compare)
	return slices.Compact(due)
}

// Clean removes obsolete entries from the top, where they would wake the leader needlessly. If there may be many, it removes all of them.
func (a *Agenda) Clean(holds func(Entry) bool) {
	for len(a.heap) > 0 && !holds(a.heap[0]) {
		heap.Pop(&a.heap)
	}
	if len(a.heap) > max(a.most, 1000) {
		a.heap = slices.DeleteFunc(a.heap, func(e Entry) bool { return !holds(e) })
		heap.Init(&a.heap)
		a.most = 2*len(a.heap) + 1000
	}
}

// Has reports whether all entries of another agenda are in this one.
func (a *Agenda) Has(other *Agenda) bool {
	known := make(map[Entry]bool, len(a.heap))
	for _, e := range a.heap {
		known[e] = true
	}
	return !slices.ContainsFunc(other.heap, func(e Entry) bool { return !known[e] })
}

type entries []Entry

func (h entries) Len() int           { return len(h) }
func (h entries) Less(i, j int) bool { return h[i].compare(h[j]) < 0 }
func (h entries) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *entries) Push(x any)        { *h = append(*h, x.(Entry)) }
func (h *entries) Pop() any {
	old := *h
	e := old[len(old)-1]
	*h = old[:len(old)-1]
	return e
}

// compare orders by time, then by place, so that all replicas take entries in the same order.
func (e Entry) compare(o Entry) int {
	return cmp.Or(cmp.Compare(e.At, o.At), cmp.Compare(e.Place, o.Place))
}
