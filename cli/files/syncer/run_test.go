package syncer

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"
)

var (
	oneMade    = Summary{Done: 1, Made: 1, Jobs: 1}
	oneRefused = Summary{Failed: 1, NewlyFailed: 1}
)

// syncedWorld has one source, whose results are up to date.
func syncedWorld(t *testing.T, results ...string) *world {
	w := newWorld(t, results...)
	w.write("a.src", "1")
	w.wantRun(oneMade)
	return w
}

func TestInterruptedRunInSeveralJobsRepeatsNothing(t *testing.T) {
	w := newWorld(t, "%.out")
	for i := range 5 {
		w.write(fmt.Sprint(i, ".src"), "1")
	}
	w.placed = func(_, _ string) { w.between = func() error { return errors.New("Ctrl-C") } }
	if sum, err := w.sync(); err == nil || sum.Waiting != 5 {
		t.Fatal(sum, err)
	}
	w.placed, w.between = func(_, _ string) {}, func() error { return nil }
	if w.wantRun(Summary{Done: 5, Made: 5, Jobs: 3}); w.started != 5 {
		t.Errorf("%d items were started", w.started)
	}
}

func TestFailureIsReportedOnce(t *testing.T) {
	w, failed := newWorld(t, "%.out"), Summary{Failed: 1, NewlyFailed: 1, Jobs: 1}
	w.write("a.src", "bad")
	w.wantRun(failed)
	w.wantRun(Summary{Failed: 1})
	w.cfg.RetryFailed = true
	w.wantRun(failed)
	w.cfg.RetryFailed = false
	w.write("a.src", "good")
	w.wantRun(oneMade)
}

func TestOnlySizeAndDateCauseARead(t *testing.T) {
	w := syncedWorld(t, "%.out")
	for _, text := range []string{"1", "2"} { // a new date alone, and then new content alone
		w.writeAt("a.src", text, time.Unix(5e8, 0))
		w.wantRun(Summary{Done: 1})
	}
}

func TestAdoption(t *testing.T) {
	source := time.Unix(1e9+1, 5e8)
	for newer, want := range map[time.Duration]Summary{time.Hour: {Done: 1}, 0: {Done: 1}, -1500 * time.Millisecond: {Done: 1}, -time.Second: oneRefused} {
		w := newWorld(t, "%.out")
		w.cfg.TrustsExisting = true
		w.writeAt("a.src", "1", source)
		w.writeAt("a.out", "mine", source.Add(newer))
		w.wantRun(want)
		w.wantFile("a.out", "mine")
	}
}

func TestEditedResultNeedsForce(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.writes-- // the edit keeps size and date
	w.write("a.out", "mine")
	w.wantRun(Summary{Done: 1})
	w.write("a.src", "2")
	w.wantRun(oneRefused)
	w.wantRun(Summary{Failed: 1})
	w.cfg.Force = true
	w.wantRun(oneMade)
}

func TestFileThatIsWrittenWaits(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.asleep = func() { w.write("a.src", "12") }
	w.wantRun(Summary{Waiting: 1})
	if w.asleep = func() {}; runtime.GOOS == "linux" {
		w.seesWriters = true
		stalled, err := os.OpenFile(w.path("a.src"), os.O_WRONLY, 0)
		w.must(err)
		w.wantRun(Summary{Waiting: 1})
		w.must(stalled.Close())
	}
	w.wantRun(oneMade)
}

func TestTwoSourcesDoNotShareAResult(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.1.src", "1")
	w.write("a.2.src", "2")
	w.wantRun(Summary{Done: 1, Made: 1, Jobs: 1, Failed: 1, NewlyFailed: 1})
	w.wantRun(Summary{Done: 1, Failed: 1})
	w.must(os.Remove(w.path("a.1.src")))
	w.wantRun(oneMade)
	w.wantFile("a.out", "w(2)")
}

func TestInvocationNoticesThatAnotherHasReplacedItsResult(t *testing.T) {
	w := syncedWorld(t, "%.out")
	for _, line := range []string{"x", "y", "x"} {
		w.cfg.ManifestKey, w.work = line, line
		w.wantRun(oneMade)
		w.wantFile("a.out", line+"(1)")
	}
}

func TestTwoInvocationsDoNotFeedEachOther(t *testing.T) {
	for _, result := range []string{"%-LINE.src", "%.src"} {
		w := syncedWorld(t, "%.out")
		w.cfg.Force, w.cfg.SecondPass = true, true
		for _, want := range []Summary{oneMade, {Done: 1}, {Done: 1}} {
			for _, line := range []string{"x", "y"} {
				w.cfg.ManifestKey, w.work, w.results = line, line, []string{strings.ReplaceAll(result, "LINE", line)}
				w.wantRun(want)
			}
		}
	}
}

func TestWorkInPlaceHappensOnceForEachContent(t *testing.T) {
	w := newWorld(t, "%.src")
	w.write("a.src", "1")
	w.wantRun(oneRefused)
	w.cfg.Force = true
	w.wantRun(oneMade)
	w.must(os.Rename(w.path("a.src"), w.path("b.src")))
	w.wantRun(Summary{Done: 1})
	w.write("a.src", "1") // the original comes back
	w.wantRun(Summary{Done: 2, Made: 1, Jobs: 1})
}

func TestSecondRunWaitsForTheFirst(t *testing.T) {
	w := syncedWorld(t, "%.out")
	first, err := Open(t.Context(), w.cfg)
	w.must(err)
	w.asleep = first.Close
	if w.wantRun(Summary{Done: 1}); !strings.Contains(w.said.String(), "waiting") {
		t.Error("it has not waited")
	}
}
