package why

import (
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
)

// upgradeAll gives each machine the newest feature level.
func (c *cluster) upgradeAll() {
	for id := range c.nodes {
		info := machineInfo(string(id))
		info.Level = fsm.Level
		c.do(&fsm.RegisterNode{Info: info, Incarnation: 1})
	}
}

func TestACancelledTaskOnASilentMachineDoesNotMove(t *testing.T) {
	c := newCluster(t, stage(nil))
	c.upgradeAll()
	c.grant("j", "b", 0)
	c.do(&fsm.CancelShards{RequestID: "cancel", Job: "j", Stage: "main", Shards: []task.Range{{}}})
	got := c.asStranger().Fates(c.state.Nodes.Get("b"))
	if !strings.Contains(got, "counts as stopped") {
		t.Errorf("got %q, want that it counts as stopped", got)
	}
}
