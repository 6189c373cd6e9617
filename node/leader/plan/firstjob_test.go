package plan_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// misjudged returns a random household in which each probe is too high or too low by a factor of up to most.
func misjudged(r *rand.Rand, most float64) []computer {
	computers := randomHousehold(r)
	for i := range computers {
		computers[i].probed = computers[i].slowness * math.Pow(most, 2*r.Float64()-1)
	}
	return computers
}

// heavierItems has 1 to 150 items without a size. The last takes 2 to 10 times as long as the first.
func heavierItems(r *rand.Rand) (c chore) {
	items, growth := int(math.Pow(150, r.Float64())), 1+8*r.Float64()
	for k := range items {
		c.seconds = append(c.seconds, 4*(1+growth*float64(k)/float64(max(items-1, 1))))
	}
	return c
}

func TestFirstJobsOfMisjudgedHouseholds(t *testing.T) {
	tier.Long(t)
	files := func(r *rand.Rand) chore { return randomFiles(r, 0.2) }
	for _, c := range []struct {
		name        string
		probeError  float64
		job         func(*rand.Rand) chore
		median, p95 float64
	}{
		{"files, two probes off by 2.5", math.Sqrt(2.5), files, 1.05, 1.5},
		{"files, each probe off by 2.5", 2.5, files, 1.05, 2.2},
		{"heavier items, each probe off by 1.15", 1.15, heavierItems, 1.15, 1.7},
		{"heavier items, two probes off by 2.5", math.Sqrt(2.5), heavierItems, 1.15, 1.8},
		{"heavier items, each probe off by 2.5", 2.5, heavierItems, 1.2, 2.5},
	} {
		t.Run(c.name, func(t *testing.T) {
			median, p95 := overHouseholds(t, func(r *rand.Rand) float64 {
				h, job := newHousehold(t, misjudged(r, c.probeError)...), c.job(r)
				return h.run(job) / h.goodPlan(job)
			})
			atMost(t, "median", median, c.median)
			atMost(t, "95th percentile", p95, c.p95)
		})
	}
}

// No planner that starts a list in its order comes much closer than this to the good plan, which starts the heaviest item first.
func TestHouseholdsThatKnowAllButKeepTheOrder(t *testing.T) {
	median, _ := overHouseholds(t, func(r *rand.Rand) float64 {
		h, job := newHousehold(t, misjudged(r, 1)...), heavierItems(r)
		return listSchedule(h.computers, job.seconds) / h.goodPlan(job)
	})
	atMost(t, "median", median, 1.15)
}

func TestHardwareThreadsCountForWhatTheyGive(t *testing.T) {
	shared := computer{name: "shared", slots: 8, slowness: 1, cores: 4, threads: 8}
	full := computer{name: "full", slots: 8, slowness: 1}
	h := newHousehold(t, shared, full)
	encode := equalShards(1, 80).with(func(s *task.Spec) { s.Stages[0].PerMachine = 1 })
	encode.threads, encode.command = 16, "encode"
	atMost(t, "a task with many threads", newHousehold(t, full, shared).run(encode), 10.1)
	for range 2 {
		atMost(t, "twelve tasks", h.run(equalShards(12, 10)), 10.1)
	}
}

func TestBetterScoreWaitsForAnEntry(t *testing.T) {
	h := newHousehold(t, disguised(pc, nas)...)
	h.computer("pc").probed = 0.5
	before := h.entries
	h.pass(task.Hour)
	if h.entries != before {
		t.Errorf("the idle cluster wrote %d entries", h.entries-before)
	}
	h.run(equalShards(1, 1))
	if ratio := h.s.Speeds.Core("pc") / h.s.Speeds.Core("nas"); ratio != 2 {
		t.Errorf("the pc is %.1f times as fast", ratio)
	}
}
