package filestore

import (
	"testing"
	"time"
)

func TestAFileOfARemovedJobStaysOnlyWhileAnotherMayNeedIt(t *testing.T) {
	const early, asked = PromiseFor, PromiseFor + 5*time.Minute
	sum := SumOfText("film")
	submitted := func(s *Store) { s.Claim("removed", sum); s.Release("removed", sum) }
	for name, c := range map[string]struct {
		at    time.Duration
		do    func(*Store)
		again time.Duration
	}{
		"sent for the removed job":           {early, submitted, 0},
		"a second copy":                      {early, func(s *Store) { s.Promise(sum) }, 0},
		"claimed before the removed job":     {early, func(s *Store) { s.Claim("slow", sum); submitted(s) }, discardAgain},
		"claimed by a client without an id":  {early, func(s *Store) { submitted(s); s.Claim("", sum) }, discardAgain},
		"claimed by a client that is gone":   {asked - PromiseFor, func(s *Store) { s.Claim("gone", sum) }, 0},
		"submitted after the leader's reply": {asked, submitted, discardAgain},
		"a result that is being recorded":    {asked - time.Second, func(s *Store) { s.Promise(sum) }, discardAgain - time.Second},
		"in use":                             {0, func(s *Store) { s.Pin(sum) }, discardAgain},
	} {
		clock := &handClock{}
		s := open(t, Config{Clock: clock})
		if err := put(s, "film", 4); err != nil {
			t.Fatal(err)
		}
		clock.now = c.at
		c.do(s)
		clock.now = asked
		if again := s.Discard(sum, asked); again != c.again || s.Has(t.Context(), sum) != (c.again > 0) {
			t.Errorf("%s: ask again after %s, want %s; stored: %v", name, again, c.again, s.Has(t.Context(), sum))
		}
	}
}
