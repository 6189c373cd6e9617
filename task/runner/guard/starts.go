package guard

import "sync"

// starts holds the attempts that may start, until a spawner is free. add never waits, so it may be called with guard.mu. The node bounds
// the number of attempts.
type starts struct {
	mu      sync.Mutex
	added   sync.Cond
	waiting []*attempt
}

func newStarts() *starts {
	s := &starts{}
	s.added.L = &s.mu
	return s
}

func (s *starts) add(a *attempt) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting = append(s.waiting, a)
	s.added.Signal()
}

// next waits for an attempt and removes it.
func (s *starts) next() *attempt {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.waiting) == 0 {
		s.added.Wait()
	}
	a := s.waiting[0]
	s.waiting = s.waiting[1:]
	return a
}
