package apitype

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestVersionProblemNamesTheOldMachine(t *testing.T) {
	for name, x := range map[string]struct {
		level        int
		leader, self task.NodeID
		version      string // of the answering member
		says         string // "" if there is no problem
	}{
		"an old leader":            {task.OldestLevel - 1, "nas", "pc", "new", "the leader nas runs lanjobs old"},
		"an old member answers":    {task.OldestLevel - 1, "pc", "nas", "old", "nas gets no work"},
		"that member was upgraded": {task.OldestLevel - 1, "pc", "nas", "new", "the level of nas"},
		"an old member sleeps":     {task.OldestLevel - 1, "pc", "pc", "new", "the level of nas"},
		"a leader that mixes":      {task.OldestLevel, "nas", "nas", "old", ""},
	} {
		v := ClusterView{Level: x.level, Leader: x.leader, Self: x.self, Version: x.version, HeldBackBy: []string{HeldBack("nas", "old")},
			Nodes: []NodeView{{ID: "nas", Name: "nas", Version: "old"}, {ID: "pc", Name: "pc", Version: "new"}}}
		said := ""
		if p := v.VersionProblem(); p != nil {
			said = p.Detail
		}
		if (said == "") != (x.says == "") || !strings.Contains(said, x.says) {
			t.Errorf("%s: %q", name, said)
		}
	}
}
