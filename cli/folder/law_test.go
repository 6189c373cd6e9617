package folder

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
)

// story plays random events, also in the middle of runs, and knows what the user has written.
type story struct {
	*world
	rand    *rand.Rand
	inPlace bool
	sources map[string]string
	edits   map[string]string
}

func (s *story) event() {
	name := fmt.Sprintf("%c.src", 'a'+s.rand.IntN(5))
	result := s.resultsOf(name)[s.rand.IntN(len(s.results))]
	s.writes++
	text := fmt.Sprintf("%05d", s.writes)
	put := func(text string) { // the clock is wrong by years, in either direction
		s.sources[name] = text
		s.writeAt(name, text, time.Unix(s.rand.Int64N(20)*1e8+2*s.writes, 0))
	}
	switch n := s.rand.IntN(12); {
	case n < 4:
		put(text)
	case n < 6: // a copy begins or continues
		put(s.sources[name] + text)
	case n == 6:
		put("bad" + text)
	case n == 7:
		delete(s.sources, name)
		_ = os.Remove(s.path(name))
	case n == 8:
		clear(s.jobs)
	case s.inPlace || s.read(result) == "":
	case n == 9:
		s.edits[result] = "edit" + text
		s.write(result, s.edits[result])
	default:
		delete(s.edits, result)
		s.must(os.Remove(s.path(result)))
	}
}

// troubledRun is a run during which things happen, and which may end at any step.
func (s *story) troubledRun() {
	var cut error
	var onDisk string
	s.asleep = s.event
	s.between = func() error {
		if cut != nil {
			return cut
		}
		switch n := s.rand.IntN(16); {
		case n < 3:
			s.event()
		case n == 3:
			return errors.New("Ctrl-C")
		case n == 4:
			cut, onDisk = errors.New("power cut"), s.read(s.recordName())
		}
		return cut
	}
	if _, _ = s.sync(); cut != nil { // nothing later has reached the disk, except for half a line
		s.write(s.recordName(), cmp.Or(onDisk, header+"1\n")+"1234abcd\tdone\tw")
	}
	s.asleep, s.between = func() {}, func() error { return nil }
}

func TestOneMoreRunEqualsAFreshRun(t *testing.T) {
	seeds, _ := strconv.Atoi(os.Getenv("LANJOBS_SEEDS"))
	for seed := range cmp.Or(seeds, 90) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			results := [][]string{{"%.out", "%.log"}, {"%-small.src"}, {"%.src"}}[seed%3]
			s := &story{newWorld(t, results...), rand.New(rand.NewPCG(uint64(seed), 0)), seed%3 == 2, map[string]string{}, map[string]string{}}
			s.cfg.Force = s.inPlace
			s.placed = func(name, text string) {
				if source, is := s.sources[name]; s.edits[name] != "" || is && text != "w("+source+")" {
					t.Fatalf("%q replaces the user's %s, which has %q", text, name, s.read(name))
				}
			}
			for range 8 {
				for range s.rand.IntN(5) {
					s.event()
				}
				if !s.inPlace && s.rand.IntN(4) == 0 {
					s.work = fmt.Sprint("w", s.rand.IntN(2))
				}
				s.cfg.RetryFailed = s.rand.IntN(2) == 0
				s.troubledRun()
			}
			s.checkLaw()
		})
	}
}

func (s *story) checkLaw() {
	for name, text := range s.edits { // the user moves them away, as the message says
		s.wantFile(name, text)
		s.must(os.Remove(s.path(name)))
	}
	clear(s.edits)
	s.cfg.RetryFailed = true
	_, err := s.sync()
	s.must(err)
	var want Summary
	for name, text := range s.sources {
		if strings.Contains(text, "bad") {
			want.Failed++
			s.wantFile(name, text)
			continue
		}
		want.Done++
		for _, result := range s.resultsOf(name) {
			s.wantFile(result, s.work+"("+text+")")
		}
	}
	s.cfg.RetryFailed = false
	s.wantRun(want)
}
