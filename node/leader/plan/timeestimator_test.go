package plan_test

import (
	"math"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

func TestEstimatedTimeIsCloseToTheRealEnd(t *testing.T) {
	for name, job := range map[string]chore{
		"few":         equalShards(8, 60),
		"many":        equalShards(72, 10),
		"sampled":     equalShards(900, 4),
		"parallelism": equalShards(30, 10).with(func(s *task.Spec) { s.Stages[0].Parallelism = 3 }),
		"per_machine": equalShards(30, 10).with(func(s *task.Spec) { s.Stages[0].PerMachine = 1 }),
	} {
		h := newHousehold(t, pc, laptop, nas)
		h.run(job)
		c := h.begin(job)
		h.pass(15 * task.Second)
		got, ok := plan.NewTimeEstimator(h.view()).Stage(h.s.Jobs.Get(c.id), 0, nil)
		if want := h.await(c) - 15; !ok || math.Abs(got-want) > 0.1*want {
			t.Errorf("%s: %.1f s left (%v), want %.1f", name, got, ok, want)
		}
	}
}

func TestAloneIsCloseToTheBestMachine(t *testing.T) {
	h, job := newHousehold(t, nas, laptop, pc), equalShards(72, 10)
	c := h.begin(job)
	h.await(c)
	best, got := plan.NewTimeEstimator(h.view()).Alone(h.s.Jobs.Get(c.id))
	if want := h.bestAlone(job); best != "pc" || math.Abs(got-want) > 0.12*want {
		t.Errorf("%s needs %.1f s, want pc and %.1f", best, got, want)
	}
	h.commit(&fsm.RetryJob{Job: c.id, Stage: "s", Shards: []task.Range{{}}, All: true})
	h.pass(task.Minute)
	if best, _ := plan.NewTimeEstimator(h.view()).Alone(h.s.Jobs.Get(c.id)); best != "" {
		t.Errorf("the retry of one shard is compared with all on %s", best)
	}
	c = h.begin(equalShards(1, 10))
	h.await(c)
	if best, _ := plan.NewTimeEstimator(h.view()).Alone(h.s.Jobs.Get(c.id)); best != "" {
		t.Errorf("a job of one machine is compared with %s", best)
	}
}
