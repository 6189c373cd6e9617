package syncer

import (
	"sync"

	"lanjobs/task"
)

// Thousands of rows may name one folder with thousands of files. This file lets a pass over the rows look at each of those files once.

// memo remembers the results of a function. A nil memo remembers nothing. It is safe for concurrent use.
type memo[K comparable, V any] struct {
	mu     sync.Mutex
	values map[K]V
}

func (m *memo[K, V]) get(key K, compute func() V) V {
	if m == nil {
		return compute()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	value, isKnown := m.values[key]
	if isKnown {
		return value
	}
	if m.values == nil {
		m.values = map[K]V{}
	}
	value = compute()
	m.values[key] = value
	return value
}

// listID identifies a list of files that rows share.
type listID struct {
	first *File
	len   int
}

func idOf(files []File) listID {
	if len(files) == 0 {
		return listID{}
	}
	return listID{&files[0], len(files)}
}

// seen is what a pass has seen of the files in long lists, by their paths and by whole lists. The zero value remembers nothing.
type seen struct {
	stamps     *memo[string, fileStamp]
	sums       *memo[string, fileSum]
	openErrors *memo[string, error]

	listStamps     *memo[listID, listStamp]
	listSums       *memo[listID, listSum]
	listOpenErrors *memo[listID, unopened]
	listPlaces     *memo[listID, byFile[File]]
	listWriters    *memo[listID, bool]
}

type fileStamp struct {
	Stamp
	exists bool
}

type fileSum struct {
	sum        task.Sum // "" if it is gone
	isReadable bool
}

// lookOnce begins a pass, in which each file of a long list counts as it was first seen. The function that it returns ends the pass.
func (sc *scanner) lookOnce() (end func()) {
	outer := sc.seen
	sc.seen = seen{
		stamps:         new(memo[string, fileStamp]),
		sums:           new(memo[string, fileSum]),
		openErrors:     new(memo[string, error]),
		listStamps:     new(memo[listID, listStamp]),
		listSums:       new(memo[listID, listSum]),
		listOpenErrors: new(memo[listID, unopened]),
		listPlaces:     new(memo[listID, byFile[File]]),
		listWriters:    new(memo[listID, bool]),
	}
	return func() { sc.seen = outer }
}

// seenOf remembers nothing of a short list, because each of a million rows may have one.
func (sc *scanner) seenOf(files []File) seen {
	if len(files) < minIndexed {
		return seen{}
	}
	return sc.seen
}

// byPath is for a list that no other row has.
func (s seen) byPath() seen { return seen{stamps: s.stamps, sums: s.sums, openErrors: s.openErrors} }
