package syncer

import (
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
)

// wantAccepted runs once with --accept, and checks that no job runs and that the next run agrees.
func (w *world) wantAccepted(want Summary, names ...string) {
	w.t.Helper()
	w.accept = names
	w.wantRun(want)
	w.accept = nil
	w.wantRun(want)
}

// emptiedWorld has two results that have become empty.
func emptiedWorld(t *testing.T) *world {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.write("b.src", "2")
	w.wantRun(Summary{Done: 2, Made: 2, Jobs: 1})
	w.write("a.out", "")
	w.write("b.out", "")
	w.wantRun(Summary{Doubtful: 2})
	return w
}

func TestAcceptSettlesAFileASourceOrAFolder(t *testing.T) {
	emptiedWorld(t).wantAccepted(Summary{Done: 1, Doubtful: 1}, "a.out")
	emptiedWorld(t).wantAccepted(Summary{Done: 1, Doubtful: 1}, "a.src")
	emptiedWorld(t).wantAccepted(Summary{Done: 2}, ".")
}

func TestAcceptOfAFileWithoutDoubtFailsAndSettlesNothing(t *testing.T) {
	w := emptiedWorld(t)
	w.wantAccepted(Summary{Done: 1, Doubtful: 1}, "a.out")
	for _, name := range []string{"a.out", "typo.out"} {
		w.accept = []string{"b.out", name}
		if _, err := w.sync(); exit.Code(err) != exit.BadUsage || !strings.Contains(err.Error(), name) {
			t.Errorf("got %v, want a usage error that names %s", err, name)
		}
	}
	w.accept = nil
	w.wantRun(Summary{Done: 1, Doubtful: 1})
}

func TestAcceptanceHoldsForTheContentAlone(t *testing.T) {
	w := newWorld(t, "%.out")
	w.checker = textChecker{}
	w.write("a.src", "1")
	w.write("a.out", "half")
	w.wantAccepted(Summary{Done: 1}, "a.out") // in the run that adopts it
	w.write("a.out", "half")                  // as a copy of the folder does
	w.wantRun(Summary{Done: 1})
	w.write("a.out", "w(")
	w.wantRun(oneDoubtful)
	w.remove("a.src")
	w.wantRun(oneDoubtful)
	w.wantAccepted(Summary{}, "a.out")
}

func TestAcceptSettlesACutSourceAndAStoppedTask(t *testing.T) {
	madeInDoubt := Summary{Doubtful: 1, Made: 1, MadeInDoubt: 1, Jobs: 1}
	w := newWorld(t, "%.out")
	w.checker = textChecker{}
	w.write("a.src", "1…")
	w.wantRun(madeInDoubt)
	w.wantAccepted(Summary{Done: 1}, "a.out")
	w.write("a.src", "22…")
	w.wantRun(madeInDoubt)

	w = newWorld(t, "%.out")
	w.stop = task.StopPipe
	w.write("a.src", "1")
	w.wantRun(madeInDoubt)
	w.wantAccepted(Summary{Done: 1}, "a.out")
}

func TestDoubtIsNewOnlyOnce(t *testing.T) {
	w := syncedWorld(t, "%.out")
	for range 2 {
		w.write("a.out", "")
		for _, want := range []bool{true, false} {
			w.wantRun(oneDoubtful)
			if got := w.plan.Doubts()[0].IsNew; got != want {
				t.Errorf("IsNew is %t, want %t", got, want)
			}
		}
		w.write("a.out", "mended")
		w.wantRun(Summary{Done: 1})
	}
}
