package clustertest

import (
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// The cluster gets a new gossip key after each removal. The removed machine never gets that key, although it runs on.
func TestARemovedMachineDoesNotLearnTheNewGossipKey(t *testing.T) {
	tier.Slow(t)
	run(t, 4, func(c *cluster) {
		key := func(id task.NodeID) (key string) {
			c.machine(id).core.Ledger.Read(func(s *fsm.State) { key = string(s.Cluster.GossipKey) })
			return key
		}
		known := map[string]bool{key("n1"): true}
		for _, out := range []task.NodeID{"n4", "n3"} {
			if c.leader().id == out {
				out = "n1"
			}
			before := key(out)
			c.propose(&fsm.SetNode{Node: out, Action: fsm.NodeRemove})
			c.until(time.Minute, "there is another key", func() bool { return !known[key(c.leader().id)] })
			known[key(c.leader().id)] = true
			time.Sleep(time.Minute)
			if key(out) != before {
				t.Errorf("%s was removed and has the new key", out)
			}
		}
		if len(known) != 3 {
			t.Errorf("%d keys for 2 removals", len(known)-1)
		}
	})
}
