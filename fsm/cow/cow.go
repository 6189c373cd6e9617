// Package cow implements a paged copy-on-write array. Copying the array copies only its page table, and the original may be read while the
// copy is modified. The ledger uses it to take cheap snapshots.
package cow

import "slices"

// PageSize is the number of records in a page. It balances the cost of copying a page against the size of the page table.
const PageSize = 256

// page is a block of records. If its epoch differs from the array's, the page is shared with an older copy and is cloned before a
// write.
type page[T comparable] struct {
	epoch uint64
	recs  []T // holds PageSize records, except in the last page of the array
}

// Array is an array of records. Pages that were never written, or were dropped, take no memory: their records read as zero.
type Array[T comparable] struct {
	pages []*page[T]
	first int // number of leading pages that were freed and removed from the page table
	n     int
	epoch uint64
	zero  T
}

// New returns an array of n zero records.
func New[T comparable](n int) Array[T] { return From[T](n, 0) }

// From returns an array of n zero records, like New, but without page table entries for the pages below the index from. The records below from
// must never be written.
func From[T comparable](n, from int) Array[T] {
	a := Array[T]{n: n, first: from / PageSize}
	a.pages = make([]*page[T], (n+PageSize-1)/PageSize-a.first)
	return a
}

// Fork returns a copy for writing. The original must only be read from now on.
func (a *Array[T]) Fork() Array[T] {
	f := *a
	f.epoch++
	f.pages = slices.Clone(a.pages)
	return f
}

// Epoch returns the array's copy-on-write version, which changes with each Fork.
func (a *Array[T]) Epoch() uint64 { return a.epoch }

// Len returns the number of records, including deleted ones.
func (a *Array[T]) Len() int { return a.n }

// Span returns the number of records that the page table has room for.
func (a *Array[T]) Span() int { return len(a.pages) * PageSize }

// At returns a record for reading.
func (a *Array[T]) At(i int) *T {
	if k := i/PageSize - a.first; k >= 0 && a.pages[k] != nil {
		return &a.pages[k].recs[i%PageSize]
	}
	return &a.zero
}

// Write returns a pointer for modifying a record that has not been deleted. The pointer is valid until the next Fork or Push.
func (a *Array[T]) Write(i int) *T { return &a.writePage(i).recs[i%PageSize] }

// writePage returns the page of a record, after allocating it or copying it if it is shared with a snapshot.
func (a *Array[T]) writePage(i int) *page[T] {
	slot := &a.pages[i/PageSize-a.first]
	if *slot == nil {
		*slot = &page[T]{a.epoch, make([]T, min(PageSize, a.n-i/PageSize*PageSize))}
	} else if (*slot).epoch != a.epoch {
		*slot = &page[T]{a.epoch, slices.Clone((*slot).recs)}
	}
	return *slot
}

// Reserve makes room in the last page, so that the next n calls of Push move no record. Reserve itself may move them.
func (a *Array[T]) Reserve(n int) {
	if a.n%PageSize != 0 {
		p := a.writePage(a.n - 1)
		p.recs = slices.Grow(p.recs, n)
	}
}

// Push appends a record. Pointers that Write has returned may become stale; see Reserve.
func (a *Array[T]) Push(v T) {
	i := a.n
	a.n++
	if i/PageSize-a.first == len(a.pages) {
		a.pages = append(a.pages, nil)
	}
	p := a.writePage(i)
	p.recs = append(p.recs[:i%PageSize], v)
}

// Each calls f for all nonzero records in order, until f returns false.
func (a *Array[T]) Each(f func(int, T) bool) {
	for k, p := range a.pages {
		for i := 0; p != nil && i < len(p.recs); i++ {
			if p.recs[i] != a.zero && !f((a.first+k)*PageSize+i, p.recs[i]) {
				return
			}
		}
	}
}

// EachBack calls f for the nonzero records below the index end, in reverse order, until f returns false.
func (a *Array[T]) EachBack(end int, f func(T) bool) {
	end = min(end, a.n)
	for k := (end+PageSize-1)/PageSize - a.first - 1; k >= 0; k-- {
		p := a.pages[k]
		for i := min(PageSize, end-(a.first+k)*PageSize) - 1; p != nil && i >= 0; i-- {
			if p.recs[i] != a.zero && !f(p.recs[i]) {
				return
			}
		}
	}
}

// Count returns the number of nonzero records. It scans the whole array.
func (a *Array[T]) Count() (n int) {
	for range a.Each {
		n++
	}
	return n
}

// Delete sets a record to zero and frees empty pages, except the last one. An array that grows at one end and is deleted from the other
// therefore stays small.
func (a *Array[T]) Delete(i int) {
	*a.Write(i) = a.zero
	if k := i/PageSize - a.first; k < len(a.pages)-1 && a.empty(k) {
		a.pages[k] = nil
	}
	for len(a.pages) > 1 && a.empty(0) {
		a.pages = a.pages[1:]
		a.first++
	}
}

// empty reports whether the page at an index of the page table holds only zero records.
func (a *Array[T]) empty(page int) bool {
	return a.pages[page] == nil || !slices.ContainsFunc(a.pages[page].recs, func(v T) bool { return v != a.zero })
}
