package filestore

import (
	"testing"
	"time"
)

func TestAFileOfARemovedJobStaysOnlyWhileAnotherMayNeedIt(t *testing.T) {
	const ended, asked = time.Minute, 2 * time.Minute
	sum := SumOfText("film")
	for name, c := range map[string]struct {
		at    time.Duration
		do    func(*Store)
		again time.Duration
	}{
		"sent for the removed job":        {ended - time.Second, func(s *Store) { s.Expect(sum) }, 0},
		"copied after its end":            {ended + time.Second, func(s *Store) { s.Promise(sum) }, 0},
		"sent for a later job":            {ended + time.Second, func(s *Store) { s.Expect(sum) }, ended + time.Second + PromiseFor - asked},
		"a result that is being recorded": {asked - time.Second, func(s *Store) { s.Promise(sum) }, shortPromise - time.Second},
		"in use":                          {0, func(s *Store) { s.Pin(sum) }, shortPromise},
	} {
		clock := &handClock{}
		s := open(t, Config{Clock: clock})
		if err := put(s, "film", 4); err != nil {
			t.Fatal(err)
		}
		clock.now = c.at
		c.do(s)
		clock.now = asked
		if again := s.Discard(sum, ended, asked); again != c.again || s.Has(t.Context(), sum) != (c.again > 0) {
			t.Errorf("%s: ask again after %s, want %s; stored: %v", name, again, c.again, s.Has(t.Context(), sum))
		}
	}
}
