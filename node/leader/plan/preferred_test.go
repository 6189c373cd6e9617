package plan_test

import (
	"fmt"
	"testing"

	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

func TestShardsAwaitAPreferredMachineThatIsAboutToAsk(t *testing.T) {
	betweenPolls := plan.Presence{Heard: true, Returning: true}
	for _, c := range []struct {
		name         string
		pc           plan.Presence // it has 4 slots
		balance      task.Balance
		queueLimit   int
		jobs, shards int
		elsewhere    int
	}{
		{"between two polls", betweenPolls, task.BalanceLeastLoaded, 0, 1, 4, 0},
		{"round-robin", betweenPolls, task.BalanceRoundRobin, 0, 1, 4, 0},
		{"on its way to a new leader", plan.Presence{Returning: true}, task.BalanceLeastLoaded, 0, 1, 1, 0},
		{"more shards than it has slots", betweenPolls, task.BalanceLeastLoaded, 0, 1, 7, 3},
		{"more jobs than it has slots", betweenPolls, task.BalanceLeastLoaded, 0, 7, 1, 3},
		{"no job overtakes in a limited queue", betweenPolls, task.BalanceLeastLoaded, 1, 7, 1, 0},
		{"it asks for nothing", plan.Presence{Heard: true}, task.BalanceLeastLoaded, 0, 1, 2, 2},
		{"modulo ignores the preference", betweenPolls, task.BalanceModulo, 0, 1, 1, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newBoard(t, plantest.Node("leader"), plantest.Node("nas"), plantest.Node("pc", task.KV{Name: "ssd", Value: "true"}))
			b.queue("default", c.balance, c.queueLimit)
			st := plantest.Stage("s", c.shards, 5000)
			st.Prefer = []task.Requirement{{Label: "ssd", Op: task.OpExists}}
			for i := range c.jobs {
				b.submit(fmt.Sprint("j", i), st, 50)
			}
			v := b.viewOf(task.Load{})
			v.Nodes["pc"] = c.pc
			if got := granted(plan.Place(v)); got != c.elsewhere {
				t.Errorf("%d shards start elsewhere, want %d", got, c.elsewhere)
			}
			if waits := c.elsewhere < c.jobs*c.shards; v.Memory.LeavesSlotFree() != waits {
				t.Errorf("HoldsBack is %v, want %v", !waits, waits)
			}
		})
	}
}
