package plan_test

import (
	"testing"

	"lanjobs/node/leader/plan"
)

// The two jobs have the same stage, and each has its own limit.
func TestStageLimitPerMachine(t *testing.T) {
	f := newFarm(t, withCards("leader"), withCards("nas"), withCards("pc"))
	stage := gpuStage(9, 0)
	stage.PerMachine = 1
	f.submitTo("default", "a", stage)
	f.submitTo("default", "b", stage)
	f.step()
	for range 2 {
		f.step()
		for _, n := range f.s.Nodes.All() {
			if held := f.s.Leases.Of(n.Info.ID); len(held) != 2 || held[0].Seq == held[1].Seq {
				t.Fatal(f.running())
			}
		}
		if r := f.why("a"); r.Kind != plan.KindStageLimit {
			t.Error(r)
		}
		if f.step(f.leases()...); len(f.leases()) != 6 {
			t.Fatalf("the entry that ends shards must start the next ones: %v", f.running())
		}
	}
}
