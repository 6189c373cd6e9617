package plan_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

var (
	pc     = computer{name: "pc", slots: 8, slowness: 1}
	laptop = computer{name: "laptop", slots: 4, slowness: 2}
	nas    = computer{name: "nas", slots: 4, slowness: 6}
)

// disguised returns machines whose probes do not show their slowness.
func disguised(computers ...computer) []computer {
	return task.Map(computers, func(c computer) computer { c.probed = 1; return c })
}

// practise shows the cluster a list that reaches every slot.
func (h *household) practise() *household {
	slots := 0
	for _, c := range h.computers {
		slots += c.slots
	}
	h.run(filesOf(slices.Repeat([]float64{2, 3}, 2*slots)...))
	return h
}

func atMost(t *testing.T, what string, got, limit float64) {
	t.Helper()
	if got > limit {
		t.Errorf("%s: %.2f, more than %.2f", what, got, limit)
	}
}

// randomHousehold has 2 to 6 machines that differ by up to ten times. Their probes are off by up to 15 %.
func randomHousehold(r *rand.Rand) (computers []computer) {
	for i := range 2 + r.IntN(5) {
		c := computer{name: task.NodeID(fmt.Sprint("m", i)), slots: 1 << r.IntN(4), slowness: math.Pow(10, r.Float64())}
		c.probed = c.slowness * (0.85 + 0.3*r.Float64())
		computers = append(computers, c)
	}
	return computers
}

// randomFiles has 1 to 150 shards, equal or very different. The size of each file is off from its work by up to the fraction off.
func randomFiles(r *rand.Rand, off float64) (c chore) {
	spread := []float64{0, 0.4, 0.9}[r.IntN(3)]
	for range int(math.Pow(150, r.Float64())) {
		size := 8 * math.Exp(spread*r.NormFloat64())
		c.bytes, c.seconds = append(c.bytes, int64(size*1e6)), append(c.seconds, size*(1+off*(2*r.Float64()-1)))
	}
	return c
}

// overHouseholds returns the median and the 95th percentile of a ratio in 300 seeded households.
func overHouseholds(t *testing.T, ratio func(r *rand.Rand) float64) (median, p95 float64) {
	var ratios []float64
	for seed := range uint64(300) {
		ratios = append(ratios, ratio(rand.New(rand.NewPCG(seed, 0))))
	}
	worst := slices.Index(ratios, slices.Max(ratios))
	slices.Sort(ratios)
	t.Logf("median %.3f, 95th percentile %.3f, worst %.3f (seed %d)", ratios[150], ratios[285], ratios[299], worst)
	return ratios[150], ratios[285]
}

func TestHouseholdsComeCloseToAGoodPlan(t *testing.T) {
	tier.Slow(t)
	for name, prepare := range map[string]func(*testing.T, []computer) *household{
		"first job":         func(t *testing.T, cs []computer) *household { return newHousehold(t, cs...) },
		"known work":        func(t *testing.T, cs []computer) *household { return newHousehold(t, cs...).practise() },
		"misleading probes": func(t *testing.T, cs []computer) *household { return newHousehold(t, disguised(cs...)...).practise() },
	} {
		t.Run(name, func(t *testing.T) {
			median, p95 := overHouseholds(t, func(r *rand.Rand) float64 {
				h, job := prepare(t, randomHousehold(r)), randomFiles(r, 0.2)
				return h.run(job) / h.goodPlan(job)
			})
			atMost(t, "median", median, 1.05)
			atMost(t, "95th percentile", p95, 1.4)
		})
	}
}

func TestKnownWorkIsNoSlowerThanOnTheBestMachine(t *testing.T) {
	tier.Slow(t)
	overHouseholds(t, func(r *rand.Rand) float64 {
		h, job := newHousehold(t, disguised(randomHousehold(r)...)...).practise(), randomFiles(r, 0)
		took := h.run(job)
		atMost(t, "beside the best machine", took, h.bestAlone(job)+2)
		atMost(t, "beside the good plan", took, 1.15*h.goodPlan(job)+2)
		return took / h.goodPlan(job)
	})
}

func TestSizesThatSayNothingDoNoHarm(t *testing.T) {
	tier.Slow(t)
	median, p95 := overHouseholds(t, func(r *rand.Rand) float64 {
		h := newHousehold(t, randomHousehold(r)...)
		list := func(n int) chore {
			c := equalShards(n, 8)
			c.bytes = task.Map(c.seconds, func(float64) int64 { return int64(1e6 * math.Exp(2*r.NormFloat64())) })
			return c
		}
		h.run(list(40))
		job := list(1 + r.IntN(60))
		return h.run(job) / h.goodPlan(job)
	})
	atMost(t, "median", median, 1.05)
	atMost(t, "95th percentile", p95, 1.2)
}

