package fsm

import (
	"testing"

	"lanjobs/task"
)

// onlyVoter chooses a machine as the only voter, undoes that, and chooses it again.
func (w laterWork) onlyVoter() {
	id := w.s.Nodes.Members()[0].Info.ID
	w.must(&SetNode{Node: id, Action: NodeOnly}, &SetNode{Node: id, Action: NodeAuto}, &SetNode{Node: id, Action: NodeOnly})
}

func TestWhatEndsTheChoiceOfAnOnlyVoter(t *testing.T) {
	for _, c := range []struct {
		then Command
		want task.NodeID
	}{
		{&SetNode{Node: "a", Action: NodePromote}, "a"},
		{&SetNode{Node: "a", Action: NodeDrain}, "a"},
		{nodeAt("a", 2, Level), "a"},
		{&SetNode{Node: "b", Action: NodeAuto}, "a"},
		{&SetNode{Node: "b", Action: NodeRemove}, "a"},
		{&SetNode{Node: "b", Action: NodeOnly}, "b"},
		{&SetNode{Node: "a", Action: NodeAuto}, ""},
		{&SetNode{Node: "a", Action: NodeDemote}, ""},
		{&SetNode{Node: "a", Action: NodeLeave}, ""},
		{&SetNode{Node: "a", Action: NodeRemove}, ""},
		{&NewGeneration{}, ""},
	} {
		l := newLedger(t)
		l.ok(0, nodeAt("a", 1, Level), nodeAt("b", 1, Level), &SetNode{Node: "a", Action: NodeOnly}, c.then)
		s := reread(t, l.s)
		needsLevel := s.NeededLevel() == OnlyVoting.Level
		if s.Cluster.OnlyVoter != c.want || needsLevel != (c.want != "") {
			t.Errorf("after %+v: %q at level %d, want %q", c.then, s.Cluster.OnlyVoter, s.NeededLevel(), c.want)
		}
	}
}

func TestOnlyVoterWaitsForEveryMachinesUpgrade(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), nodeAt("old", 1, OnlyVoting.Level-1))
	results, _ := l.do(0, &SetNode{Node: "a", Action: NodeOnly})
	if results[0].Err == nil || l.s.Cluster.OnlyVoter != "" {
		t.Errorf("%q is chosen beside an old machine", l.s.Cluster.OnlyVoter)
	}
}

func TestReplacedOnlyVoterIsNoLongerPromoted(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("laptop", 1, Level), nodeAt("nas", 1, Level), &SetNode{Node: "laptop", Action: NodeOnly}, &SetNode{Node: "nas", Action: NodeOnly})
	if seat := l.s.Nodes.Get("laptop").Care.Seat; seat != "" {
		t.Errorf("the former only voter has the seat %q", seat)
	}
}
