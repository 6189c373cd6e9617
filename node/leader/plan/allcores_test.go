package plan_test

import (
	"slices"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

func withCores(id string, cores, reserve int) task.NodeInfo {
	n := big(id)
	n.CPUs = cores
	n.Reserve = reserve
	n.Level = fsm.Level
	return n
}

// grantedTo returns the machine of each granted shard, in the order of their names.
func grantedTo(cs []fsm.Command) (nodes []task.NodeID) {
	for _, c := range cs {
		grant := c.(*fsm.Grant)
		for range grant.Shards {
			nodes = append(nodes, grant.Node)
		}
	}
	slices.Sort(nodes)
	return nodes
}

func TestTaskForAllCoresStartsIfNoMachineOffersEnough(t *testing.T) {
	pc, server := withCores("pc", 8, 0), withCores("server", 16, 0)
	refusing := server
	refusing.Refuses = []string{task.DefaultQueue}
	for name, c := range map[string]struct {
		machines []task.NodeInfo
		cores    int
		load     float64
		drained  task.NodeID
		want     []task.NodeID
	}{
		"one at a time":                  {machines: []task.NodeInfo{pc}, cores: 8, want: []task.NodeID{"pc"}},
		"nearly all cores":               {machines: []task.NodeInfo{pc}, cores: 7, want: []task.NodeID{"pc"}},
		"more than the cores":            {machines: []task.NodeInfo{pc}, cores: 9},
		"beside a smaller machine":       {machines: []task.NodeInfo{pc, withCores("pi", 4, 0)}, cores: 8, want: []task.NodeID{"pc"}},
		"an idle desktop":                {machines: []task.NodeInfo{pc}, cores: 8, load: 1.7, want: []task.NodeID{"pc"}},
		"a busy desktop":                 {machines: []task.NodeInfo{pc}, cores: 8, load: 7.5, want: []task.NodeID{"pc"}},
		"the owner's reserve":            {machines: []task.NodeInfo{withCores("pc", 8, 20)}, cores: 8},
		"a larger machine":               {machines: []task.NodeInfo{pc, server}, cores: 8, want: []task.NodeID{"server"}},
		"a larger machine that is away":  {machines: []task.NodeInfo{pc, server}, cores: 8, drained: "server"},
		"a larger machine that does not": {machines: []task.NodeInfo{pc, refusing}, cores: 8, want: []task.NodeID{"pc"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBoard(t, c.machines...)
			if c.drained != "" {
				b.apply(&fsm.SetNode{Node: c.drained, Action: fsm.NodeDrain})
			}
			b.submit("j", asking(task.Resources{MilliCPU: c.cores * 1000}, 3), 50)
			got := grantedTo(plan.Place(b.viewOf(task.Load{CPU: c.load, MemFreeMB: 16 << 10})))
			if !slices.Equal(got, c.want) {
				t.Errorf("granted to %v, want %v", got, c.want)
			}
		})
	}
}

func TestBroadcastForAllCoresRunsAlsoOnTheSmallerMachine(t *testing.T) {
	b := newBoard(t, withCores("pc", 8, 0), withCores("server", 16, 0))
	everywhere := asking(task.Resources{MilliCPU: 8000}, 0)
	everywhere.Broadcast = true
	b.submit("j", everywhere, 50)
	got := grantedTo(plan.Place(b.viewOf(task.Load{})))
	if !slices.Equal(got, []task.NodeID{"pc", "server"}) {
		t.Errorf("granted to %v", got)
	}
}

func TestOnlyTasksWithoutASlotStartBesideOneThatHasAllCores(t *testing.T) {
	b := newBoard(t, withCores("pc", 8, 0))
	b.submit("all", asking(task.Resources{MilliCPU: 8000}, 1), 50)
	b.commit(plan.Place(b.viewOf(task.Load{})))
	busy := task.Load{CPU: 8, MemFreeMB: 16 << 10}
	b.submit("plain", asking(task.Resources{}, 1), 50)
	if n := granted(plan.Place(b.viewOf(busy))); n != 0 {
		t.Errorf("%d plain tasks start", n)
	}
	b.submit("slotless", asking(task.Resources{NoSlot: true}, 1), 50)
	if n := granted(plan.Place(b.viewOf(busy))); n != 1 {
		t.Errorf("%d tasks without a slot start", n)
	}
}

func TestSmallTasksDoNotStarveOneForAllCores(t *testing.T) {
	y := newYard(t, 1, withCards("pc"))
	y.otherCPU = 1
	y.submit("small", stageAsking(10_000, task.Resources{}), 50)
	for range 100 {
		y.second()
	}
	y.submit("all", stageAsking(1, task.Resources{MilliCPU: 16_000}), 50)
	for second := 0; !y.started("all"); second++ {
		y.second()
		if second > 660 {
			t.Fatal("the task for all cores still waits")
		}
	}
}
