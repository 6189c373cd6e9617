package admission

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport/join"
)

func TestMachineJoinsIfItWorksAtTheClustersLevel(t *testing.T) {
	const oldest = task.OldestLevel
	for _, c := range []struct {
		cluster, oldest, newest int
		joins                   bool
	}{
		{cluster: oldest, oldest: 1, newest: oldest, joins: true},
		{cluster: oldest, oldest: oldest, newest: fsm.Level + 1, joins: true},
		{cluster: 1, oldest: oldest, newest: fsm.Level, joins: true}, // a sleeping old member keeps nobody out
		{cluster: oldest + 1, oldest: 1, newest: oldest},
		{cluster: oldest, oldest: oldest + 1, newest: fsm.Level + 1},
		{cluster: oldest - 1, oldest: 1, newest: oldest - 1}, // it could read the ledger, but is too old for the leader
		{cluster: 1, oldest: 1},                              // the first release sends one level
		{cluster: 1, oldest: 3},                              // version 0.0.1
	} {
		s := fsm.New()
		s.ApplyEntry(1, &fsm.Entry{Commands: []fsm.Command{&fsm.RegisterNode{Info: task.NodeInfo{ID: "a", Slots: 1, Level: c.cluster}, Incarnation: 1}}})
		if err := checkVersion(s, &join.Request{Info: task.NodeInfo{Level: c.oldest}, NewestLevel: c.newest}); (err == nil) != c.joins {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
