package plan_test

import (
	"fmt"
	"math/rand"
	"slices"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

const gib = 1 << 10

func stageAsking(shards int, r task.Resources) task.StageSpec {
	st := plantest.Stage("s", shards, 3_600_000)
	st.Resources = r
	return st
}

// yard is the model: machines whose tasks use what they have booked, and end after some seconds. Heartbeats show the load late.
type yard struct {
	*farm
	random *rand.Rand
	ends   map[task.Fence]task.Millis
	loads  []map[task.NodeID]task.Load // of the last seconds, the oldest first
	// others is what other programs use on each machine.
	otherCPU    float64
	otherMemory int
}

const (
	longestTask = 8 // seconds
	loadLag     = 5 // seconds
	yardDisk    = 100 * gib
)

func newYard(t *testing.T, seed int64, nodes ...task.NodeInfo) *yard {
	y := &yard{farm: newFarm(t, nodes...), random: rand.New(rand.NewSource(seed)), ends: map[task.Fence]task.Millis{}}
	y.measure()
	y.load = func(id task.NodeID) task.Load { return y.loads[0][id] }
	return y
}

func (y *yard) measure() {
	now := map[task.NodeID]task.Load{}
	for _, n := range y.s.Nodes.All() {
		booked := y.s.Leases.Booked(n.Info.ID)
		now[n.Info.ID] = task.Load{CPU: min(float64(booked.MilliCPU)/1000+y.otherCPU, float64(n.Info.CPUs)),
			MemFreeMB: n.Info.MemoryMB - booked.MemoryMB - y.otherMemory, DiskFreeMB: yardDisk}
	}
	y.loads = append(y.loads[max(len(y.loads)-loadLag, 0):], now)
}

// second lets one second pass.
func (y *yard) second() {
	y.step(slices.DeleteFunc(y.leases(), func(l *fsm.Lease) bool {
		if y.ends[l.Fence] == 0 {
			y.ends[l.Fence] = y.s.Uptime + task.Millis(y.random.Intn(longestTask))*task.Second
		}
		return y.ends[l.Fence] > y.s.Uptime
	})...)
	y.measure()
}

func (y *yard) started(job task.JobID) bool { return y.s.Jobs.Get(job).Shard(0, 0).Tries > 0 }

// Small tasks never run out. A job that fits an idle machine starts anyway, when each step of the kept room has waited for one task.
func TestLargeJobsDoNotStarveForAnyResource(t *testing.T) {
	const patience = 3*longestTask + 2*loadLag
	waited := 0
	for seed := range int64(plantest.Seeds(t, 60)) {
		seed += tier.FirstSeed()
		r := rand.New(rand.NewSource(seed))
		pick := func(choices ...int) int { return choices[r.Intn(len(choices))] }
		var nodes []task.NodeInfo
		for _, name := range []string{"leader", "pc", "nas"}[:1+r.Intn(3)] {
			n := withCards(name, 12)
			n.CPUs, n.Slots = 8, pick(2, 4, 8, 16)
			nodes = append(nodes, n)
		}
		y := newYard(t, seed, nodes...)
		y.apply(&fsm.SetQueue{Name: "limited", Max: new(pick(0, 2, 5)), PerMachine: new(pick(0, 0, 2)), Balance: &task.Balances[r.Intn(len(task.Balances))]})
		submit := func(id string, priority int, st task.StageSpec) {
			if r.Intn(4) == 0 {
				st.Require = []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{nodes[r.Intn(len(nodes))].Name}}}
			}
			y.submitSpec(id, task.Spec{Queue: []string{"default", "limited"}[r.Intn(2)], Priority: priority, Stages: []task.StageSpec{st}})
		}
		for i := range 1 + r.Intn(3) {
			submit(fmt.Sprint("small", i), 10, stageAsking(1000, task.Resources{MilliCPU: pick(0, 0, 250, 2000), MemoryMB: pick(0, gib, 5*gib), DiskMB: pick(0, 0, 20*gib), MilliGPU: pick(0, 0, 250)}))
		}
		for range 10 {
			y.second()
		}
		large := task.Resources{MilliCPU: pick(0, 6000), MemoryMB: pick(0, 12*gib), DiskMB: pick(0, 0, 70*gib), MilliGPU: pick(0, 0, 1000)}
		submit("large", 100, stageAsking(1, large))
		for second := 0; !y.started("large"); second++ {
			if second > patience {
				t.Fatalf("seed %d: %+v still waits: %+v\nrunning: %s", seed, large, plan.Explain(y.view(), "large", 0, 0), y.running())
			}
			if second == 2 {
				waited++
			}
			if r.Intn(5) == 0 { // a new leader
				y.memory, y.others = plan.NewMemory(), plan.OtherLoad{}
			}
			y.second()
		}
	}
	if waited < plantest.Seeds(t, 60)/3 {
		t.Fatalf("only %d large jobs had to wait", waited)
	}
}

