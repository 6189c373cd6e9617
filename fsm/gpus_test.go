package fsm

import (
	"errors"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func card(index, gib int) task.GPU {
	return task.GPU{Index: index, Vendor: task.GPUNvidia, ID: fmt.Sprint("GPU-", index), Name: "card", MemoryMB: gib << 10}
}

// withCards registers a node of this level.
func withCards(id string, inc uint64, cards ...task.GPU) *RegisterNode {
	c := node(id, inc)
	c.Info.Level, c.Info.Slots, c.Info.GPUs = Level, 8, cards
	return c
}

func asking(r task.Resources, shards int) task.StageSpec {
	st := stage("main", shards)
	st.Resources, st.Retry.Initial, st.Retry.Attempts, st.Retry.LeaseLosses = r, 0, 1000, 1000
	return st
}

func labelGPU(id task.NodeID, value string) *SetNode {
	return &SetNode{Node: id, Action: NodeLabel, Labels: []task.KV{{Name: "gpu", Value: value}}}
}

// onCards grants shards of a job to node a, and returns how many of them got a lease.
func (l *ledger) onCards(job string, cards []int, shards ...int) int {
	l.t.Helper()
	c := grant(job, 0, shards...)
	c.Incarnation, c.GPUs = l.s.Nodes.Get("a").Incarnation, cards
	return len(slices.DeleteFunc(l.ok(0, c)[0].Fences, func(f task.Fence) bool { return f == 0 }))
}

// gpus adds a machine with GPUs, a lease on one of them, and a queue with a limit per machine.
func (w laterWork) gpus() {
	n := w.s.Nodes.Members()[0]
	c := &RegisterNode{Info: n.Info, Incarnation: n.Incarnation}
	c.Info.GPUs, c.Info.Slots = []task.GPU{card(0, 12), card(1, 6)}, 64
	w.must(c, &SetNode{Node: n.Info.ID, Action: NodeResume}, &SetQueue{Name: "licensed", PerMachine: new(1)},
		submit("jgpu", asking(task.Resources{MilliGPU: 250}, 1)), submit("jgpumemory", asking(task.Resources{GPUMemoryMB: 4 << 10}, 1)))
	for _, job := range []task.JobID{"jgpu", "jgpumemory"} {
		if r := w.apply(&Grant{Node: n.Info.ID, Incarnation: n.Incarnation, Job: job, Shards: []int{0}, GPUs: []int{1}})[0]; r.Err != nil || r.Fences[0] == 0 {
			w.t.Fatalf("%s got no card: %v", job, r.Err)
		}
	}
}

// cardModel is what a person with a notebook would know of one machine: its GPUs, and the fraction of them that each lease has.
type cardModel struct {
	found      []task.GPU
	off, label bool
	perMachine int
	leases     map[task.Fence]cardLease
}

type cardLease struct {
	ref   task.ShardRef
	parts map[task.GPU]*big.Rat
}

// book returns the parts of GPUs that an attempt would get, or false if they are not free.
func (m *cardModel) book(r task.Resources, indexes []int) (map[task.GPU]*big.Rat, bool) {
	offered := m.found
	if len(offered) == 0 && m.label && !m.off {
		offered = []task.GPU{{}}
	}
	wanted, parts := (r.MilliGPU+999)/1000+min(r.GPUMemoryMB, 1), map[task.GPU]*big.Rat{}
	for _, g := range offered {
		if !slices.Contains(indexes, g.Index) || r.GPUMemoryMB > g.MemoryMB {
			continue
		}
		part := big.NewRat(int64(min(r.MilliGPU, 1000)), 1000)
		if r.GPUMemoryMB > 0 {
			part = big.NewRat(int64(r.GPUMemoryMB), int64(g.MemoryMB))
		}
		sum := new(big.Rat).Set(part)
		for _, l := range m.leases {
			for held, has := range l.parts {
				if held.ID == g.ID && held.MemoryMB == g.MemoryMB {
					sum.Add(sum, has)
				} else if held.ID == g.ID || held.ID == "" || g.ID == "" {
					return nil, false
				}
			}
		}
		if sum.Cmp(big.NewRat(1, 1)) <= 0 {
			parts[g] = part
		}
	}
	return parts, len(parts) == wanted && len(indexes) == wanted && len(m.leases) < 8 && (m.perMachine == 0 || len(m.leases) < m.perMachine)
}

// The grants come from leaders that know nothing, and the machine comes back with other GPUs while its tasks run on.
func TestNoGPUIsReservedBeyondItsSize(t *testing.T) {
	tier.Slow(t)
	asks := []task.Resources{{}, {MilliGPU: 250}, {MilliGPU: 334}, {MilliGPU: 1000}, {MilliGPU: 2000}, {GPUMemoryMB: 4 << 10}, {GPUMemoryMB: 2<<10 + 1}}
	swapped := []task.GPU{card(1, 6), card(0, 12)}
	swapped[0].Index, swapped[1].Index = 0, 1
	machines := [][]task.GPU{nil, {card(0, 12)}, {card(0, 12), card(1, 6)}, {card(0, 12), card(1, 6)}, {card(1, 6)}, {card(0, 8), card(1, 0)}, swapped}
	granted, refused := 0, 0
	for seed := range int64(40) {
		w, l, inc := &world{chooser: seeded(seed)}, newLedger(t), uint64(1)
		m := &cardModel{found: machines[2], leases: map[task.Fence]cardLease{}}
		l.ok(0, withCards("a", inc, m.found...))
		for i, r := range asks {
			l.ok(0, submit(fmt.Sprint("j", i), asking(r, 12)))
		}
		for step := range 120 {
			held := slices.Sorted(maps.Keys(m.leases))
			switch n := w.Intn(20); {
			case n == 0:
				inc++
				m.found = pick(w, machines...)
				m.off = m.found == nil && w.one(2)
				c := withCards("a", inc, m.found...)
				c.Info.GPUsOff, c.Held = m.off, slices.DeleteFunc(held, func(task.Fence) bool { return w.one(4) })
				maps.DeleteFunc(m.leases, func(f task.Fence, _ cardLease) bool { return !slices.Contains(c.Held, f) })
				l.ok(0, c)
			case n == 1:
				m.label = !m.label
				l.ok(0, labelGPU("a", map[bool]string{true: "true"}[m.label]))
			case n == 2:
				l.s = reread(t, l.s)
				l.ok(0, &Elected{Node: "a", Term: uint64(step)})
			case n == 3:
				m.perMachine = pick(w, 0, 0, 0, 2)
				l.ok(0, &SetQueue{Name: "default", PerMachine: &m.perMachine})
			case n == 4 && w.one(3):
				l.lead(task.AssignTTL)
				l.expire()
				clear(m.leases)
			case n < 10 && len(held) > 0:
				f := pick(w, held...)
				l.ok(0, exit(string(m.leases[f].ref.Job), 0, m.leases[f].ref.Shard, f, 1))
				delete(m.leases, f)
			default:
				i := w.Intn(len(asks))
				c := &Grant{Node: "a", Incarnation: inc, Job: task.JobID(fmt.Sprint("j", i)), GPUs: pick(w, nil, []int{0}, []int{0}, []int{1}, []int{0, 1}, []int{0, 0}, []int{2})}
				for j, k := l.s.Jobs.Get(c.Job), -1; len(c.Shards) < 1+step%3; {
					k = j.NextReady(0, k+1)
					c.Shards = append(c.Shards, k)
				}
				for k, fence := range l.ok(0, c)[0].Fences {
					parts, free := m.book(asks[i], c.GPUs)
					if free != (fence != 0) {
						t.Fatalf("seed %d, step %d: %+v on cards %v got fence %d; the model has %+v", seed, step, asks[i], c.GPUs, fence, m)
					} else if !free {
						refused++
						continue
					}
					granted += len(parts)
					m.leases[fence] = cardLease{task.ShardRef{Job: c.Job, Shard: c.Shards[k]}, parts}
				}
			}
		}
	}
	if granted < 200 || refused < 200 {
		t.Errorf("only %d cards were granted and %d grants refused", granted, refused)
	}
}

func TestThirdsOfAGPUFitExactly(t *testing.T) {
	l := newLedger(t)
	l.ok(0, withCards("a", 1, card(0, 12)), submit("thirds", asking(task.Resources{GPUMemoryMB: 4 << 10}, 4)), submit("crumb", asking(task.Resources{GPUMemoryMB: 1}, 1)))
	if thirds, crumbs := l.onCards("thirds", []int{0}, 0, 1, 2, 3), l.onCards("crumb", []int{0}, 0); thirds != 3 || crumbs != 0 {
		t.Errorf("%d times 4Gi and %d times 1Mi are on a card of 12Gi", thirds, crumbs)
	}
}

func TestGPUsNeedTheirLevel(t *testing.T) {
	for name, c := range map[string]Command{"cards": withCards("a", 2, card(0, 8)), "a limit per machine": &SetQueue{Name: "q", PerMachine: new(1)}} {
		l, old := newLedger(t), node("old", 1)
		old.Info.Level = 4
		l.ok(0, withCards("a", 1), old)
		if r, _ := l.do(0, c); !errors.Is(ErrorOf(r[0], nil), task.ErrConflict) || l.s.NeededLevel() != task.FirstLevel {
			t.Errorf("%s beside an old member: %v, level %d", name, r[0].Err, l.s.NeededLevel())
		}
		if l.ok(0, withCards("old", 2), c); l.s.NeededLevel() != 5 {
			t.Errorf("%s are stored at level %d", name, l.s.NeededLevel())
		}
	}
}

func TestIndistinguishableGPUsAreRefused(t *testing.T) {
	twin, amd := card(0, 8), card(1, 8)
	twin.Index, amd.Vendor = 1, task.GPUAMD
	for _, cards := range [][]task.GPU{{card(0, 8), twin}, {card(0, 8), amd}, {{}}, {card(0, -1)}} {
		if r, _ := newLedger(t).do(0, withCards("a", 1, cards...)); r[0].Err == nil {
			t.Errorf("%+v were stored", cards)
		}
	}
}

func TestAutomaticGPULabelsDoNotOverrideManualOnes(t *testing.T) {
	l := newLedger(t)
	expect := func(id task.NodeID, want string) {
		t.Helper()
		if got := fmt.Sprint(l.s.Nodes.Get(id).Labelled().Labels); got != want {
			t.Errorf("%s has the labels %s, not %s", id, got, want)
		}
	}
	l.ok(0, withCards("pc", 1), withCards("mac", 1), labelGPU("pc", "rtx"))
	l.ok(0, withCards("pc", 2, card(0, 8)), withCards("mac", 2, card(0, 8)))
	expect("pc", "[{gpu rtx} {gpu.vendor nvidia}]")
	expect("mac", "[{gpu.vendor nvidia}]") // jobs that require the label gpu have never run here

	own := withCards("own", 1, card(0, 8))
	own.Info.Labels = []task.KV{{Name: "gpu", Value: "false"}}
	l.ok(0, withCards("new", 1, card(0, 8)), own)
	expect("new", "[{gpu true} {gpu.vendor nvidia}]")
	expect("own", "[{gpu false} {gpu.vendor nvidia}]")
	l.ok(0, withCards("new", 2)) // its driver is late
	expect("new", "[]")
	l.ok(0, withCards("new", 2, card(0, 8)))
	expect("new", "[{gpu true} {gpu.vendor nvidia}]")
}

func TestBroadcastGoesOnlyToMachinesWithASuitableGPU(t *testing.T) {
	l, st := newLedger(t), asking(task.Resources{GPUMemoryMB: 10 << 10}, 0)
	st.Broadcast = true
	l.ok(0, withCards("a", 1, card(0, 12)), withCards("small", 1, card(0, 8)), withCards("none", 1), submit("j", st))
	if pins := l.s.Jobs.Get("j").Stages[0].Pins; !slices.Equal(pins, []task.NodeID{"a"}) {
		t.Error(pins)
	}
}
