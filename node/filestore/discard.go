package filestore

import (
	"time"

	"lanjobs/task"
)

// shortPromise is how long a promise protects a file of a removed job. Most such promises were made for that very job.
const shortPromise = 10 * time.Second

// Expect is Promise for the files of a job that is about to be submitted or retried.
func (s *Store) Expect(sums ...task.Sum) {
	now := s.cfg.Clock.Awake()
	for _, sum := range sums {
		s.update(sum, func(e *entry) { e.used, e.promised, e.expected = now, now+PromiseFor, now+PromiseFor })
	}
}

// Discard deletes a file of a removed job. asked is when the caller asked the leader, who then said that no other job has the file, and
// ended is when the job ended, both by Clock.Awake. If another job may be about to need the file, it stays, and Discard returns after how
// long to ask again. Otherwise it returns 0.
func (s *Store) Discard(sum task.Sum, ended, asked time.Duration) (again time.Duration) {
	s.update(sum, func(e *entry) {
		if e.writing {
			again = shortPromise
		}
	})
	s.remove(sum, func(e *entry) bool {
		switch {
		case e.pins > 0:
			again = shortPromise
		case e.expected > asked && e.expected-PromiseFor > ended: // this promise is for a later job
			again = e.expected - asked
		case e.promised > asked:
			again = max(e.promised-PromiseFor+shortPromise-asked, 0)
		}
		return again == 0 && (e.whole || e.size > 0)
	})
	return again
}