func TestTasksThatOnlyWaitUseEverySlot(t *testing.T) {
	h, downloads := newHousehold(t, pc, laptop, nas), equalShards(16, 60)
	downloads.waits, downloads.command = true, "curl"
	atMost(t, "the first run", h.run(downloads), 65)
	atMost(t, "the second run", h.run(downloads), 60.1)
	atMost(t, "other work that computes", h.run(equalShards(16, 10)), 20.1)
}

func TestEqualMachinesShareEvenlyAndTheLeaderUsesAllSlots(t *testing.T) {
	h := newHousehold(t, computer{name: "a", slots: 2, slowness: 1}, computer{name: "b", slots: 2, slowness: 1, probed: 1.3},
		computer{name: "c", slots: 2, slowness: 1, probed: 1.1})
	for range 2 {
		atMost(t, "18 shards", h.run(equalShards(18, 8)), 24.1)
		few := h.begin(equalShards(2, 8))
		if h.await(few); h.ranOn(few, "b") != 1 || h.ranOn(few, "c") != 1 {
			t.Errorf("two shards: %v", h.startsOf(few))
		}
	}
}

func TestMachineThatChangesItsSpeedIsFollowed(t *testing.T) {
	for name, change := range map[string]computer{"slow": {name: "pc", slowness: 12}, "fast": {name: "nas", slowness: 0.5}} {
		h := newHousehold(t, pc, laptop, nas).practise()
		h.computer(change.name).slowness = change.slowness
		long, short := filesOf(slices.Repeat([]float64{5}, 300)...), filesOf(5, 5, 5, 5)
		atMost(t, name+", in the job that shows it", h.run(long), 1.15*h.goodPlan(long))
		atMost(t, name+", in the next job", h.run(short), 1.05*h.goodPlan(short))
	}
}

func TestEndlessTasksOnTheFastMachineHoldNothingUp(t *testing.T) {
	for command, limit := range map[string]float64{"server": 48.1, "work": 48 + 50} {
		h := newHousehold(t, pc, nas).practise()
		endless := filesOf(slices.Repeat([]float64{8}, 8)...).with(func(s *task.Spec) {
			s.Stages[0].Require = []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{"pc"}}}
		})
		endless.seconds, endless.command = slices.Repeat([]float64{1e6}, 8), command
		h.begin(endless)
		h.pass(task.Second)
		atMost(t, "beside an endless "+command, h.run(filesOf(8)), limit)
	}
	h := newHousehold(t, pc, nas)
	all := h.begin(equalShards(12, 1e6))
	if h.pass(125 * task.Second); len(h.startsOf(all)) != 12 {
		t.Errorf("%d of 12 endless shards have started", len(h.startsOf(all)))
	}
}

// The urgent job may use only the fast machine, and takes each of its slots that becomes free.
func TestNoShardStarvesForAnEstimate(t *testing.T) {
	h := newHousehold(t, pc, nas).practise()
	h.begin(filesOf(slices.Repeat([]float64{2}, 4000)...).with(func(s *task.Spec) {
		s.Priority, s.Stages[0].Require = 90, []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{"pc"}}}
	}))
	h.pass(task.Second)
	atMost(t, "twice the time on the slow machine", h.run(filesOf(10, 10, 10)), 2*60+2)
}

func TestSeveralJobsCountEachOthersWork(t *testing.T) {
	tier.Slow(t)
	median, p95 := overHouseholds(t, func(r *rand.Rand) float64 {
		h := newHousehold(t, randomHousehold(r)...).practise()
		var all chore
		var jobs []*chore
		for range 2 + r.IntN(8) {
			job := filesOf(slices.Repeat([]float64{8}, 1+r.IntN(12))...)
			jobs, all.seconds = append(jobs, h.begin(job)), append(all.seconds, job.seconds...)
		}
		return slices.Max(task.Map(jobs, h.await)) / h.goodPlan(all)
	})
	atMost(t, "median", median, 1.05)
	atMost(t, "95th percentile", p95, 1.2)
}

func TestSpeedsSurviveAnElection(t *testing.T) {
	h := newHousehold(t, disguised(pc, nas)...).practise()
	job := h.begin(filesOf(slices.Repeat([]float64{8}, 16)...))
	h.pass(3 * task.Second)
	h.elect("nas")
	h.computer("pc").unheard = h.now + task.Second
	atMost(t, "two rounds on the pc", h.await(job), 16.1)
	before := h.entries
	if h.pass(task.Day); h.entries != before {
		t.Errorf("the idle cluster wrote %d entries", h.entries-before)
	}
}

