package observe

import (
	"crypto/sha256"
	"fmt"
	"sync"
)

// maxSearched is how many filters are remembered. Beyond that all are forgotten, and the next query of each reads its events again.
const maxSearched = 1 << 14

// searched remembers, for the filters that have matched nothing, how far the audit log was read. A client that waits for a quiet job repeats
// one query, which would otherwise read all that other jobs have added since, each time. The zero value is ready to use.
type searched struct {
	mu   sync.Mutex
	upTo map[filterKey]Position
}

type filterKey [sha256.Size]byte

func (f Filter) key() filterKey { return sha256.Sum256(fmt.Appendf(nil, "%#v", f)) }

// end returns the position up to which a filter is known to match nothing.
func (s *searched) end(f Filter) Position {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.upTo[f.key()]
}

func (s *searched) note(f Filter, end Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.upTo == nil || len(s.upTo) == maxSearched {
		s.upTo = map[filterKey]Position{}
	}
	s.upTo[f.key()] = end
}
