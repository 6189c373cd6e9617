package plan_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

// BenchmarkGrantWithWaitingJobs measures Place and Apply for an entry that ends a task and grants the next, on four full machines. The cost
// should not depend on the number of waiting jobs. The entry also submits a job, so that their number stays the same.
func BenchmarkGrantWithWaitingJobs(b *testing.B) {
	people := []string{"anna@a", "ben@b", "carla@c"}
	for _, c := range []struct {
		name      string
		submitter func(job, jobs int) string
	}{
		{"mixed", func(job, _ int) string { return people[job%3] }},
		{"blocks", func(job, jobs int) string { return people[3*job/jobs] }},
		{"flood", func(job, jobs int) string { return people[max(job+30-jobs, 0)/10] }}, // the others have only the last 20 jobs
	} {
		for _, jobs := range []int{100, 10_000} {
			b.Run(fmt.Sprintf("%s/jobs=%d", c.name, jobs), func(b *testing.B) { measureGrants(b, jobs, c.submitter) })
		}
	}
}

func measureGrants(b *testing.B, jobs int, submitter func(job, jobs int) string) {
	const machines, slots = 4, 2
	m := newMill(b, machines, slots)
	data, _ := json.Marshal(task.Spec{Name: "j", Queue: "default", Priority: 50, Retain: task.Day, Stages: []task.StageSpec{plantest.Stage("s", 1, 300_000)}})
	newJob := func(by string) fsm.Command {
		return &fsm.SubmitJob{Job: task.JobID(fmt.Sprint("j", m.index)), Spec: data, Digest: data, By: by}
	}
	total := jobs + machines*slots
	for i := range total {
		m.apply(newJob(submitter(i, total)))
	}
	m.apply(plan.Place(m.view(slots))...)
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		node := m.s.Nodes.All()[i%machines].Info.ID
		l := m.s.Leases.Of(node)[0]
		ended := task.Report{Job: l.Ref.Job, Fence: l.Fence, Outcome: task.Outcome{End: task.EndExited, RunMillis: task.Minute}}
		v := m.view(slots)
		v.Nodes[node] = plan.Presence{Want: slots, Heard: true, Ending: 1}
		v.Before = []fsm.Command{&fsm.Report{Node: node, Ended: []task.Report{ended}}, newJob(m.s.Jobs.BySeq(l.Seq).By)}
		m.apply(append(v.Before, plan.Place(v)...)...)
		if m.s.Leases.Len() != machines*slots {
			b.Fatal("the entry has left a slot free")
		}
	}
}