func TestLargestFileStartsFirstUnlessAnOrderIsAskedFor(t *testing.T) {
	var seconds []float64
	for k := range 120 {
		seconds = append(seconds, float64(3+k*7%5))
	}
	for name, ask := range map[string]func(*task.Spec){
		"nothing":     nil,
		"-k":          func(s *task.Spec) { s.Reader = task.ReaderInOrder },
		"parallelism": func(s *task.Spec) { s.Stages[0].Parallelism = 14 },
		"queue limit": func(s *task.Spec) { s.Queue = "limited" },
	} {
		h := newHousehold(t, pc, laptop, nas).practise()
		h.queue("limited", task.BalanceLeastLoaded, 14)
		job := h.begin(filesOf(seconds...).with(ask))
		atMost(t, name, h.await(job), 1.2*h.goodPlan(*job))
		starts := h.startsOf(job)
		slices.SortFunc(starts, func(a, b start) int { return a.Shard - b.Shard })
		if inOrder := slices.IsSortedFunc(starts, func(a, b start) int { return int(a.at - b.at) }); inOrder != (ask != nil) {
			t.Errorf("%s: the shards start in order: %v", name, inOrder)
		}
	}
}

func TestFilesThatRunOneAtATimeKeepTheirOrder(t *testing.T) {
	h := newHousehold(t, pc, nas).practise()
	job := h.begin(filesOf(3, 5, 4, 7).with(func(s *task.Spec) {
		s.Stages[0].PerMachine = 1
		s.Stages[0].Require = []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{"pc"}}}
	}))
	h.await(job)
	starts := h.startsOf(job)
	slices.SortFunc(starts, func(a, b start) int { return int(a.at - b.at) })
	order := task.Map(starts, func(s start) int { return s.Shard })
	if !slices.Equal(order, []int{0, 1, 2, 3}) {
		t.Errorf("the shards started in the order %v", order)
	}
}

func TestPreferAndOtherStrategiesIgnoreSpeed(t *testing.T) {
	h := newHousehold(t, pc, nas).practise()
	asks := []func(*task.Spec){func(s *task.Spec) {
		s.Stages[0].Prefer = []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{"nas"}}}
	}}
	for _, balance := range task.Balances[1:] {
		h.apply(&fsm.SetQueue{Name: string(balance), Balance: &balance})
		asks = append(asks, func(s *task.Spec) { s.Queue = string(balance) })
	}
	for i, ask := range asks {
		job := h.begin(filesOf(8, 8).with(func(s *task.Spec) { ask(s); moving(s) }))
		if h.await(job); h.ranOn(job, "pc") > 0 {
			t.Errorf("case %d: %v", i, h.startsOf(job))
		}
	}
}

// Each task could use all cores of its machine, as a video encoder does.
func TestTasksThatShareTheCoresUseTheSummedSpeed(t *testing.T) {
	tier.Slow(t)
	for _, cores := range [][]float64{{1.5, 0.25}, {1, 0.5, 0.25}, {8, 4, 2}, {12, 2}} {
		for _, parts := range []int{1, 12, 36, 100} {
			var computers []computer
			sum := 0.0
			for i, n := range cores {
				computers, sum = append(computers, computer{name: task.NodeID(fmt.Sprint("m", i)), slots: 8, slowness: 1, cores: n}), sum+n
			}
			job := equalShards(parts, 3*cores[0]).with(func(s *task.Spec) { s.Stages[0].PerMachine = 3; moving(s) })
			job.threads = 16
			took, alone := newHousehold(t, computers...).run(job), 3*float64(parts)
			atMost(t, fmt.Sprint(cores, parts, " beside the fastest"), took, alone+0.1)
			if parts >= 36 {
				atMost(t, fmt.Sprint(cores, parts, " beside the summed speed"), took, alone*cores[0]/sum/0.9)
			}
		}
	}
}

func TestExplainSaysWhatAnIdleSlotWaitsFor(t *testing.T) {
	h := newHousehold(t, pc, nas).practise()
	job := h.begin(filesOf(slices.Repeat([]float64{60}, 9)...))
	h.pass(40 * task.Second)
	r := plan.Explain(h.view(), job.id, 0, 8)[1]
	if s := r.Slower; r.Kind != plan.KindSlower || s.Faster != "pc" || math.Abs(s.Needs-360) > 10 || math.Abs(s.FreeIn-20) > 2 {
		t.Errorf("%+v", r)
	}
}