func TestLargeAndSmallJobsOfOnePriorityTakeTurns(t *testing.T) {
	y := newYard(t, 1, withCards("pc"))
	y.submit("small", stageAsking(1000, task.Resources{MemoryMB: 3 * gib}), 50)
	y.second()
	y.submit("large", stageAsking(1000, task.Resources{MemoryMB: 12 * gib}), 50)
	for range 200 {
		y.second()
	}
	for _, id := range []task.JobID{"small", "large"} {
		if counts := y.s.Jobs.Get(id).Stages[0].Counts; counts[task.ShardSucceeded] < 5 {
			t.Errorf("%s has %v", id, counts)
		}
	}
}

func TestOnlyWhatTheLargeJobNeedsIsReserved(t *testing.T) {
	f := newFarm(t, withCards("leader"), withCards("pc"))
	f.submit("old", stageAsking(4, task.Resources{MemoryMB: 5 * gib}), 10)
	f.step()
	f.submit("large", stageAsking(1, task.Resources{MemoryMB: 12 * gib}), 100)
	f.submit("small", stageAsking(9, task.Resources{MemoryMB: 2 * gib}), 10)
	f.submit("plain", stageAsking(2, task.Resources{}), 10)
	f.step()
	f.expect("[old@leader[] old@leader[] old@pc[] old@pc[] plain@pc[] plain@pc[] small@leader[]]")
	if r := plan.Explain(f.view(), "small", 0, 1)[1]; r.Kind != plan.KindKept || r.KeptFor != "large" {
		t.Errorf("small: %+v", r)
	}
	if r := plan.Explain(f.view(), "large", 0, 0); r[0].Keeps || !r[1].Keeps {
		t.Errorf("large: %+v", r)
	}
}

func TestNothingIsReservedBesideTheJobsOwnShard(t *testing.T) {
	f := newFarm(t, withCards("pc"))
	f.submit("large", stageAsking(9, task.Resources{MemoryMB: 8 * gib}), 100)
	f.step()
	f.submit("small", stageAsking(9, task.Resources{MemoryMB: 2 * gib}), 10)
	f.step()
	f.expect("[large@pc[] small@pc[] small@pc[]]")
}

func TestNothingIsReservedWhileOtherProgramsAreInTheWay(t *testing.T) {
	tier.Slow(t)
	for name, resources := range map[string][2]task.Resources{
		"processors": {{MilliCPU: 12_000}, {}},
		"memory":     {{MemoryMB: 12 * gib}, {MemoryMB: gib}},
	} {
		t.Run(name, func(t *testing.T) {
			y := newYard(t, 1, withCards("pc"))
			y.otherCPU, y.otherMemory = 4, 4*gib
			for range loadLag + 1 {
				y.second()
			}
			y.submit("large", stageAsking(1, resources[0]), 100)
			y.submit("small", stageAsking(10_000, resources[1]), 10)
			idle := 0
			for range 1000 {
				if y.second(); y.s.Leases.Len() == 0 {
					idle++
				}
			}
			if idle > 250 || y.started("large") {
				t.Fatalf("the machine stood idle for %d of 1000 seconds; large has started: %v", idle, y.started("large"))
			}
			y.otherCPU, y.otherMemory = 0, 0
			for second := 0; !y.started("large"); second++ {
				if y.second(); second > 660 {
					t.Fatal("the other programs have ended, and the large job still waits")
				}
			}
		})
	}
}

// The machine has room for 80 % of its memory, and the waiting job needs 45 %.
func TestSmallJobBackfillsWhatTheWaitingJobCannotUse(t *testing.T) {
	for _, c := range []struct {
		running []int // percent of the memory
		small   int
		starts  bool
	}{
		{[]int{45}, 1, true},
		{[]int{45, 1, 2}, 30, true},
		{[]int{25, 25, 25}, 5, true},
		{[]int{30, 10}, 6, false}, // the end of the second task would have been enough
		{[]int{40}, 38, false},
	} {
		machine := plantest.Node("a")
		machine.Slots, machine.MemoryMB = 8, 100_000
		b := newBoard(t, machine)
		percent := func(n int) task.StageSpec { return stageAsking(1, task.Resources{MemoryMB: n * 1000}) }
		for i, n := range c.running {
			b.submit(fmt.Sprint("long", i), percent(n), 50)
			b.apply(&fsm.Grant{Node: "a", Incarnation: 1, Job: task.JobID(fmt.Sprint("long", i)), Shards: []int{0}})
		}
		b.submit("large", percent(45), 50)
		b.submit("small", percent(c.small), 50)
		if got := b.place(8, plan.NewMemory()); (len(got) > 0) != c.starts {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
