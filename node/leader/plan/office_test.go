package plan_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

// office is a shop that several people use. As in a real leader, the entry that ends a task also gives its slot away.
type office struct {
	*shop
	running []task.Fence // the oldest first
	started []string     // the names of the stages
}

// newOffice returns a machine with one GPU for each number of slots. Each has its name as a label: n0, n1 and so on.
func newOffice(t *testing.T, slots ...int) *office { return newOfficeWithGPUs(t, 1, slots...) }

// newOfficeWithGPUs is like newOffice, with several GPUs in each machine.
func newOfficeWithGPUs(t *testing.T, gpus int, slots ...int) *office {
	var cards []task.GPU
	for i := range gpus {
		cards = append(cards, task.GPU{Index: i, ID: fmt.Sprint(i), Vendor: "nvidia", MemoryMB: 8000})
	}
	var machines []task.NodeInfo
	for i, n := range slots {
		name := fmt.Sprint("n", i)
		machines = append(machines, task.NodeInfo{ID: task.NodeID(name), Name: name, Slots: n, CPUs: 2 * n, MemoryMB: 80 << 10, Level: fsm.Level,
			Labels: []task.KV{{Name: name, Value: "yes"}}, GPUs: cards})
	}
	return &office{shop: &shop{newBoard(t, machines...), plan.NewMemory()}}
}

// pipeline returns a job with one task for each name, one after the other. A stage whose name begins with "start" undoes the first one.
func pipeline(priority int, names ...string) task.Spec {
	spec := task.Spec{Queue: "default", Priority: priority}
	for i, name := range names {
		st := plantest.Stage(name, 1, task.Minute, names[max(i-1, 0):i]...)
		if strings.HasPrefix(name, "start") {
			st.When = task.WhenAlways
			st.Undoes = names[:1]
		}
		spec.Stages = append(spec.Stages, st)
	}
	return spec
}

func longList(priority int, name string) task.Spec {
	spec := pipeline(priority, name)
	spec.Stages[0].Shards = 1000
	return spec
}

func onTheGPU(spec task.Spec) task.Spec {
	for i := range spec.Stages {
		spec.Stages[i].Resources.MilliGPU = 1000
	}
	return spec
}

func onAPartOfTheGPU(milliGPU int, spec task.Spec) task.Spec {
	spec.Stages[0].Resources.MilliGPU = milliGPU
	return spec
}

func onlyOn(machine string, spec task.Spec) task.Spec {
	spec.Stages[0].Require = []task.Requirement{{Label: machine, Op: task.OpExists}}
	return spec
}

func (o *office) queued(q fsm.SetQueue, spec task.Spec) task.Spec {
	q.Name = "limited"
	o.apply(&q)
	spec.Queue = q.Name
	return spec
}

// hand submits a job some times for a person, and starts what can start.
func (o *office) hand(person string, times int, spec task.Spec) (last task.JobID) {
	o.t.Helper()
	last = o.store(person, times, spec)
	o.commit()
	return last
}

// store is like hand, but starts nothing.
func (o *office) store(person string, times int, spec task.Spec) (last task.JobID) {
	o.t.Helper()
	spec.Name = spec.Stages[0].Name
	spec.Retain = task.Day
	data, err := json.Marshal(spec)
	if err != nil {
		o.t.Fatal(err)
	}
	for range times {
		last = task.JobID(fmt.Sprint("j", o.s.Jobs.NextSeq()))
		o.apply(&fsm.SubmitJob{RequestID: task.RequestID(last), Job: last, Spec: data, Digest: data, By: person + "@pc"})
	}
	return last
}

// commit applies a report, if there is one, together with the grants that follow.
func (o *office) commit(reports ...fsm.Command) {
	o.t.Helper()
	v := o.view()
	v.Before = reports
	for _, report := range reports {
		node := report.(*fsm.Report).Node
		v.Nodes[node] = plan.Presence{Want: v.Nodes[node].Want, Heard: true, Ending: v.Nodes[node].Ending + 1}
	}
	for _, r := range o.apply(append(reports, plan.Place(v)...)...) {
		for _, fence := range r.Fences {
			l := o.s.Leases.Get(fence)
			if l == nil {
				o.t.Fatalf("the ledger has refused a grant after %q", o.started)
			}
			o.running = append(o.running, fence)
			o.started = append(o.started, o.s.Jobs.BySeq(l.Seq).Spec.Stages[l.Ref.Stage].Name)
		}
	}
}

// endOldest lets the oldest task succeed.
func (o *office) endOldest() {
	o.t.Helper()
	o.commit(o.reportOldest())
	o.fill()
}

// reportOldest returns the report of a success for the oldest task.
func (o *office) reportOldest() *fsm.Report {
	l := o.s.Leases.Get(o.running[0])
	o.running = o.running[1:]
	ended := task.Report{Job: l.Ref.Job, Stage: l.Ref.Stage, Shard: l.Ref.Shard, Fence: l.Fence, Outcome: task.Outcome{End: task.EndExited, RunMillis: task.Minute}}
	return &fsm.Report{Node: l.Node, Ended: []task.Report{ended}}
}

// fill calls Place until it grants nothing, and returns the number of entries with grants.
func (o *office) fill() (entries int) {
	o.t.Helper()
	for ; ; entries++ {
		before := len(o.started)
		o.commit()
		if len(o.started) == before {
			return entries
		}
	}
}

// wantStarts ends tasks until enough have started, and compares all starts so far.
func (o *office) wantStarts(want string) {
	o.t.Helper()
	for len(o.started) < len(strings.Fields(want)) && len(o.running) > 0 {
		o.endOldest()
	}
	if got := strings.Join(o.started, " "); got != want {
		o.t.Errorf("the starts are\n%s, want\n%s", got, want)
	}
}
