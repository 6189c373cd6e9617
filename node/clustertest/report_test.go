package clustertest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file has what a failed simulation prints.

const (
	shownLogLines = 400 // of all machines together
	shownStages   = 20
	shownColumns  = 400
)

// computerID matches the id of a computer in a classroom, which ends in its number. The report calls the third one m3, as a home does.
var computerID = regexp.MustCompile(`[0-9a-f]{8}-0000-4000-8000-0*(\d+)`)

func (d *diary) report() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	lines := []string{fmt.Sprintf("seed %d, up to the first failure, in virtual time:", d.seed)}
	lines = append(lines, section(keptSteps, &d.steps, &d.changes)...)
	lines = append(lines, section(keptEvents, &d.events)...)
	for _, log := range d.logs {
		lines = append(lines, section(shownLogLines/len(d.logs), log)...)
	}
	lines = append(lines, d.ending...)
	return strings.Join(task.Map(lines, shortenLine), "\n")
}

func shortenLine(line string) string {
	return fmt.Sprintf("%.*s", shownColumns, computerID.ReplaceAllString(line, "m$1"))
}

// section returns a heading and the last n lines of each chapter, in the order in which they were written.
func section(n int, chapters ...*chapter) []string {
	var titles []string
	var lines []diaryLine
	for _, c := range chapters {
		shown := lastOf(c.lines, n)
		titles = append(titles, fmt.Sprintf("%s (%d of %d lines)", c.title, len(shown), c.written))
		lines = append(lines, shown...)
	}
	slices.SortFunc(lines, func(a, b diaryLine) int { return a.number - b.number })
	text := []string{strings.Join(titles, ", ") + ":"}
	for _, line := range lines {
		text = append(text, fmt.Sprintf("%10.3fs  %s", line.at.Seconds(), line.content))
	}
	return text
}

// closeDiary ends the diary. It must be called before the test switches its machines off.
func (c *cluster) closeDiary() {
	var ending []string
	if c.diary.hasFailed() {
		ending = c.describeState()
	}
	c.diary.close(ending)
}

// describeState returns the view of each machine, and the newest ledger.
func (c *cluster) describeState() []string {
	lines := []string{fmt.Sprintf("the machines at the end of the test, at %.3fs:", time.Since(c.diary.began).Seconds())}
	var newest uint64
	var ledger []string
	for _, m := range c.machines {
		if m.core == nil {
			lines = append(lines, fmt.Sprintf("  %s is off", m.id))
			continue
		}
		var applied uint64
		m.core.Ledger.Read(func(s *fsm.State) {
			applied = s.Index
			if applied > newest {
				newest = applied
				ledger = describeLedger(s)
			}
		})
		lines = append(lines, fmt.Sprintf("  %s runs=%v leads=%v leader=%q voters=%v index=%d worker=%+v",
			m.id, m.clock.Runs(), m.core.Raft.Leads(), m.core.Raft.LeaderID(), m.core.Raft.Voters(), applied, m.core.Worker().Status()))
	}
	return append(lines, ledger...)
}

func describeLedger(s *fsm.State) []string {
	lines := []string{fmt.Sprintf("the newest ledger, with index %d, term %d and clock %d:", s.Index, s.Cluster.Term, s.Clock)}
	for _, n := range s.Nodes.All() {
		lines = append(lines, fmt.Sprintf("  %s incarnation=%d online=%v leases=%d", n.Info.ID, n.Incarnation, n.Online, len(s.Leases.Of(n.Info.ID))))
	}
	var stages []string
	for seq := range s.Jobs.NextSeq() {
		j := s.Jobs.BySeq(seq)
		if j == nil || j.State == task.JobSucceeded {
			continue
		}
		for i := range j.Stages {
			stages = append(stages, fmt.Sprintf("  job %s stage %d %s %+v", j.ID, i, j.Stages[i].State, j.Stages[i].Counts))
		}
	}
	return append(lines, lastOf(stages, shownStages)...)
}

func TestReportTellsWhatHasHappened(t *testing.T) {
	runSeed(t, 42, 3, func(*cluster) {}, func(c *cluster) {
		old := c.leader()
		c.net.Isolate(old.id)
		time.Sleep(5 * time.Second) // the leader steps down
		report := c.diary.report()
		timeline, details, _ := strings.Cut(report, c.diary.events.title)
		for _, want := range append([]string{"seed 42", string(old.id) + " is isolated"}, leadershipMessages...) {
			if !strings.Contains(timeline, want) {
				t.Errorf("the timeline lacks %q", want)
			}
		}
		for _, want := range []string{string(task.EventNodeRegister), "log of n3", "DEBUG"} {
			if !strings.Contains(details, want) {
				t.Errorf("the details lack %q", want)
			}
		}
	})
}

// failingTest is a test whose failure and output can be examined.
type failingTest struct {
	testing.TB
	hasFailed bool
	cleanup   func()
	output    string
}

func (f *failingTest) Failed() bool           { return f.hasFailed }
func (f *failingTest) Cleanup(cleanup func()) { f.cleanup = cleanup }
func (f *failingTest) Log(values ...any)      { f.output += fmt.Sprint(values...) }

func TestReportIsBoundedAndEndsAtTheFirstFailure(t *testing.T) {
	test := &failingTest{}
	d := newDiary(test, 1)
	synctest.Test(t, func(*testing.T) {
		d.begin()
		log := d.newLogger("n1")
		time.Sleep(time.Hour)
		log.Warn("the cause")
		for range 10 * keptSteps {
			d.note("a fault")
			log.Debug("a retry")
		}
		test.hasFailed = true
		log.Warn("a consequence")
	})
	test.cleanup()
	for text, want := range map[string]int{"3600.000s  WARN the cause": 1, "a fault": keptSteps, "a retry": keptRepeats, "a consequence": 0} {
		if got := strings.Count(test.output, text); got != want {
			t.Errorf("the report has %q %d times, want %d", text, got, want)
		}
	}
}
