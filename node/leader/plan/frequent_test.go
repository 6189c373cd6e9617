package plan_test

import (
	"slices"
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
	for end, want := range map[task.End]task.NodeID{task.EndLeaseExpired: "nas", task.EndExited: "laptop"} {
		b := newBoard(t, plantest.Node("nas"), plantest.Node("laptop"))
		b.s.Cluster.OnlyVoter = "nas"
		spec := plantest.Job(plantest.Stage("s", 1, task.DefaultTTL))
		spec.Schedule = every(task.Minute)
		b.submitSpec("often", spec)
		b.apply(firstRun(b.s, "often"))
		b.fail("nas", task.Outcome{End: end, ExitCode: 1})
		if got := grantsIn(b.viewOf(task.Load{})); len(got[want]) != 1 {
			t.Errorf("after %s, the retry goes to %v, not to %s", end, got, want)
		}
	}
}

func TestFrequentRunLeavesAMachineThatIsTooSlowForIt(t *testing.T) {
	for seconds, want := range map[float64]task.NodeID{2: "nas", 20: "laptop"} {
		h := newHousehold(t, computer{name: "nas", slots: 2, slowness: 5}, computer{name: "laptop", slots: 2, slowness: 1})
		h.apply(&fsm.SetNode{Node: "laptop", Action: fsm.NodeLabel, Labels: []task.KV{{Name: "laptop", Value: "true"}}})
		h.run(equalShards(1, seconds))
		spec := h.s.Jobs.Get("j0").Spec.Spec
		spec.Schedule = every(task.Minute)
		h.submitSpec("often", spec)
		h.apply(firstRun(h.s, "often"))
		if got := grantsIn(h.view()); len(got) != 1 || !slices.Equal(got[want], []int{0}) {
			t.Errorf("a task of %g s on the laptop goes to %v, not to %s", seconds, got, want)
		}
	}
}
