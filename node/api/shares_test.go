package api

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestATaskThatRanAgainCountsOnceInTheShares(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: film\nshards: 2\nrun: echo\n")
	succeed := func(node task.NodeID, shard int) {
		fence := c.grant(node, id, 0, shard)[0]
		c.confirm(node, fence)
		report := task.Report{Job: id, Shard: shard, Fence: fence, Outcome: task.Outcome{End: task.EndExited}, Usage: task.Usage{Run: task.Second}}
		c.do(0, &fsm.Report{Node: node, Ended: []task.Report{report}})
	}
	succeed("n3", 0)
	succeed("n3", 1)
	c.do(0, &fsm.RetryJob{Job: id, Stage: "main", Shards: []task.Range{{}}, All: true})
	succeed("n1", 0)
	shares := c.details(id).Machines
	if len(shares) != 2 {
		t.Fatalf("shares: %+v", shares)
	}
	for _, s := range shares {
		if s.Done != 1 || s.Share != 0.5 {
			t.Errorf("%s has done one of two tasks: %+v", s.NodeName, s)
		}
	}
}
