package plan_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestSlowLinkCostsAtMostSeconds(t *testing.T) {
	for _, files := range []int{1, 8, 40, 200} {
		h := newHousehold(t, computer{name: "pc", slots: 4, slowness: 1}, computer{name: "laptop", slots: 4, slowness: 1, link: 2.5e6})
		job := equalShards(files, 2)
		job.bytes = slices.Repeat([]int64{30e6}, files)
		atMost(t, "the first run", h.run(job), h.bestAlone(job)+1)
		atMost(t, "the second run", h.run(job), h.bestAlone(job)+0.1)
	}
}

func TestSlowLinkStillHelpsWithLongTasks(t *testing.T) {
	h := newHousehold(t, computer{name: "pc", slots: 4, slowness: 1}, computer{name: "laptop", slots: 4, slowness: 1, link: 2.5e6})
	job := equalShards(8, 600)
	job.bytes = slices.Repeat([]int64{30e6}, 8)
	atMost(t, "one round and the files", h.run(job), 600+2*48)
}

func TestRunningTaskMovesOnlyIfItsJobAllowsIt(t *testing.T) {
	h := newHousehold(t, disguised(pc, nas)...)
	kept := h.begin(equalShards(12, 10))
	h.pass(30 * task.Second)
	if missed := plan.MissedGains(h.view(), h.s.Jobs.Get(kept.id)); len(missed) != 4 || missed[0].To != "pc" {
		t.Errorf("the hint: %+v", missed)
	}
	if h.await(kept); len(h.startsOf(kept)) != 12 {
		t.Errorf("tasks were restarted: %v", h.startsOf(kept))
	}
	atMost(t, "with on_slow: move", newHousehold(t, disguised(pc, nas)...).run(equalShards(12, 10).with(moving)), 35)
}

func TestCheckpointMakesALateMoveWorthwhile(t *testing.T) {
	for checkpoints, want := range map[bool]int{false: 1, true: 2} {
		h := newHousehold(t, pc, laptop).practise()
		other := equalShards(8, 120).with(func(s *task.Spec) {
			s.Stages[0].Require = []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{"pc"}}}
		})
		other.command = "other"
		h.begin(other)
		h.pass(task.Second)
		long := filesOf(100).with(moving)
		long.checkpoints = checkpoints
		job := h.begin(long)
		if h.await(job); len(h.startsOf(job)) != want {
			t.Errorf("with checkpoints: %v: %v", checkpoints, h.startsOf(job))
		}
	}
}

func TestLargeShardStaysOnAnEqualMachine(t *testing.T) {
	h := newHousehold(t, computer{name: "a", slots: 2, slowness: 1}, computer{name: "b", slots: 2, slowness: 1})
	atMost(t, "the large shard", h.run(chore{seconds: []float64{100, 5, 5, 5, 5, 5}}.with(moving)), 100.1)
}

func TestMachineThatWasSlowGetsAnotherChance(t *testing.T) {
	for slowness, limit := range map[float64]float64{1: 24.1, 50: 32.1} {
		h := newHousehold(t, disguised(pc, computer{name: "nas", slots: 4, slowness: 50})...).practise()
		h.computer("nas").slowness = slowness
		h.pass(2 * task.Hour)
		list := filesOf(slices.Repeat([]float64{8}, 25)...).with(moving)
		job := h.begin(list)
		if atMost(t, "the job", h.await(job), limit); h.ranOn(job, "nas") == 0 {
			t.Errorf("with the slowness %v, the machine got nothing", slowness)
		}
	}
}

// Speeds, links and leaders change all the time, so that the estimates are always wrong.
func TestNothingMovesBackAndForth(t *testing.T) {
	tier.Long(t)
	moves := 0
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 1))
		h := newHousehold(t, randomHousehold(r)...)
		jobs := []*chore{h.begin(randomFiles(r, 0.9).with(moving)), h.begin(randomFiles(r, 0.9))}
		for range 20 {
			c := h.computers[r.IntN(len(h.computers))]
			c.slowness, c.link = 1+20*r.Float64()*r.Float64(), []float64{3e5, 2.5e6, 1e8}[r.IntN(3)]
			if h.pass(task.Millis(r.IntN(20_000))); r.IntN(5) == 0 {
				h.elect(c.name)
			}
		}
		for _, job := range jobs {
			h.await(job)
			for k := range job.seconds {
				sh := h.s.Jobs.Get(job.id).Shard(0, k)
				left := task.Map(sh.History(), func(a task.AttemptRecord) task.NodeID { return a.Node })
				moves += len(left)
				if len(slices.Compact(slices.Sorted(slices.Values(left)))) < len(left) || sh.Fails+sh.Losses > 0 {
					t.Errorf("seed %d: shard %d has left %v, and used %d attempts", seed, k, left, sh.Fails+sh.Losses)
				}
				returned := slices.Contains(left, h.s.Nodes.At(sh.Node).Info.ID)
				if returned && sh.Granted.Sub(sh.History()[len(left)-1].Ended) < 10*task.Minute {
					t.Errorf("seed %d: shard %d has returned to one of %v", seed, k, left)
				}
			}
		}
	}
	if moves < 100 {
		t.Errorf("only %d moves", moves)
	}
}

// The API asks without the leader's Memory, and on a member that hears no heartbeats.
func TestEstimatesCanBeReadAtAnyTime(t *testing.T) {
	tier.Slow(t)
	kinds := []func(*task.Spec){
		moving,
		func(s *task.Spec) { s.Stages[0].Resources.MilliCPU = 1500 },
		func(s *task.Spec) { s.Stages[0].Resources.MemoryMB, s.Priority = 100, 70 },
		func(s *task.Spec) { s.Stages[0].PerMachine, s.Stages[0].Parallelism = 1, 2 },
	}
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 2))
		h := newHousehold(t, append(randomHousehold(r), nas)...)
		jobs := task.Map(kinds, func(kind func(*task.Spec)) *chore { return h.begin(randomFiles(r, 0.9).with(kind)) })
		for range 10 {
			h.pass(task.Millis(r.IntN(30_000)))
			v := h.view()
			v.Memory, v.NotLeader = nil, r.IntN(2) == 0
			for _, job := range jobs {
				j := h.s.Jobs.Get(job.id)
				times := task.Map(plan.MissedGains(v, j), func(g plan.Gain) float64 { return g.Seconds })
				for _, reason := range plan.Explain(v, j.ID, 0, len(job.seconds)-1) {
					times = append(times, reason.Slower.Needs, reason.Slower.FreeIn)
				}
				if left, ok := plan.NewTimeEstimator(v).Stage(j, 0, nil); ok {
					times = append(times, left)
				}
				if slices.ContainsFunc(times, func(s float64) bool { return !(s >= 0 && s < 1e6) }) {
					t.Fatalf("seed %d, job %s: %v", seed, j.ID, times)
				}
			}
		}
		task.Map(jobs, h.await)
	}
}
