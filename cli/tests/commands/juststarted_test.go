package commands

import (
	"testing"
	"testing/synctest"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task/format/apitype"
)

func TestRunOnANodeThatHasJustStartedBuildsTheSameJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.api.view.Nodes = append(b.api.view.Nodes, apitype.NodeView{Name: "nas", Slots: 1})
		for _, b.api.justStarted = range []bool{false, true} {
			b.expect(exit.Done, "run", "--detach", "--", "enc")
		}
		if usual, got := b.api.jobs[0].spec.Source, b.api.jobs[1].spec.Source; got != usual {
			t.Errorf("the job is\n%s\nand at other times\n%s", got, usual)
		}
	})
}
