// Package cow has an array in copy-on-write pages: a copy of it costs as much as its page table, not as its records, and may be read
// while the array is written. The ledger takes its snapshots that way. The package knows nothing of what the records are.
package cow

// PageSize is how many records share a page: small enough that a clone after a fork is cheap, large enough that the page table of a
// million shards is a few thousand pointers.
const PageSize = 256

// page holds records and the epoch in which it was created. Each Fork starts a new epoch, which clones a page before writing to it.
type page[T any] struct {
	epoch uint64
	recs  []T // PageSize of them, or fewer in the last page of a fixed array: most jobs have a shard or two
}

// Array is an array of records. Pages that were never written, or were dropped, take no memory: their records read as zero.
type Array[T any] struct {
	pages []*page[T]
	first int // pages before this one were dropped and have no place in the table
	n     int
	epoch uint64
	fixed bool // the last page has no room to grow
	zero  T
}

// New returns an array of n zero records that takes as little memory as possible.
func New[T any](n int) Array[T] {
	return Array[T]{n: n, fixed: true, pages: make([]*page[T], (n+PageSize-1)/PageSize)}
}

// Growing returns an array of n zero records that is meant to grow. Those before from are never written.
func Growing[T any](n, from int) Array[T] {
	a := Array[T]{n: n, first: from / PageSize}
	a.pages = make([]*page[T], (n+PageSize-1)/PageSize-a.first)
	return a
}

// Fork returns a copy for writing. The original must only be read from now on.
func (a *Array[T]) Fork() Array[T] {
	f := *a
	f.epoch++
	f.pages = append([]*page[T](nil), a.pages...)
	return f
}

// Epoch returns a number that changes with each Fork.
func (a *Array[T]) Epoch() uint64 { return a.epoch }

// Len is the number of records, dropped ones included.
func (a *Array[T]) Len() int { return a.n }

// Span is the number of records that the page table has room for.
func (a *Array[T]) Span() int { return len(a.pages) * PageSize }

// At returns a record for reading.
func (a *Array[T]) At(i int) *T {
	if k := i/PageSize - a.first; k >= 0 && a.pages[k] != nil {
		return &a.pages[k].recs[i%PageSize]
	}
	return &a.zero
}

// Write returns a record for writing. It must not lie before the first page that is left, and is valid until the next Fork or Grow.
func (a *Array[T]) Write(i int) *T {
	slot := &a.pages[i/PageSize-a.first]
	if *slot == nil {
		size := PageSize
		if a.fixed {
			size = min(size, a.n-i/PageSize*PageSize)
		}
		*slot = &page[T]{a.epoch, make([]T, size)}
	} else if (*slot).epoch != a.epoch {
		*slot = &page[T]{a.epoch, append([]T(nil), (*slot).recs...)}
	}
	return &(*slot).recs[i%PageSize]
}

// Push appends a record.
func (a *Array[T]) Push(v T) {
	if a.n == (a.first+len(a.pages))*PageSize {
		a.pages = append(a.pages, nil)
	}
	*a.Write(a.n) = v
	a.n++
}

// Grow appends a zero record, also to an array made by New.
func (a *Array[T]) Grow() {
	if a.n == (a.first+len(a.pages))*PageSize {
		a.pages = append(a.pages, nil)
	}
	a.n++
	slot := &a.pages[len(a.pages)-1]
	if need := a.n - (a.first+len(a.pages)-1)*PageSize; *slot != nil && need > len((*slot).recs) {
		recs := make([]T, min(max(2*len((*slot).recs), need), PageSize))
		copy(recs, (*slot).recs)
		*slot = &page[T]{a.epoch, recs}
	}
}

// Each calls f for the records of all pages that are there, until f returns false.
func (a *Array[T]) Each(f func(int, *T) bool) {
	for k, p := range a.pages {
		if p == nil {
			continue
		}
		start := (a.first + k) * PageSize
		for i := range min(PageSize, a.n-start) {
			if !f(start+i, &p.recs[i]) {
				return
			}
		}
	}
}

// EachBack is Each from the record before end to the first.
func (a *Array[T]) EachBack(end int, f func(int, *T) bool) {
	end = min(end, a.n)
	for k := min(len(a.pages), (end+PageSize-1)/PageSize-a.first) - 1; k >= 0; k-- {
		p := a.pages[k]
		if p == nil {
			continue
		}
		start := (a.first + k) * PageSize
		for i := min(PageSize, end-start) - 1; i >= 0; i-- {
			if !f(start+i, &p.recs[i]) {
				return
			}
		}
	}
}

// Drop frees the page of a record if all records in it are empty, and shortens the page table if it was the first page. So the table of an
// array that grows at one end and empties at the other stays short. The last page stays, since the next record goes there.
func (a *Array[T]) Drop(i int, empty func(*T) bool) {
	last := len(a.pages) - 1
	if k := i/PageSize - a.first; k < last && a.pages[k].empty(empty) {
		a.pages[k] = nil
	}
	for len(a.pages) > 1 && a.pages[0].empty(empty) {
		a.pages = a.pages[1:]
		a.first++
	}
}

func (p *page[T]) empty(empty func(*T) bool) bool {
	if p == nil {
		return true
	}
	for k := range p.recs {
		if !empty(&p.recs[k]) {
			return false
		}
	}
	return true
}
