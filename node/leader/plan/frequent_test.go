package plan_test

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
)

// every returns a schedule with an interval.
func every(interval task.Millis) *task.Schedule {
	s := schedule.Default()
	s.Every = interval
	return &s
}

// firstRun returns the command that starts the first run of a schedule with an interval, as the job "j".
func firstRun(s *fsm.State, name string) *fsm.FireSchedule {
	sc := s.Schedules.Get(name)
	due := time.UnixMilli(sc.Created).Truncate(time.Second).Add(sc.Spec.Schedule.Every.Duration())
	return &fsm.FireSchedule{Name: name, Nominal: "first", Due: due.UnixMilli(), Job: "j"}
}

func TestRunOfAFrequentScheduleGoesToAMachineThatStays(t *testing.T) {
	laptop := task.KV{Name: "laptop", Value: "true"}
	for name, c := range map[string]struct {
		interval   task.Millis
		change     func(*task.StageSpec)
		balance    task.Balance
		hasDesktop bool
		isChosen   bool           // the NAS holds the only vote
		nas        *plan.Presence // if it does not ask for work
		want       task.NodeID
	}{
		"every minute":            {interval: task.Minute, want: "nas"},
		"as long as the lease":    {interval: 5 * task.Minute, want: "nas"},
		"every hour":              {interval: task.Hour, want: "laptop"},
		"beside a desktop":        {interval: task.Minute, hasDesktop: true, want: "desktop"},
		"the only voter is first": {interval: task.Minute, hasDesktop: true, isChosen: true, want: "nas"},
		"it is about to ask":      {interval: task.Minute, nas: &plan.Presence{Heard: true}},
		"it has just started":     {interval: task.Minute, nas: &plan.Presence{}},
		"it does not ask":         {interval: task.Minute, nas: &plan.Presence{Heard: true, Quiet: true}, want: "laptop"},
		"machines take turns":     {interval: task.Minute, balance: task.BalanceRoundRobin, want: "laptop"},
		"an item":                 {interval: task.Minute, change: func(st *task.StageSpec) { st.Items = []string{"a.mkv"} }, want: "laptop"},
		"the laptop is preferred": {interval: task.Minute, want: "laptop", change: func(st *task.StageSpec) {
			st.Prefer = []task.Requirement{{Label: "laptop", Op: task.OpExists}}
		}},
	} {
		nodes := []task.NodeInfo{plantest.Node("nas"), plantest.Node("laptop", laptop)}
		if c.hasDesktop {
			nodes = append(nodes, plantest.Node("desktop"))
		}
		b := newBoard(t, nodes...)
		if c.isChosen {
			b.s.Cluster.OnlyVoter = "nas"
		}
		if c.balance != "" {
			b.queue("default", c.balance, 0)
		}
		spec := plantest.Job(plantest.Stage("s", 1, task.DefaultTTL))
		spec.Schedule = every(c.interval)
		if c.change != nil {
			c.change(&spec.Stages[0])
		}
		b.submitSpec("often", spec)
		b.apply(firstRun(b.s, "often"))
		v := b.viewOf(task.Load{})
		v.Self = "nas"
		if c.nas != nil {
			v.Nodes["nas"] = *c.nas
		}
		var got task.NodeID
		for node := range grantsIn(v) {
			got = node
		}
		if got != c.want {
			t.Errorf("%s: the run goes to %q, not to %q", name, got, c.want)
		}
	}
}

func TestFrequentRunReturnsToTheOnlyVoterAfterItsRebootButNotAfterAFailure(t *testing.T) {
	for _, c := range []struct {
		interval task.Millis
		end      task.End
		want     task.NodeID
	}{
		{task.Minute, task.EndLeaseExpired, "nas"},
		{task.Minute, task.EndExited, "laptop"},
		{task.Day, task.EndLeaseExpired, "laptop"}, // the task may have caused the crash, and nothing is skipped if the laptop leaves
	} {
		b := newBoard(t, plantest.Node("nas"), plantest.Node("laptop"))
		b.s.Cluster.OnlyVoter = "nas"
		spec := plantest.Job(plantest.Stage("s", 1, task.DefaultTTL))
		spec.Schedule = every(c.interval)
		b.submitSpec("often", spec)
		b.apply(firstRun(b.s, "often"))
		b.fail("nas", task.Outcome{End: c.end, ExitCode: 1})
		v := b.viewOf(task.Load{})
		v.Self = "laptop" // so it comes last, unless the retry avoids the NAS
		if got := grantsIn(v); len(got[c.want]) != 1 {
			t.Errorf("%+v: the retry goes to %v", c, got)
		}
	}
}

