package fsm

import (
	"slices"
	"testing"

	"lanjobs/task"
)

// revivedFiles adds a checkpoint with an open file that its task has deleted at a stop.
func (w laterWork) revivedFiles() {
	w.must(submit("jrevived", autoSaved(2)))
	l := w.lease("jrevived", 0)
	c := checkpointWith(0, l.Fence, 1, file("half", "7"))
	c.Ref = l.Ref
	c.Files.Open = []string{"half"}
	w.must(c, deleting(l, task.DeletedFile{Name: "half"}))
}

// deleting returns the report of a drained attempt that has deleted files.
func deleting(l *Lease, deleted ...task.DeletedFile) *Report {
	r := leaving(l, "")
	r.Ended[0].Outcome = task.Outcome{End: task.EndDrained}
	r.Ended[0].Deleted = deleted
	return r
}

func TestCheckpointMarksTheFilesThatAStopHasDeleted(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", autoSaved(2)))
	fence := l.one("j1", 0, 0)
	size := file("", "1").Size
	c := checkpointWith(0, fence, 1, file("closed", "1"), file("grown", "1"), file("log", "1"), file("open", "1"))
	c.Files.Open = []string{"log", "open"}
	atStop := checkpointWith(0, fence, 2, file("log", "2"))
	atStop.AfterStop = true
	deleted := []task.DeletedFile{{Name: "closed", GrownTo: size}, {Name: "grown", GrownTo: size + 1}, {Name: "open"}, {Name: "unsaved"}}
	l.ok(0, c, atStop, deleting(l.s.Leases.Get(fence), deleted...))
	if got := l.shard("j1", 0, 0).ResumesWith().Revived; len(got) > 0 {
		t.Errorf("a save without the files revives %+v", got)
	}
	for range 2 {
		l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), 1))
	}
	l.ok(0, deleting(l.s.Leases.Get(l.one("j1", 0, 0)), task.DeletedFile{Name: "grown"}))
	want := []task.RevivedFile{{Name: "grown"}, {Name: "open"}}
	if got := reread(t, l.s).Jobs.Get("j1").Shard(0, 0).ResumesWith().Revived; !slices.Equal(got, want) {
		t.Errorf("the earlier checkpoint revives %+v", got)
	}
}
