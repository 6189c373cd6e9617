package worker

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/singleflight"

	"lanjobs/task"
	"lanjobs/task/spec/adopt"
)

// errBadSpec means that a job spec from the leader cannot be decoded.
var errBadSpec = errors.New("this version of lanjobs cannot read the job; upgrade this machine")

// decodeSpec decodes the JSON of a job spec. An unknown field, which a later version has added, gives errBadSpec, because the job would
// otherwise run as if that key were absent. The runner knows only today's defaults, and the ledger may still have an older spec.
func decodeSpec(text string) (*task.Spec, error) {
	spec, d := new(task.Spec), json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(spec); err != nil {
		return nil, fmt.Errorf("%w (%w)", errBadSpec, err)
	}
	return adopt.Spec(spec), nil
}

// specCache is an LRU cache of job specs, so that starting an attempt needs no request to the leader. Its key is the digest: the spec of a
// digest never changes, but an update gives a job another digest. maxSpecs and maxSpecBytes bound the cache.
type specCache struct {
	fetches singleflight.Group

	mu      sync.Mutex
	entries []specEntry // cached specs, most recently used first
	bytes   int
}

// specKey returns the cache key of an attempt's job spec: the spec's digest, or the job id if the leader sent no digest.
func specKey(a *task.Assignment) string { return cmp.Or(a.SpecDigest, string(a.Job)) }

// specEntry is a cached spec with the size of its JSON.
type specEntry struct {
	key  string
	spec *task.Spec
	size int
}

// lookup returns the job spec with the given key and marks it as most recently used. It returns nil if the spec is not cached.
func (s *specCache) lookup(key string) *task.Spec {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, e := range s.entries {
		if e.key == key {
			copy(s.entries[1:], s.entries[:i])
			s.entries[0] = e
			return e.spec
		}
	}
	return nil
}

// get returns an attempt's job spec, and fetches it if necessary. Concurrent callers for one job share a fetch. Errors are not cached.
func (s *specCache) get(ctx context.Context, a *task.Assignment, fetch func(context.Context, task.JobID) (specEntry, error)) (*task.Spec, error) {
	key := specKey(a)
	spec, err, _ := s.fetches.Do(key+string(a.Job), func() (any, error) {
		if spec := s.lookup(key); spec != nil {
			return spec, nil
		}
		// The job may have been updated since the assignment. Its new spec must not be cached under the old digest, which other jobs use.
		e, err := fetch(ctx, a.Job)
		e.key = cmp.Or(e.key, key)
		if err == nil && s.lookup(e.key) == nil {
			s.add(e)
		}
		return e.spec, err
	})
	return spec.(*task.Spec), err
}

// put caches a job spec that the leader sent along with new work. It ignores a spec that it cannot read; get then fetches the spec later.
func (s *specCache) put(digest, text string) {
	if digest == "" || s.lookup(digest) != nil {
		return
	}
	if spec, err := decodeSpec(text); err == nil {
		s.add(specEntry{digest, spec, len(text)})
	}
}

// add adds a job spec to the cache and evicts the least recently used specs that no longer fit.
func (s *specCache) add(e specEntry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.entries = slices.Insert(s.entries, 0, e)
	s.bytes += e.size
	for n := len(s.entries); n > 1 && (n > maxSpecs || s.bytes > maxSpecBytes); n-- {
		s.bytes -= s.entries[n-1].size
		s.entries = slices.Delete(s.entries, n-1, n)
	}
}
