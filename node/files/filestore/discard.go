package filestore

import (
	"slices"
	"time"

	"lanjobs/task"
)

// discardAgain is how long Discard waits for a file that is in use, or that was promised just now.
const discardAgain = 10 * time.Second

// claim says that a client is about to submit a job with a file.
type claim struct {
	by    string
	until time.Duration // by Clock.Awake
}

// Claim protects from deletion, for some minutes, the files of a job that a client is about to submit. Unlike a promise, it also holds
// against Discard, until that client calls Release.
func (s *Store) Claim(by string, sums ...task.Sum) {
	s.changeClaims(by, sums, claim{by, s.cfg.Clock.Awake() + PromiseFor})
}

// Release ends the claims of a client, whose job is in the ledger now. It leaves a promise, because the leader may have been asked before.
func (s *Store) Release(by string, sums ...task.Sum) { s.changeClaims(by, sums) }

// changeClaims replaces the claims of a client, and forgets those that have expired.
func (s *Store) changeClaims(by string, sums []task.Sum, with ...claim) {
	now := s.cfg.Clock.Awake()
	for _, sum := range sums {
		s.update(sum, func(e *entry) {
			e.used, e.promised = now, now+PromiseFor
			e.claims = append(slices.DeleteFunc(e.claims, func(c claim) bool { return c.by == by || c.until <= now }), with...)
		})
	}
}

// Discard deletes a file of a removed job. asked is when the caller asked the leader, by Clock.Awake, who then said that no other job has
// the file. If another job may be about to need the file, it stays, and Discard returns after how long to ask again. Otherwise it returns 0.
func (s *Store) Discard(sum task.Sum, asked time.Duration) (again time.Duration) {
	s.update(sum, func(e *entry) {
		if e.writing {
			again = discardAgain
		}
	})
	s.remove(sum, func(e *entry) bool {
		switch promised := max(e.promised, e.expected); {
		case e.pins > 0 || e.heldUntil > asked || slices.ContainsFunc(e.claims, func(c claim) bool { return c.until > asked }):
			again = discardAgain
		case promised > asked: // above all, the leader's answer says nothing about what was promised after the question
			again = max(promised-PromiseFor+discardAgain-asked, 0)
		}
		return again == 0 && (e.whole || e.size > 0)
	})
	return again
}
