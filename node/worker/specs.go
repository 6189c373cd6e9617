package worker

import (
	"container/list"
	"context"
	"encoding/json"
	"errors"
	"sync"

	"lanjobs/task"
)

// errBadSpec is the error of a spec from the leader that cannot be read.
var errBadSpec = errors.New("unreadable spec")

// specs caches the specs of jobs, so that a start costs no round trip. All shards of a job, and all jobs of the same file, share one; it
// never changes. The cache is bounded by number and by the size of the JSON, and drops the spec that was unused for longest.
type specs struct {
	mu    sync.Mutex
	byKey map[string]*specEntry // guarded by mu, like all below
	used  *list.List            // of *specEntry, most recently used first; without pending fetches
	bytes int
}

// specKey returns the key of an assignment's spec: its digest, or the job if the leader did not send one.
func specKey(a *task.Assignment) string {
	if a.SpecDigest != "" {
		return a.SpecDigest
	}
	return string(a.Job)
}

// specEntry is a cached spec, or a pending fetch that all callers share.
type specEntry struct {
	key  string
	done chan struct{} // closed when the fields below are set
	spec *task.Spec
	size int
	err  error
	at   *list.Element // nil while it is fetched
}

func newSpecs() *specs { return &specs{byKey: map[string]*specEntry{}, used: list.New()} }

// known returns the spec of an assignment if it is cached and contains the assignment's stage, and otherwise nil.
func (s *specs) known(a *task.Assignment) *task.Spec {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.byKey[specKey(a)]
	if e == nil || e.at == nil || a.Stage < 0 || a.Stage >= len(e.spec.Stages) {
		return nil
	}
	if s.used.Front() != e.at {
		s.used.MoveToFront(e.at)
	}
	return e.spec
}

// get returns the spec of an assignment and fetches it if necessary. Concurrent callers share one fetch. A failed fetch is not kept.
func (s *specs) get(ctx context.Context, a *task.Assignment, fetch func(context.Context, task.JobID) (*task.Spec, int, error)) (*task.Spec, error) {
	key := specKey(a)
	s.mu.Lock()
	if e := s.byKey[key]; e != nil {
		if e.at != nil {
			s.used.MoveToFront(e.at)
		}
		s.mu.Unlock()
		select {
		case <-e.done:
			return e.spec, e.err
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	e := &specEntry{key: key, done: make(chan struct{})}
	s.byKey[key] = e
	s.mu.Unlock()

	e.spec, e.size, e.err = fetch(ctx, a.Job)
	close(e.done)
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.err != nil {
		delete(s.byKey, key)
		return nil, e.err
	}
	s.keep(e)
	return e.spec, nil
}

// put takes a spec that came with assignments. One that cannot be read is fetched when it is needed, and its error is reported then.
func (s *specs) put(digest, text string) {
	spec := new(task.Spec)
	if digest == "" || json.Unmarshal([]byte(text), spec) != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byKey[digest] != nil {
		return
	}
	e := &specEntry{key: digest, done: make(chan struct{}), spec: spec, size: len(text)}
	close(e.done)
	s.byKey[digest] = e
	s.keep(e)
}

// keep adds an entry that has arrived, and drops the longest unused ones above the bounds. Callers hold mu.
func (s *specs) keep(e *specEntry) {
	e.at = s.used.PushFront(e)
	s.bytes += e.size
	for s.used.Len() > 1 && (s.used.Len() > maxSpecs || s.bytes > maxSpecBytes) {
		old := s.used.Remove(s.used.Back()).(*specEntry)
		s.bytes -= old.size
		delete(s.byKey, old.key)
	}
}
