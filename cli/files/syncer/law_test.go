package syncer

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/task/folders/replaced"
	"lanjobs/task/system/systemtest/tier"
)

func TestOneMoreRunEqualsAFreshRun(t *testing.T) {
	eachStory(t, (*story).playForResults)
	eachSweep(t, (*sweep).playForAnswers)
}

func TestNoRunDestroysAFile(t *testing.T) {
	eachStory(t, (*story).playForLosses)
	eachSweep(t, (*sweep).playForLosses)
}

func TestMovingRunsNothingAndRefusesNothing(t *testing.T) {
	eachStory(t, (*story).playMoves)
}

func TestUpToDateIsSaidOnlyOfWholeResults(t *testing.T) {
	for seed := range tier.Seeds(t, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			newStory(t, seed*int(layouts)+int(apart), t.TempDir()).playForDoubts()
		})
	}
}

func eachStory(t *testing.T, play func(*story)) {
	for seed := range tier.Seeds(t, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			play(newStory(t, seed, t.TempDir()))
		})
	}
}

// troubledRuns lets things happen between and during some runs.
func (s *story) troubledRuns(n int) {
	for range n {
		for range s.rand.IntN(5) {
			s.event()
		}
		if s.rand.IntN(3) == 0 {
			s.relocate()
		}
		if s.rand.IntN(6) == 0 {
			s.interruptACopy()
		}
		if s.layout != inPlace && s.rand.IntN(4) == 0 {
			s.work = fmt.Sprint("w", s.rand.IntN(2))
		}
		s.cfg.RetryFailed = s.rand.IntN(2) == 0
		s.troubledRun()
	}
}

// troubledRun is a run during which things happen, and which may end at any step.
func (s *story) troubledRun() {
	var cut error
	var onDisk string
	s.lookAtTheDisks()
	event := func() {
		s.checkNothingIsLost()
		s.event()
		s.lookAtTheDisks()
	}
	s.asleep = event
	s.refuses = func(string) error {
		if s.rand.IntN(16) == 0 {
			return os.ErrPermission
		}
		return nil
	}
	s.between = func() error {
		if cut != nil {
			return cut
		}
		switch n := s.rand.IntN(16); {
		case n < 3:
			event()
		case n == 3:
			return errors.New("Ctrl-C")
		case n == 4:
			cut, onDisk = errors.New("power cut"), s.read(s.recordName())
		}
		return cut
	}
	s.tell("runs %s", s.work)
	_, _ = s.sync()
	s.checkNothingIsLost()
	if cut != nil { // nothing later has reached the disk, except for half a line
		s.write(s.recordName(), cmp.Or(onDisk, header+"1\n")+"1234abcd\tdone\tw")
	}
	s.asleep, s.between, s.refuses = func() {}, func() error { return nil }, func(string) error { return nil }
}

func (s *story) playForResults() {
	s.large = s.rand.IntN(2) == 0
	for _, runs := range []int{1, 2, 4, 1} {
		s.troubledRuns(runs)
		s.checkResults()
	}
}

func (s *story) playForLosses() {
	s.existing = map[string]bool{}
	s.large = s.rand.IntN(2) == 0
	s.troubledRuns(8)
}

// lookAtTheDisks notes all texts in the library, if the story checks for losses. Its old copies do not count: people throw them away.
func (s *story) lookAtTheDisks() {
	if s.existing == nil {
		return
	}
	s.existing = map[string]bool{}
	for _, dir := range []string{s.in, s.cfg.Dir} {
		for _, text := range contentsIn(WithoutLinks(dir)) {
			s.existing[text] = true
		}
	}
}

// checkNothingIsLost fails if a text is gone since the last look. Only an empty file needs no copy.
func (s *story) checkNothingIsLost() {
	before := s.existing
	s.lookAtTheDisks()
	for text := range before {
		if text != "" && !s.existing[text] {
			s.t.Fatalf("%q is lost\n%s%s", text, &s.said, s.read(s.recordName()))
		}
	}
}

func (s *story) playMoves() {
	for range 3 {
		s.troubledRuns(2)
		s.moveAwayFiles("edit")
		s.moveAwayBroken()
		s.moveAwayRivals()
		before := s.calmRun()
		if before.Failed > len(s.badSources())+s.twins() { // a file of the user's is in the way
			s.moveAwayFiles("mine")
			before = s.calmRun()
		}
		for range 1 + s.rand.IntN(3) {
			s.relocate()
		}
		started := s.started
		after := s.calmRun()
		retried := len(s.badSources())
		sameFiles := after.Done+after.Failed == before.Done+before.Failed // new dates may let it adopt a result for one that has failed
		if s.started-started > retried || after.Made > 0 || after.Failed > before.Failed || !sameFiles {
			s.t.Fatalf("before: %+v\nafter: %+v\n%s%s", before, after, &s.said, s.read(s.recordName()))
		}
	}
}

// calmRun is a typed run during which nothing happens.
func (s *story) calmRun() Summary {
	s.cfg.RetryFailed = true
	s.tell("runs %s calmly", s.work)
	s.runBegins = s.said.Len()
	sum, err := s.sync()
	s.must(err)
	return sum
}

// moveAwayFiles removes the user's own files from among the results, as a message advises.
func (s *story) moveAwayFiles(kind string) {
	for name, text := range contentsIn(WithoutLinks(s.cfg.Dir)) {
		if strings.HasPrefix(text, kind) && !replaced.Contains(name) {
			s.tell("moves %s away", name)
			s.remove(name)
		}
	}
}

var rivalNote = regexp.MustCompile(`([^/\\ ]+?)['"]? is the result of .* old copy`)

// moveAwayRivals follows the advice for a copy of the library in which most files have changed since. That looks like a second library.
func (s *story) moveAwayRivals() {
	if !s.hasOldCopies {
		return
	}
	for range s.results {
		before := s.said.Len()
		s.calmRun()
		for _, match := range rivalNote.FindAllStringSubmatch(s.said.String()[before:], -1) {
			s.tell("moves %s away", match[1])
			s.remove(match[1])
		}
	}
}

func (s *story) badSources() []string {
	return slices.DeleteFunc(s.sources(), func(name string) bool { return !strings.Contains(s.read(name), "bad") })
}

// twins returns 1 if two sources have the same result, and otherwise 0.
func (s *story) twins() int {
	if s.ignoresCase && s.read("Scan.1.src") != "" && s.read("scan.2.src") != "" {
		return 1
	}
	return 0
}

// checkResults fails unless one run gives each source the results of a fresh run, and a further run does nothing.
func (s *story) checkResults() {
	s.moveAwayFiles("edit")
	s.moveAwayFiles("mine")
	s.moveAwayBroken()
	s.moveAwayRivals()
	if s.twins() > 0 {
		if sum := s.calmRun(); sum.Failed == 0 {
			s.t.Fatalf("two sources have one result: %+v\n%s", sum, &s.said)
		}
		s.remove("scan.2.src")
	}
	want := map[string]string{}
	for _, name := range s.sources() {
		want[name] = s.work + "(" + s.read(name) + ")"
		if s.layout == inPlace && s.delivered[s.read(name)] {
			want[name] = s.read(name)
		}
	}
	bad := s.badSources()
	s.calmRun()
	for name, text := range want {
		for _, result := range s.resultsOf(name) {
			if !slices.Contains(bad, name) {
				s.wantFile(result, text)
			}
		}
	}
	s.cfg.RetryFailed = false
	s.wantRun(Summary{Done: len(want) - len(bad), Failed: len(bad)})
}
