package syncer

import (
	"sync"

	"lanjobs/task"
)

// Thousands of rows may name one folder with thousands of files. This file has the caches that let one scan of the rows stat and read each of those
// files once.

// memo is a memoization cache. A nil memo caches nothing. It is safe for concurrent use.
type memo[K comparable, V any] struct {
	mu     sync.Mutex
	values map[K]V
}

// get returns the cached value for key. On a miss it calls compute, with the lock held, and caches the result.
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

// listID identifies a slice of files that rows share, by its address and length.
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

// scanCache caches what one scan has learnt about the files in long lists, by path and by whole list. The zero value caches nothing.
type scanCache struct {
	stamps     *memo[string, fileStamp]
	sums       *memo[string, fileSum]
	openErrors *memo[string, error]

	listStamps     *memo[listID, listStamp]
	listSums       *memo[listID, listSum]
	listOpenErrors *memo[listID, openFailure]
	listIndexes    *memo[listID, pathMap[File]]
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

// beginScan installs an empty scanCache, so that each file of a long list is examined only once. Calling end restores the previous cache.
func (sc *scanner) beginScan() (end func()) {
	outer := sc.cache
	sc.cache = scanCache{
		stamps:         new(memo[string, fileStamp]),
		sums:           new(memo[string, fileSum]),
		openErrors:     new(memo[string, error]),
		listStamps:     new(memo[listID, listStamp]),
		listSums:       new(memo[listID, listSum]),
		listOpenErrors: new(memo[listID, openFailure]),
		listIndexes:    new(memo[listID, pathMap[File]]),
		listWriters:    new(memo[listID, bool]),
	}
	return func() { sc.cache = outer }
}

// cacheFor returns the current scanCache for a long list of files. For a short list it returns a disabled cache, because each of a million rows may
// have one.
func (sc *scanner) cacheFor(files []File) scanCache {
	if len(files) < minIndexed {
		return scanCache{}
	}
	return sc.cache
}

// byPath returns a view of the cache without the caches for whole lists. Use it for a list that no other row shares.
func (s scanCache) byPath() scanCache {
	return scanCache{stamps: s.stamps, sums: s.sums, openErrors: s.openErrors}
}
