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

// withCards returns a machine with 16 slots, and GPUs of the given sizes in GiB.
func withCards(id string, sizes ...int) task.NodeInfo {
	n := task.NodeInfo{ID: task.NodeID(id), Name: id, Slots: 16, CPUs: 16, MemoryMB: 16 << 10, Level: fsm.Level}
	for i, gib := range sizes {
		n.GPUs = append(n.GPUs, task.GPU{Index: i, Vendor: task.GPUNvidia, ID: fmt.Sprint("GPU-", id, i), MemoryMB: gib << 10})
	}
	return n
}

func gpuStage(shards, milli int) task.StageSpec {
	st := plantest.Stage("s", shards, 300_000)
	st.Resources.MilliGPU = milli
	return st
}

// farm is a board whose leader keeps its memory. It fails the test if the ledger refuses a planned grant.
type farm struct {
	*board
	memory *plan.Memory
	others plan.OtherLoad
	load   func(task.NodeID) task.Load // what the heartbeat of a machine says
}

func newFarm(t *testing.T, nodes ...task.NodeInfo) *farm {
	return &farm{newBoard(t, nodes...), plan.NewMemory(), plan.OtherLoad{}, func(task.NodeID) task.Load { return task.Load{} }}
}

// view returns what the leader knows now.
func (f *farm) view() *plan.View {
	v := f.viewOf(task.Load{})
	for id, p := range v.Nodes {
		p.Load = f.load(id)
		v.Nodes[id] = p
	}
	v.OtherLoad = f.others
	return v
}

// step ends some leases and plans in one entry, a second after the last.
func (f *farm) step(ending ...*fsm.Lease) {
	f.t.Helper()
	v := f.view()
	f.others.Note(v)
	v.Memory, v.Now = f.memory, f.s.Clock.Add(task.Second)
	for _, l := range ending {
		v.Before = append(v.Before, &fsm.Report{Node: l.Node, Ended: []task.Report{{Job: l.Ref.Job, Shard: l.Ref.Shard, Fence: l.Fence, Outcome: task.Outcome{End: task.EndExited}}}})
		p := v.Nodes[l.Node]
		p.Ending++
		v.Nodes[l.Node] = p
	}
	commands := slices.Concat(v.Before, plan.Place(v))
	results, _ := f.s.ApplyEntry(f.s.Index+1, &fsm.Entry{Elapsed: task.Second, Commands: commands})
	for i, r := range results {
		if r.Err != nil || slices.Contains(r.Fences, 0) {
			f.t.Fatalf("the ledger refuses %+v: %v %v", commands[i], r.Err, r.Fences)
		}
	}
	if err := f.s.Check(); err != nil {
		f.t.Fatal(err)
	}
}

// leases returns all leases, the oldest first.
func (f *farm) leases() (all []*fsm.Lease) {
	f.s.Leases.Each(func(l *fsm.Lease) { all = append(all, l) })
	slices.SortFunc(all, func(a, b *fsm.Lease) int { return int(a.Fence) - int(b.Fence) })
	return all
}

// running lists the leases as job@machine and GPUs.
func (f *farm) running() string {
	texts := task.Map(f.leases(), func(l *fsm.Lease) string {
		cards := f.s.Jobs.Get(l.Ref.Job).Shard(0, l.Ref.Shard).GPUs()
		return fmt.Sprint(l.Ref.Job, "@", l.Node, task.Map(cards, func(g task.GPU) int { return g.Index }))
	})
	slices.Sort(texts)
	return fmt.Sprint(texts)
}

func (f *farm) expect(want string) {
	f.t.Helper()
	if got := f.running(); got != want {
		f.t.Fatalf("running: %s\n   want: %s", got, want)
	}
}

func (f *farm) why(job task.JobID) plan.Reason {
	return plan.Explain(f.view(), job, 0, f.s.Jobs.Get(job).NextReady(0, 0))[0]
}

func TestSharesFillOneGPUBeforeTheNext(t *testing.T) {
	f := newFarm(t, withCards("pc", 6, 12, 12), withCards("nas"))
	f.submit("q", gpuStage(5, 250), 50)
	f.step()
	f.submit("w", gpuStage(2, 1000), 50)
	f.step()
	f.expect("[q@pc[1] q@pc[1] q@pc[1] q@pc[1] q@pc[2] w@pc[0]]")
	if r := f.why("w"); r.Kind != plan.KindGPUBusy {
		t.Error(r)
	}
}

func TestAShareNeverSpansGPUs(t *testing.T) {
	f := newFarm(t, withCards("pc", 8, 8))
	st := gpuStage(3, 0)
	st.Resources.GPUMemoryMB = 5 << 10
	f.submit("j", st, 50)
	st.Resources.GPUMemoryMB = 9 << 10
	f.submit("large", st, 90)
	f.step()
	f.expect("[j@pc[0] j@pc[1]]")
	if r := f.why("large"); r.Kind != plan.KindNoGPU {
		t.Error(r)
	}
}

