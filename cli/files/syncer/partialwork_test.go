package syncer

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lanjobs/task/folders/replaced"
)

// This file lets the user of a story leave work half done.

// textChecker is the Checker for the texts of a world. A whole result ends with a bracket. One that begins with "half" is intact, and
// only its source shows that it is too short. A source that ends with "…" may be cut off.
type textChecker struct {
	accepts bool
	onCheck func()
}

func (c textChecker) CheckResult(_ context.Context, result, source string) Doubt {
	if c.onCheck != nil {
		c.onCheck()
	}
	data, _ := os.ReadFile(result)
	switch text := string(data); {
	case text == "", text[0] == 'w' && !strings.HasSuffix(text, ")"):
		return Doubt{Damaged, "is cut off"}
	case strings.HasPrefix(text, "half") && source != "":
		return Doubt{Shorter, "is\tshorter"}
	}
	return Doubt{}
}

func (c textChecker) CheckSource(source string) Doubt {
	if text, _ := os.ReadFile(source); strings.HasSuffix(string(text), "…") {
		return Doubt{CutSource, "may be cut off"}
	}
	return Doubt{}
}

func (c textChecker) AcceptsCutSources() bool { return c.accepts }

// bringHalfWritten leaves what another program has begun in the place of a missing result.
func (s *story) bringHalfWritten(result, id string) {
	text := []string{"", "half" + id, "w(" + id}[s.rand.IntN(3)]
	s.tell("brings %q as %s", text, result)
	s.broken[text] = true
	s.writeAt(result, text, time.Unix(4e8+s.rand.Int64N(40)*1e8, 0))
}

// interruptACopy goes on with a copy of the results in which some are missing, cut off, or filled up with zeros.
func (s *story) interruptACopy() {
	if s.layout == inPlace {
		return
	}
	next := s.newFolder()
	s.tell("begins to copy %s to %s", s.cfg.Dir, next)
	s.copyTree(WithoutLinks(s.cfg.Dir), next, s.rand.IntN(2) == 0)
	s.cfg.Dir = next
	if s.layout == beside {
		s.in = next
	}
	texts := contentsIn(next)
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		whole := texts[name]
		if !s.delivered[whole] || replaced.Contains(name) {
			continue
		}
		part := whole[:1+s.rand.IntN(len(whole)-2)]
		text := []string{"", part, part + strings.Repeat("\x00", len(whole)-len(part)), whole, whole}[s.rand.IntN(5)]
		switch {
		case s.rand.IntN(8) == 0:
			s.tell("has not copied %s", name)
			s.remove(name)
		case text != whole && !strings.HasSuffix(text, ")"):
			s.tell("has copied %q of %s", text, name)
			s.broken[text] = true
			s.write(name, text)
		}
	}
}

// brokenResults returns the names of the files among the results that are not whole.
func (s *story) brokenResults() (names []string) {
	for name, text := range contentsIn(WithoutLinks(s.cfg.Dir)) {
		if s.broken[text] && !replaced.Contains(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (s *story) moveAwayBroken() {
	for _, name := range s.brokenResults() {
		s.tell("moves %s away", name)
		s.remove(name)
	}
}

func (s *story) playForDoubts() {
	s.checker = textChecker{}
	s.existing = map[string]bool{}
	s.large = s.rand.IntN(2) == 0
	for range 3 {
		s.troubledRuns(2)
		s.calmRun()
		s.interruptACopy()
		if s.rand.IntN(4) == 0 {
			s.tell("has not copied the record")
			s.remove(ManifestDir)
		}
		for range 3 {
			s.event()
		}
		s.moveAwayFiles("edit")
		s.lookAtTheDisks()
		doubts := s.checkDoubtsAreNamed()
		for i := range doubts {
			doubts[i].IsNew = false
		}
		if again := s.checkDoubtsAreNamed(); !slices.Equal(doubts, again) {
			s.t.Fatalf("the doubts were %v, and are %v\n%s", doubts, again, &s.said)
		}
		s.checkForceSettles()
		s.checkNothingIsLost()
	}
}

// checkDoubtsAreNamed fails unless a run fails or doubts each source with a broken result, and doubts no other. It returns the doubts.
func (s *story) checkDoubtsAreNamed() []Doubtful {
	sum := s.calmRun()
	broken, doubts := s.brokenResults(), s.plan.Doubts()
	isBroken := func(result string) bool { return slices.Contains(broken, filepath.Base(result)) }
	flagged := map[string]bool{}
	for _, d := range doubts {
		flagged[d.Item] = true
		if !isBroken(d.Result) {
			s.t.Fatalf("%+v is whole\n%s", d, &s.said)
		}
	}
	for _, step := range s.plan.Steps {
		hasFailed := step.Action == Refuse || strings.Contains(s.said.String()[s.runBegins:], step.Name+" failed")
		flagged[step.Name] = flagged[step.Name] || hasFailed
	}
	whole := 0
	for _, name := range s.sources() {
		if !flagged[name] && slices.ContainsFunc(s.resultsOf(name), isBroken) {
			s.t.Fatalf("%s counts as up to date, but %q are broken\n%s%s", name, broken, &s.said, s.read(s.recordName()))
		}
		if !flagged[name] {
			whole++
		}
	}
	if sum.Done != whole || sum.Doubtful != len(doubts) {
		s.t.Fatalf("%+v, but %d are whole and %v in doubt\n%s", sum, whole, doubts, &s.said)
	}
	return doubts
}

// checkForceSettles fails unless Force runs only what is in doubt or has failed, and leaves no doubt that a source could settle.
func (s *story) checkForceSettles() {
	before, started := s.calmRun(), s.started
	s.cfg.Force = true
	s.calmRun()
	s.cfg.Force = false
	if s.started-started > before.Doubtful+before.Failed {
		s.t.Fatalf("%d items have run after %+v\n%s", s.started-started, before, &s.said)
	}
	for _, d := range s.checkDoubtsAreNamed() {
		if d.Item != "" && !slices.Contains(s.badSources(), d.Item) {
			s.t.Fatalf("%+v is not settled\n%s%s", d, &s.said, s.read(s.recordName()))
		}
	}
}
