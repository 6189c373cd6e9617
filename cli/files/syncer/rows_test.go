package syncer

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// wantRuns runs some rows, and checks how many of them start.
func (s *sweep) wantRuns(want int, rows ...string) Summary {
	s.t.Helper()
	s.rows = rows
	before := s.started
	sum, err := s.sync()
	if got := s.started - before; got != want || err != nil {
		s.t.Fatalf("%d of %q ran, want %d: %v\n%s%s", got, rows, want, err, &s.said, s.read(s.recordName()))
	}
	return sum
}

func (s *sweep) wantPrinted(want ...string) {
	s.t.Helper()
	if !slices.Equal(s.printed, want) {
		s.t.Fatalf("printed %q, want %q", s.printed, want)
	}
}

func (s *sweep) textOfPacks() (all string) {
	for _, pack := range s.packs() {
		text, err := os.ReadFile(pack)
		s.must(err)
		all += string(text)
	}
	return all
}

func TestOnlyNewAndOutdatedRowsRun(t *testing.T) {
	s := newSweep(t, 0)
	s.write("b.src", "1")
	s.wantRuns(2, "a", "b")
	s.wantRuns(1, "c", "b")
	s.wantRuns(1, "b", "a", "c", "a")
	s.wantPrinted("w(b:1)#2", "w(a:)#1", "w(c:)#3", "w(a:)#4")
	s.write("b.src", "1") // only its date changes
	s.wantRuns(0, "a", "b")
	s.write("b.src", "bad")
	s.wantRuns(1, "a", "b")
	s.wantRuns(1, "a", "b")
	s.wantPrinted("w(a:)#1", "w(b:bad)#6")
}

func TestOutputOfAnEarlierCommandGoesWhenItsRowsHaveRunAgain(t *testing.T) {
	s := newSweep(t, 0)
	s.work = "old"
	s.wantRuns(3, "a", "b", "c")
	s.work = "new"
	s.wantRuns(2, "a", "b")
	if text := s.textOfPacks(); strings.Count(text, "old") != 1 {
		t.Errorf("only the row c is left of the earlier command, but the packs have %q", text)
	}
	s.wantRuns(1, "a", "b", "c")
	if text := s.textOfPacks(); strings.Contains(text, "old") || len(s.packs()) != 1 {
		t.Errorf("%d packs have %q", len(s.packs()), text)
	}
}

func TestRenamedListKeepsItsCachedOutput(t *testing.T) {
	s := newSweep(t, 0, "%.out")
	s.wantRuns(2, "a", "b")
	old := s.packs()[0]
	s.cfg.ManifestKey = "renamed"
	s.wantRuns(0, "a", "b")
	s.must(os.Remove(old))
	s.wantRuns(0, "b", "a")
	s.wantPrinted("w(b:)#2", "w(a:)#1")
}

func TestAdoptedRowRunsWhenItsOutputIsWanted(t *testing.T) {
	s := newSweep(t, 0, "%.out")
	s.write("a.out", "mine")
	if sum := s.wantRuns(0, "a"); sum.Failed != 1 || sum.WithoutOutput != 1 {
		t.Errorf("the user's file is not in the way: %+v", sum)
	}
	s.quiet, s.cfg.TrustsExisting = true, true
	if sum := s.wantRuns(0, "a"); sum.Done != 1 {
		t.Errorf("it is not adopted: %+v", sum)
	}
	s.quiet = false
	s.wantRuns(1, "a")
	s.wantKept("mine")
}

func TestRowsWithoutTheirFilesFailWithoutASearchForResults(t *testing.T) {
	s := newSweep(t, 0, "%.out")
	s.wantRuns(1, "a")
	for _, key := range []string{s.cfg.ManifestKey, "renamed"} {
		s.cfg.ManifestKey = key
		s.lacking, s.searches = true, 0
		if sum := s.wantRuns(0, "a", "b"); sum.NewlyFailed != 2 || s.searches > 0 {
			t.Errorf("%s: %+v after %d searches", key, sum, s.searches)
		}
		s.lacking = false
		s.wantRuns(0, "a")
	}
}

func TestEqualRowsCannotShareAResult(t *testing.T) {
	s := newSweep(t, 0, "%.out")
	if sum := s.wantRuns(1, "a", "a"); sum.Failed != 1 || !strings.Contains(s.said.String(), "cells in which these rows differ") {
		t.Errorf("%+v\n%s", sum, &s.said)
	}
}

func TestRowDoesNotReplaceItsOwnInput(t *testing.T) {
	s := newSweep(t, 0, "%.src")
	s.cfg.Force = true
	s.write("a.src", "1")
	s.wantRuns(0, "a")
	s.wantFile("a.src", "1")
}

// 0.7.0 would take a line with an answer for a damaged one.
func TestOnlyAManifestOfRowsHasVersion2(t *testing.T) {
	s := newSweep(t, 0)
	s.wantRuns(1, "a")
	files := syncedWorld(t, "%.out")
	if !strings.HasPrefix(s.read(s.recordName()), header+"2\n") || !strings.HasPrefix(files.read(files.recordName()), header+"1\n") {
		t.Errorf("rows:\n%sfiles:\n%s", s.read(s.recordName()), files.read(files.recordName()))
	}
}
