package syncer

import (
	"strings"
	"testing"
)

// markedWorld has three sources whose results another program has left empty, and the user trusts. The command
// leaves those empty that end with .ok.
func markedWorld(t *testing.T, results ...string) *world {
	w := newWorld(t, results...)
	w.cfg.RetryFailed, w.cfg.TrustsExisting = true, true
	w.leavesEmpty = func(name string) bool { return strings.HasSuffix(name, ".ok") }
	for _, item := range []string{"a.src", "b.src", "c.src"} {
		w.write(item, item)
		for _, name := range w.resultsOf(item) {
			w.write(name, "")
		}
	}
	return w
}

func TestMarkersAreNotInDoubtOnceTheCommandHasMadeOne(t *testing.T) {
	for _, adoptedEarlier := range []bool{false, true} {
		w := markedWorld(t, "%.ok")
		if adoptedEarlier {
			w.wantRun(Summary{Doubtful: 3})
		}
		w.write("d.src", "4")
		w.wantRun(Summary{Done: 4, Made: 1, Jobs: 1})
		w.cfg.Force = true
		w.wantRun(Summary{Done: 4})
	}
}

func TestMarkersDoNotExcuseOtherEmptyResults(t *testing.T) {
	w := markedWorld(t, "%.ok", "%.out")
	w.write("a.out", "whole")
	w.write("d.src", "4")
	w.wantRun(Summary{Done: 2, Doubtful: 2, Made: 1, Jobs: 1})
	w.wantRun(Summary{Done: 2, Doubtful: 2})
}

// As with grep, the empty files may have been left by a crash.
func TestEmptyResultsStayInDoubtIfOthersOfTheirKindHaveContent(t *testing.T) {
	w := markedWorld(t, "%.ok")
	w.write("a.ok", "a match")
	w.write("d.src", "4")
	w.wantRun(Summary{Done: 2, Doubtful: 2, Made: 1, Jobs: 1})
	w.wantRun(Summary{Done: 2, Doubtful: 2})
}

func TestEmptyResultOfAnEmptySourceShowsNoMarker(t *testing.T) {
	kinds := resultKinds{empty: map[string]bool{}}
	(&reviewer{plan: &Plan{}}).addKinds(kinds, 0, []snapshot{{path: "a.ok", sum: "delivered"}})
	if kinds.isMarker("") {
		t.Error("any command may make nothing of nothing")
	}
}

func TestFileThatTakesTheOutputOfACommandIsNoMarker(t *testing.T) {
	w := markedWorld(t, "%.ok")
	w.redirected = []string{".ok"}
	w.write("d.src", "4")
	w.wantRun(Summary{Done: 1, Doubtful: 3, Made: 1, Jobs: 1})
	w.cfg.Force = true
	w.wantRun(Summary{Done: 4, Made: 3, Jobs: 2})
}
