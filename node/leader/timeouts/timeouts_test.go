package timeouts_test

import (
	"fmt"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/node/leader/timeouts"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// viewOf returns the view of the leader "a", with every machine asking for work.
func viewOf(s *fsm.State) *plan.View {
	v := &plan.View{State: s, Now: s.Clock, Uptime: s.Uptime, Self: "a", Nodes: map[task.NodeID]plan.Presence{}, Memory: plan.NewMemory()}
	for _, n := range s.Nodes.All() {
		v.Nodes[n.Info.ID] = plan.Presence{Want: n.Info.Slots, Heard: true}
	}
	return v
}

func TestJobsExpireByStartWithinAndByDeadline(t *testing.T) {
	s := plantest.NewLedger(t, plantest.Node("a"), plantest.Node("b"))
	plantest.Submit(t, s, "late", task.Spec{Queue: "default", StartWithin: 30_000, Stages: []task.StageSpec{plantest.Stage("s", 1, 300_000)}})
	plantest.Submit(t, s, "long", task.Spec{Queue: "default", Deadline: 60_000, Stages: []task.StageSpec{plantest.Stage("s", 2, 300_000)}})
	plantest.Apply(t, s, &fsm.Grant{Node: "b", Incarnation: 1, Job: "long", Shards: []int{0}})
	plantest.Pass(s, 29_000)
	if cs := timeouts.ExpireJobs(viewOf(s)); len(cs) != 0 {
		t.Fatalf("%+v", cs[0])
	}
	plantest.Pass(s, 1_000)
	cs := timeouts.ExpireJobs(viewOf(s))
	if len(cs) != 1 || cs[0].(*fsm.ExpireJob).Job != "late" {
		t.Fatalf("%+v", cs)
	}
	plantest.Apply(t, s, cs...)
	if st := s.Jobs.Get("late").State; st != task.JobExpired {
		t.Errorf("late is %s", st)
	}
	plantest.Pass(s, 30_000)
	plantest.Apply(t, s, timeouts.ExpireJobs(viewOf(s))...)
	orders := 0
	s.Leases.Each(func(l *fsm.Lease) {
		if _, _, ok := timeouts.StopOrder(s, s.Clock, l); ok {
			orders++
		}
	})
	if orders != 1 {
		t.Errorf("%d of the running attempts of the job past its deadline are told to stop", orders)
	}
	if cs := timeouts.ExpireJobs(viewOf(s)); len(cs) != 0 {
		t.Errorf("again: %+v", cs[0])
	}
}

func TestFailFastStopsTheRest(t *testing.T) {
	s := plantest.NewLedger(t, plantest.Node("a"), plantest.Node("b"))
	st := plantest.Stage("s", 3, 300_000)
	st.Success.FailFast, st.Retry.Attempts = true, 1
	plantest.Submit(t, s, "j", plantest.Job(st))
	toks := plantest.Apply(t, s, &fsm.Grant{Node: "b", Incarnation: 1, Job: "j", Shards: []int{0, 1}})[0].Fences
	if _, _, ok := timeouts.StopOrder(s, s.Clock, s.Leases.Get(toks[1])); ok {
		t.Fatal("it is to stop before anything failed")
	}
	plantest.Apply(t, s, &fsm.Report{Node: "b", Ended: []task.Report{{Job: "j", Fence: toks[0], Outcome: task.Outcome{End: task.EndExited, ExitCode: 1}}}})
	if reason, _, ok := timeouts.StopOrder(s, s.Clock, s.Leases.Get(toks[1])); !ok || reason != task.StopCancel {
		t.Errorf("%q %v", reason, ok)
	}
	if got := plan.Place(viewOf(s)); len(got) != 0 {
		t.Errorf("more is granted: %v", got)
	}
}

func TestOldJobsAreCollectedByAgeAndByNumber(t *testing.T) {
	tier.Slow(t)
	member := plantest.Node("a")
	member.Level = fsm.Level
	s := plantest.NewLedger(t, member)
	n := task.MaxFinishedJobs + 10
	for i := range n {
		id := fmt.Sprintf("j%05d", i)
		plantest.Submit(t, s, id, plantest.Job(plantest.Stage("s", 1, 300_000)))
		plantest.Apply(t, s, &fsm.CancelJob{Job: task.JobID(id), RequestID: task.RequestID("c" + id)})
	}
	v := viewOf(s)
	if cs, _ := timeouts.CollectJobs(v); len(cs) != 0 {
		t.Fatal("a job is forgotten while its submit may still be repeated")
	}
	plantest.Pass(s, 10*task.Minute)
	v = viewOf(s)
	cs, _ := timeouts.CollectJobs(v)
	if len(cs) != 1 || len(cs[0].(*fsm.CollectJobs).Jobs) != 10 || cs[0].(*fsm.CollectJobs).Jobs[0] != "j00000" {
		t.Fatalf("%d commands", len(cs))
	}
	plantest.Apply(t, s, cs...)
	if cs, _ := timeouts.CollectJobs(v); len(cs) != 0 {
		t.Fatalf("%d more", len(cs[0].(*fsm.CollectJobs).Jobs))
	}
	for range 9000 { // a day and an hour
		plantest.Pass(s, 10_000)
	}
	if cs, more := timeouts.CollectJobs(viewOf(s)); len(cs) != 1 || len(cs[0].(*fsm.CollectJobs).Jobs) != 200 || !more {
		t.Fatalf("%d", len(cs))
	}
}

func TestTheShortestGraceOfACancelledTaskCounts(t *testing.T) {
	for name, c := range map[string]struct {
		ofTask, ofJob, want task.Millis // ofJob is 0 if the job goes on
		reason              task.StopReason
	}{
		"alone":            {ofTask: task.Second, want: task.Second, reason: task.StopCancelTask},
		"killed":           {ofTask: task.NoGrace, want: task.NoGrace, reason: task.StopCancel},
		"a job in a hurry": {ofTask: task.Minute, ofJob: task.Second, want: task.Second, reason: task.StopCancel},
		"a patient job":    {ofTask: task.Second, ofJob: task.Minute, want: task.Second, reason: task.StopCancel},
	} {
		a := plantest.Node("a")
		a.Level = fsm.Level
		s := plantest.NewLedger(t, a)
		plantest.Submit(t, s, "j", plantest.Job(plantest.Stage("s", 2, 300_000)))
		fences := plantest.Apply(t, s, &fsm.Grant{Node: "a", Incarnation: 1, Job: "j", Shards: []int{0, 1}})[0].Fences
		plantest.Apply(t, s, &fsm.CancelShards{Job: "j", Stage: "s", Shards: []task.Range{{}}, Grace: c.ofTask})
		if _, _, ok := timeouts.StopOrder(s, s.Clock, s.Leases.Get(fences[1])); ok {
			t.Errorf("%s: the other task must stop", name)
		}
		if c.ofJob > 0 {
			plantest.Apply(t, s, &fsm.CancelJob{Job: "j", Grace: c.ofJob})
		}
		if reason, grace, _ := timeouts.StopOrder(s, s.Clock, s.Leases.Get(fences[0])); reason != c.reason || grace != c.want {
			t.Errorf("%s: %q with a grace of %d", name, reason, grace)
		}
	}
}
