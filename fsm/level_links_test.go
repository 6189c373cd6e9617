package fsm

import (
	"testing"

	"lanjobs/task"
)

var absoluteLink = task.CheckpointLink{Name: "latest", Text: "model", Base: task.LinkFromDir}

// absoluteLinks adds a checkpoint with a link that was absolute.
func (w laterWork) absoluteLinks() {
	st := stage("main", 1)
	st.CheckpointFiles = []string{"*"}
	w.must(submit("jabsolute", st))
	l := w.lease("jabsolute", 0)
	c := checkpointWith(0, l.Fence, 1, file("latest", "7"), file("model", "7"))
	c.Ref = l.Ref
	c.Files.Links = []task.CheckpointLink{absoluteLink}
	w.must(c)
}

func TestAbsoluteLinkNeedsItsLevel(t *testing.T) {
	l := checkpointedJob(t, []string{"*"})
	c := checkpointWith(0, l.one("j1", 0, 0), 1, file("latest", "7"), file("model", "7"))
	c.Files.Links = []task.CheckpointLink{absoluteLink}
	l.ok(0, c)
	if command, state := NeedOf(c).Level, l.s.NeededLevel(); command != task.AbsoluteLinks.Level || state != command {
		t.Errorf("the command needs level %d, and the state level %d", command, state)
	}
}
