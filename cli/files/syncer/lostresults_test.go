package syncer

import "testing"

func TestItemWhoseResultIsRemovedDuringARunWaits(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write("b.src", "2")
	w.placed = func(_, _ string) { w.remove("a.out") }
	w.wantRun(Summary{Done: 1, Made: 1, Waiting: 1, Jobs: 1})
	w.wantWarning("a.src waits", "its result")
}
