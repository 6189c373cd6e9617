package view

import (
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestStatusNamesEachMachineThatIsTooOld(t *testing.T) {
	v := &View{State: fsm.New()}
	for name, level := range map[string]int{"oldest": fsm.Level - 2, "elder": fsm.Level - 1, "current": fsm.Level} {
		info := task.NodeInfo{ID: task.NodeID(name), Name: name, Version: "1", Slots: 4, Level: level}
		v.ApplyEntry(v.Index+1, &fsm.Entry{Commands: []fsm.Command{&fsm.RegisterNode{Info: info, Incarnation: 1}}})
	}
	var status apitype.ClusterView
	v.levels(&status)
	for name, want := range map[string]bool{"oldest": true, "elder": true, "current": false} {
		if strings.Contains(status.LevelSentence, name) != want {
			t.Errorf("%s in: %s", name, status.LevelSentence)
		}
	}
	if !slices.Equal(status.HeldBackBy, []string{apitype.HeldBack("oldest", "1")}) {
		t.Errorf("held back by %v", status.HeldBackBy)
	}
}

func TestTheOnlyVoterIsAwaySinceTheLeaderWasLost(t *testing.T) {
	e := voters([]Member{{ID: "mini", Role: RoleVoter, Away: 2 * time.Second}}, "nas", 12*time.Second)
	if got := e.awayFor("mini"); got != 12*time.Second {
		t.Errorf("mini is away for %s, want 12s", got)
	}
}