func TestWholeGPUsDoNotStarveBehindQuarters(t *testing.T) {
	for _, c := range []struct {
		name             string
		cards, priority  int
		stream, newLeads bool
	}{
		{name: "an older job with many shards", cards: 1, priority: 50},
		{name: "a stream of new jobs", cards: 1, priority: 50, stream: true},
		{name: "both cards", cards: 2, priority: 50},
		{name: "a higher priority", cards: 2, priority: 90, stream: true},
		{name: "a new leader at each step", cards: 1, priority: 90, newLeads: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFarm(t, withCards("pc", 12, 12))
			f.submit("q", gpuStage(1000, 250), 50)
			f.step()
			f.submit("w", gpuStage(3, c.cards*1000), c.priority)
			for step := 0; !f.s.Jobs.Get("w").State.Final(); step++ {
				if step > 100 {
					t.Fatalf("after 100 tasks w has %v; running: %s", f.s.Jobs.Get("w").Stages[0].Counts, f.running())
				}
				if c.stream {
					f.submit(fmt.Sprint("s", step), gpuStage(1, 250), 50)
				}
				if c.newLeads {
					f.memory = plan.NewMemory()
				}
				f.step(f.leases()[0])
				f.step()
			}
		})
	}
}

func TestJobsTakeTurnsOnOneGPUAndFillIt(t *testing.T) {
	f := newFarm(t, withCards("pc", 12))
	f.submit("w", gpuStage(100, 1000), 50)
	f.step()
	f.submit("q", gpuStage(100, 250), 50)
	for range 3 {
		f.expect("[w@pc[0]]")
		f.step(f.leases()...)
		f.expect("[q@pc[0] q@pc[0] q@pc[0] q@pc[0]]")
		f.step(f.leases()[0])
		if r := f.why("q"); r.Kind != plan.KindGPUKept || r.KeptFor != "w" {
			t.Fatal(r)
		}
		f.step(f.leases()...)
	}
}

func TestNothingIsReservedForAJobThatCannotUseIt(t *testing.T) {
	for name, block := range map[string]func(*farm){
		"is paused": func(f *farm) { f.apply(&fsm.SetJob{Job: "w", Action: fsm.JobPause}) },
		"has lower rank": func(f *farm) {
			f.apply(&fsm.SetQueue{Name: "other"}, &fsm.SetJob{Job: "w", Action: fsm.JobPriority, Priority: 1})
		},
		"has a full queue": func(f *farm) { f.apply(&fsm.SetQueue{Name: "other", Max: new(1)}) },
		"is at its limit":  func(f *farm) { f.apply(&fsm.SetQueue{Name: "other", PerMachine: new(1)}) },
		"lacks memory":     func(*farm) {},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFarm(t, withCards("pc", 12))
			f.apply(&fsm.SetQueue{Name: "other"})
			plain, whole := gpuStage(1, 0), gpuStage(1, 1000)
			if name == "lacks memory" {
				plain.Resources.MemoryMB, whole.Resources.MemoryMB = 8<<10, 8<<10
			}
			f.submitTo("other", "plain", plain)
			f.step()
			f.submitTo("other", "w", whole)
			block(f)
			f.submit("q", gpuStage(2, 500), 50)
			f.step()
			f.expect("[plain@pc[] q@pc[0] q@pc[0]]")
		})
	}
}

func TestAGPUGoesFromTaskToTaskBesideJobsThatWantItsSlot(t *testing.T) {
	pc := withCards("pc", 12)
	pc.Slots = 3
	f := newFarm(t, pc)
	f.submit("w", gpuStage(2, 1000), 50)
	f.submit("plain", gpuStage(9, 0), 50)
	f.step()
	f.step(f.leases()[0])
	f.expect("[plain@pc[] plain@pc[] w@pc[0]]")
}

func TestTheGPUOfAMacIsBookedAsMemoryToo(t *testing.T) {
	mac := withCards("mac", 10)
	mac.GPUs[0].Vendor = task.GPUApple
	for _, order := range [][]string{{"card", "memory"}, {"memory", "card"}} {
		f, memory := newFarm(t, mac), gpuStage(1, 0)
		memory.Resources.MemoryMB = 4 << 10 // 80 % of 16Gi holds 4Gi or 10Gi, but not both
		for _, name := range order {
			f.submit(name, map[string]task.StageSpec{"card": gpuStage(1, 1000), "memory": memory}[name], 50)
		}
		f.step()
		f.step()
		if r := f.why(task.JobID(order[1])); f.s.Leases.Len() != 1 || r.Kind != plan.KindResources || r.Short.Resource != "memory" {
			t.Errorf("%v: running %s, and %+v", order, f.running(), r)
		}
	}
}