// runSchedules starts the first runs of some minutely schedules together. It returns how many the NAS has got, and when the last has ended.
func (h *household) runSchedules(schedules int, work chore) (onNAS int, seconds float64) {
	before := len(h.starts)
	var runs []*chore
	for i := range schedules {
		name := fmt.Sprint("often", i)
		spec := plantest.Job(plantest.Stage("s", 1, task.DefaultTTL))
		spec.Stages[0].Run = ""
		spec.Stages[0].Command = []string{"work"}
		spec.Schedule = every(task.Minute)
		if work.change != nil {
			work.change(&spec)
		}
		h.submitSpec(name, spec)
		fire := firstRun(h.s, name)
		fire.Job = task.JobID(name + "-run")
		run := work
		run.id = fire.Job
		run.began = h.now
		h.chores[run.id] = &run
		h.commit(fire)
		runs = append(runs, &run)
	}
	for _, run := range runs {
		seconds = max(seconds, h.await(run))
	}
	for _, s := range h.starts[before:] {
		if s.on == "nas" {
			onNAS++
		}
	}
	return onNAS, seconds
}

func TestFrequentRunLeavesAMachineThatIsTooSlowForIt(t *testing.T) {
	withTimeout := func(s *task.Spec) { s.Stages[0].Timeout = 15 * task.Second }
	withThreeStages := func(s *task.Spec) {
		for i, name := range []string{"t", "u"} {
			next := s.Stages[0]
			next.Name = name
			next.Needs = []string{s.Stages[i].Name}
			s.Stages = append(s.Stages, next)
		}
	}
	for name, c := range map[string]struct {
		work      chore // its time is that on the desktop
		schedules int
		slowness  float64 // of the NAS; 0 means 5
		isUntimed bool
		onNAS     int
	}{
		"short":                      {work: equalShards(1, 2), onNAS: 1},
		"short, and the first run":   {work: equalShards(1, 2), isUntimed: true, onNAS: 1},
		"short, with a timeout":      {work: equalShards(1, 1).with(withTimeout), onNAS: 1},
		"longer than the interval":   {work: equalShards(1, 20)},
		"nearly the whole interval":  {work: equalShards(1, 11)},
		"longer than its timeout":    {work: equalShards(1, 4).with(withTimeout)},
		"a timeout at the first run": {work: equalShards(1, 4).with(withTimeout), isUntimed: true},
		"too long with all stages":   {work: equalShards(1, 5).with(withThreeStages)},
		"several share its CPU":      {work: equalShards(1, 5), schedules: 4, onNAS: 1},
		"as slow on the desktop":     {work: equalShards(1, 40), slowness: 1, onNAS: 1},
	} {
		nas := computer{name: "nas", slots: 4, cores: 1, slowness: cmp.Or(c.slowness, 5)}
		h := newHousehold(t, nas, computer{name: "desktop", slots: 4, slowness: 1})
		h.s.Cluster.OnlyVoter = "nas"
		if !c.isUntimed {
			h.run(c.work)
		}
		onNAS, seconds := h.runSchedules(max(c.schedules, 1), c.work)
		if onNAS != c.onNAS || seconds >= 60 {
			t.Errorf("%s: the NAS gets %d tasks, want %d; the runs take %.0f s", name, onNAS, c.onNAS, seconds)
		}
	}
}

func TestWhyKnowsThatAFrequentRunWaitsForTheLeader(t *testing.T) {
	b := newBoard(t, plantest.Node("nas"), plantest.Node("desktop"))
	b.s.Cluster.OnlyVoter = "nas"
	spec := plantest.Job(plantest.Stage("s", 1, task.DefaultTTL))
	spec.Schedule = every(task.Minute)
	b.submitSpec("often", spec)
	b.apply(firstRun(b.s, "often"))
	v := b.viewOf(task.Load{})
	v.Self = "nas"
	v.Nodes["nas"] = plan.Presence{Heard: true}
	got := kinds(plan.Explain(v, "j", 0, 0))
	if got["nas"] != plan.KindAsked || got["desktop"] != plan.KindOther {
		t.Errorf("the reasons are %v", got)
	}
}
