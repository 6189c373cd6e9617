package ready

import (
	"cmp"
	"slices"
)

// Timers is a priority queue of timers, earliest first. Obsolete timers, such as those of cancelled shards, are removed lazily by
// Clean.
type Timers struct {
	heap         Heap[Entry]
	compactAbove int // heap size above which Clean removes all obsolete timers
}

// Entry is a timer in Timers. Place is an index whose meaning the caller defines.
type Entry struct {
	At           int64
	Place        int
	Stage, Shard int32
}

// Add adds a timer.
func (a *Timers) Add(e Entry) { a.heap.Push(e) }

// Next returns the time of the earliest timer.
func (a *Timers) Next() (at int64, ok bool) {
	if len(a.heap) == 0 {
		return 0, false
	}
	return a.heap[0].At, true
}

// Take removes and returns the earliest timer if it is due.
func (a *Timers) Take(now int64) (Entry, bool) {
	if at, ok := a.Next(); !ok || at > now {
		return Entry{}, false
	}
	return a.heap.Pop(), true
}

// Len returns the number of entries, including obsolete ones.
func (a *Timers) Len() int { return len(a.heap) }

// Due returns the timers that are due and for which isValid returns true, earliest first and without duplicates. It does not remove them.
func (a *Timers) Due(now int64, isValid func(Entry) bool) []Entry {
	if at, ok := a.Next(); !ok || at > now {
		return nil
	}
	var due []Entry
	for _, e := range a.heap {
		if e.At <= now && isValid(e) {
			due = append(due, e)
		}
	}
	slices.SortFunc(due, Entry.compare)
	return slices.Compact(due)
}

// Clean removes obsolete timers, for which isValid returns false, from the top of the heap, where they would wake the leader needlessly. If the
// heap has grown large, it removes all obsolete timers.
func (a *Timers) Clean(isValid func(Entry) bool) {
	for len(a.heap) > 0 && !isValid(a.heap[0]) {
		a.heap.Pop()
	}
	if len(a.heap) > max(a.compactAbove, 1000) {
		a.heap = slices.DeleteFunc(a.heap, func(e Entry) bool { return !isValid(e) })
		a.heap.Init()
		a.compactAbove = 2*len(a.heap) + 1000
	}
}

// Has reports whether this queue contains every timer of the other queue.
func (a *Timers) Has(other *Timers) bool {
	known := make(map[Entry]bool, len(a.heap))
	for _, e := range a.heap {
		known[e] = true
	}
	return !slices.ContainsFunc(other.heap, func(e Entry) bool { return !known[e] })
}

// Before reports whether e is due before o.
func (e Entry) Before(o Entry) bool { return e.compare(o) < 0 }

// compare orders timers by time and then by index, so that all replicas process them in the same order.
func (e Entry) compare(o Entry) int {
	return cmp.Or(cmp.Compare(e.At, o.At), cmp.Compare(e.Place, o.Place))
}