func TestQueueLimitPerMachine(t *testing.T) {
	f := newFarm(t, withCards("leader"), withCards("nas"), withCards("pc"))
	f.apply(&fsm.SetQueue{Name: "render", PerMachine: new(1)})
	f.submitTo("render", "a", gpuStage(9, 0))
	f.submitTo("render", "b", gpuStage(9, 0))
	f.step()
	for range 2 {
		for _, n := range f.s.Nodes.All() {
			if len(f.s.Leases.Of(n.Info.ID)) != 1 {
				t.Fatal(f.running())
			}
		}
		f.step(f.leases()...)
	}
	if r := f.why("a"); r.Kind != plan.KindPerMachine {
		t.Error(r)
	}
}

// Each plan is accepted whole, no GPU stands idle while all jobs wait, and every job ends.
func TestRandomJobsOnGPUsAllEnd(t *testing.T) {
	for seed := range int64(plantest.Seeds(t, 40)) {
		r := rand.New(rand.NewSource(seed + tier.FirstSeed()))
		f := newFarm(t, withCards("leader", 8), withCards("pc", 12, 6), withCards("nas"), withCards("other"))
		f.apply(&fsm.SetNode{Node: "other", Action: fsm.NodeLabel, Labels: []task.KV{{Name: "gpu", Value: "true"}}},
			&fsm.SetQueue{Name: "default", Balance: &task.Balances[r.Intn(len(task.Balances))], PerMachine: new(r.Intn(2) * 3)})
		for i := range 8 {
			st := gpuStage(1+r.Intn(5), []int{0, 0, 250, 600, 1000, 2000}[r.Intn(6)])
			if st.Resources.MilliGPU == 0 {
				st.Resources.GPUMemoryMB = r.Intn(12) << 10
			}
			if r.Intn(5) == 0 {
				st.Broadcast, st.Shards = true, 0
			}
			f.submit(fmt.Sprint("j", i), st, r.Intn(2)*50)
		}
		for f.step(); f.s.Jobs.Live() > 0; f.step() {
			all := f.leases()
			if len(all) == 0 {
				t.Fatalf("seed %d: %d jobs wait, and nothing runs", seed, f.s.Jobs.Live())
			}
			f.step(all[r.Intn(len(all))])
		}
	}
}

// The machines sleep, crash and come back with other GPUs, while leaders change. The sim fails if the processes that act on a GPU
// have more than all of it.
func TestGPUsAreNeverOverusedWhateverHappens(t *testing.T) {
	tier.Slow(t)
	shared := 0
	for seed := range int64(plantest.Seeds(t, 30)) {
		stages := []task.StageSpec{plantest.Stage("a", 6, 5000), plantest.Stage("b", 3, 5000), plantest.Stage("c", 4, 5000)}
		stages[0].Resources.MilliGPU, stages[1].Resources.MilliGPU, stages[2].Resources.GPUMemoryMB = 400, 1000, 5<<10
		s := newSim(seed+tier.FirstSeed(), rough, 2, stages...)
		for _, m := range s.machines {
			m.slots, m.cards = 4, [][]task.GPU{withCards("m", 12).GPUs, withCards("m", 8).GPUs, withCards("m", 12, 6).GPUs}
			m.start()
		}
		if broken := s.run(300_000, 3_600_000); broken != "" {
			t.Fatalf("seed %d: %s", seed, broken)
		}
		if j := s.st.Jobs.Get("j"); j == nil || j.State != task.JobSucceeded {
			t.Fatalf("seed %d: an hour after the faults the job is not done: %+v", seed, j)
		}
		shared += s.sharedCards
	}
	if shared == 0 {
		t.Fatal("no two processes ever shared a card")
	}
}

// checkCards fails if the processes of a machine use more than all of a GPU, or if one lacks the GPUs that it needs.
func (m *machine) checkCards() {
	used := map[string]float64{}
	for _, x := range m.running {
		r := m.s.st.Jobs.Get(x.a.Job).Spec.Stages[x.a.Stage].Resources
		if len(x.a.GPUs) != r.Cards() {
			m.s.fail("%v has the cards %v", x.a.Ref(), x.a.GPUs)
		}
		for _, g := range x.a.GPUs {
			if !x.acting {
				continue
			}
			if used[g.ID] > 0 {
				m.s.sharedCards++
			}
			if used[g.ID] += float64(r.MilliGPU)/1000 + float64(r.GPUMemoryMB)/float64(g.MemoryMB); used[g.ID] > 1 {
				m.s.fail("processes on %s use %.2f of card %s", m.id, used[g.ID], g.ID)
			}
		}
	}
}
