package why

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/text/paste"
)

var update = flag.Bool("update", false, "write the golden file anew")

// members implements Members with only the facts in the ledger.
type members struct{}

func (members) Silent(n *fsm.Node) bool                 { return !n.Online }
func (members) Heard(task.NodeID) (time.Duration, bool) { return 0, false }
func (members) Ago(int64) time.Duration                 { return 4 * time.Minute }

// cluster is a ledger with the machines leader, a and b, and job j with 3 shards.
type cluster struct {
	t     *testing.T
	state *fsm.State
	index uint64
	by    string // who submits
	nodes map[task.NodeID]plan.Presence
}

func newCluster(t *testing.T, j task.StageSpec) *cluster {
	c := &cluster{t: t, state: fsm.New(), nodes: map[task.NodeID]plan.Presence{}}
	for _, name := range []string{"leader", "a", "b"} {
		info := machineInfo(name)
		c.nodes[info.ID] = plan.Presence{Heard: true, Want: info.Slots}
		c.do(&fsm.RegisterNode{Info: info, Incarnation: 1})
	}
	c.submit("j", j)
	return c
}

func machineInfo(name string) task.NodeInfo {
	info := task.NodeInfo{ID: task.NodeID(name), Name: name, Slots: 4, CPUs: 4, MemoryMB: 16 << 10}
	if name == "b" {
		info.Labels = []task.KV{{Name: "gpu", Value: "true"}}
	}
	return info
}

func stage(edit func(*task.StageSpec)) task.StageSpec {
	st := task.StageSpec{Name: "main", Shards: 3, When: task.WhenSuccess, Run: "x", Lease: task.DefaultLease(task.DefaultTTL), Retry: task.DefaultRetry()}
	st.Retry.JitterPct, st.Retry.Initial = 0, 8*task.Second
	if edit != nil {
		edit(&st)
	}
	return st
}

func (c *cluster) submit(id string, stages ...task.StageSpec) {
	c.t.Helper()
	data, err := json.Marshal(task.Spec{Name: id, Queue: "default", Priority: 50, Retain: task.Day, Stages: stages})
	if err != nil {
		c.t.Fatal(err)
	}
	c.do(&fsm.SubmitJob{RequestID: task.RequestID(id), Job: task.JobID(id), Spec: data, Digest: []byte(id), By: c.by})
}

func (c *cluster) do(commands ...fsm.Command) []fsm.Result {
	c.t.Helper()
	c.index++
	results, _ := c.state.ApplyEntry(c.index, &fsm.Entry{Commands: commands})
	for i, r := range results {
		if r.Err != nil {
			c.t.Fatalf("%T: %v", commands[i], r.Err)
		}
	}
	return results
}

func (c *cluster) grant(job, node string, shards ...int) []task.Fence {
	return c.do(&fsm.Grant{Node: task.NodeID(node), Incarnation: 1, Job: task.JobID(job), Shards: shards})[0].Fences
}

// TestSentences compares every sentence with the golden file. Wording may change freely: run with -update and read the difference.
func TestSentences(t *testing.T) {
	requires := func(rs ...task.Requirement) func(*task.StageSpec) {
		return func(s *task.StageSpec) { s.Require = rs }
	}
	gpu := requires(task.Requirement{Label: "gpu", Op: task.OpEqual, Values: []string{"true"}})
	asks := func(r task.Resources) func(*task.StageSpec) { return func(s *task.StageSpec) { s.Resources = r } }
	load := func(l task.Load) func(*cluster) {
		return func(c *cluster) {
			for id := range c.nodes {
				c.nodes[id] = plan.Presence{Heard: true, Want: 4, Load: l}
			}
		}
	}
	yes, one := true, 1
	var out strings.Builder
	for _, x := range []struct {
		name string
		edit func(*task.StageSpec)
		with func(*cluster)
	}{
		{"free machines", nil, nil},
		{"a machine is on battery", nil, func(c *cluster) { c.nodes["a"] = plan.Presence{Heard: true, Want: 4, Load: task.Load{Battery: true}} }},
		{"a label is missing", gpu, nil},
		{"a label is nearly there", requires(task.Requirement{Label: "gpus", Op: task.OpEqual, Values: []string{"2"}}), nil},
		{"the name of a machine was written as a label", requires(task.Requirement{Label: "b", Op: task.OpExists}), nil},
		{"no machine has this name", requires(task.Requirement{Label: "node", Op: task.OpEqual, Values: []string{"c"}}), nil},
		{"no machine allows this user", requires(task.Requirement{Label: task.UserLabel + "anna", Op: task.OpEqual, Values: []string{"true"}}), nil},
		{"a machine refuses the queue", gpu, func(c *cluster) {
			info := machineInfo("b")
			info.Refuses = []string{"default"}
			c.do(&fsm.RegisterNode{Info: info, Incarnation: 2})
		}},
		{"a machine drains", gpu, func(c *cluster) { c.do(&fsm.SetNode{Node: "b", Action: fsm.NodeDrain}) }},
		{"a machine crashed often", gpu, func(c *cluster) { c.do(&fsm.RegisterNode{Info: machineInfo("b"), Incarnation: 2, Crashes: 4}) }},
		{"a machine is silent", gpu, func(c *cluster) { c.do(&fsm.SetOnline{Node: "b"}) }},
		{"a machine sleeps", gpu, func(c *cluster) { c.do(&fsm.SetOnline{Node: "b", Reason: task.ReasonAsleep}) }},
		{"a disk hangs", gpu, func(c *cluster) { c.nodes["b"] = plan.Presence{Heard: true, Load: task.Load{Disk: task.DiskHangs}} }},
		{"a machine has not called the leader", gpu, func(c *cluster) { c.nodes["b"] = plan.Presence{} }},
		{"a machine is not asking for work", gpu, func(c *cluster) { c.nodes["b"] = plan.Presence{Heard: true} }},
		{"a machine is full", gpu, func(c *cluster) {
			c.submit("x", stage(func(s *task.StageSpec) { s.Shards = 4 }))
			c.grant("x", "b", 0, 1, 2, 3)
		}},
		{"other work is ahead", gpu, func(c *cluster) {
			c.by = "render@pc"
			for _, id := range []string{"x", "y", "z", "urgent"} {
				c.submit(id, stage(func(s *task.StageSpec) { s.Shards = 4 }))
			}
			c.grant("x", "b", 0, 1, 2, 3)
			c.do(&fsm.SetJob{Job: "urgent", Action: fsm.JobPriority, Priority: 70})
		}},
		{"another person's tasks run", gpu, func(c *cluster) {
			c.by = "render@pc"
			c.submit("x", stage(func(s *task.StageSpec) { s.Shards = 4 }))
			c.grant("x", "b", 0, 1, 2, 3)
		}},
		{"another job runs fewer tasks", gpu, func(c *cluster) {
			c.submit("x", stage(func(s *task.StageSpec) { s.Shards = 3 }))
			c.grant("x", "b", 0, 1, 2)
			c.grant("j", "b", 0)
			c.submit("my-render", stage(gpu))
		}},
		{"a large task goes first", gpu, func(c *cluster) {
			c.submit("x", stage(func(s *task.StageSpec) { s.Shards = 4 }))
			c.grant("x", "b", 0, 1, 2, 3)
			c.submit("large", stage(asks(task.Resources{MemoryMB: 1 << 10})))
		}},
		{"too big for every machine", asks(task.Resources{MilliCPU: 4500}), nil},
		{"it would fit without the reserve", asks(task.Resources{MemoryMB: 15 << 10}), nil},
		{"too much disk space", asks(task.Resources{DiskMB: 50 << 10}), load(task.Load{CPU: 0.1, MemFreeMB: 16 << 10, DiskFreeMB: 20 << 10})},
		{"other programs use the processors", asks(task.Resources{MilliCPU: 1500}), load(task.Load{CPU: 1.997, MemFreeMB: 16 << 10})},
		{"other programs use the memory", asks(task.Resources{MemoryMB: 9 << 10}), load(task.Load{CPU: 0.1, MemFreeMB: 12<<10 - 300})},
		{"jobs have booked the processors", asks(task.Resources{MilliCPU: 1500}), func(c *cluster) {
			c.submit("x", stage(asks(task.Resources{MilliCPU: 1250})))
			for i, name := range []string{"leader", "a", "b"} {
				c.grant("x", name, i)
			}
			load(task.Load{CPU: 2, MemFreeMB: 16 << 10})(c)
		}},
		{"the job is paused", nil, func(c *cluster) { c.do(&fsm.SetJob{Job: "j", Action: fsm.JobPause}) }},
		{"the queue is paused", nil, func(c *cluster) { c.do(&fsm.SetQueue{Name: "default", Paused: &yes}) }},
		{"the queue is full", nil, func(c *cluster) { c.do(&fsm.SetQueue{Name: "default", Max: &one}); c.grant("j", "b", 0) }},
		{"parallelism", func(s *task.StageSpec) { s.Parallelism = 1 }, func(c *cluster) { c.grant("j", "b", 0) }},
		{"it is the turn of a machine that is away", func(s *task.StageSpec) { s.Shards, s.Broadcast, s.Parallelism = 0, true, 1 }, func(c *cluster) {
			c.grant("j", "b", 2)
			c.do(&fsm.SetOnline{Node: "b"})
		}},
		{"a task failed", gpu, func(c *cluster) {
			tok := c.grant("j", "b", 0)[0]
			c.do(&fsm.Report{Node: "b", Ended: []task.Report{{Job: "j", Fence: tok, Outcome: task.Outcome{End: task.EndExited, ExitCode: 1}}}})
		}},
		{"the job is being cancelled", nil, func(c *cluster) { c.grant("j", "b", 0); c.do(&fsm.CancelJob{Job: "j"}) }},
	} {
		c := newCluster(t, stage(x.edit))
		if x.with != nil {
			x.with(c)
		}
		e := New(&plan.View{State: c.state, Now: c.state.Clock, Self: "leader", Nodes: c.nodes}, members{})
		j := c.state.Jobs.Get("j")
		fmt.Fprintf(&out, "%s: %s\n", x.name, e.Note(j))
		for _, w := range e.Job(j, func(int, int) bool { return true }) {
			fmt.Fprintf(&out, "  %-5s %-6s %s", w.Shards, w.Node, w.Why)
			if w.Fix != "" {
				fmt.Fprintf(&out, " [%s]", w.Fix)
			}
			out.WriteString("\n")
		}
	}
	const golden = "testdata/sentences.txt"
	got := paste.Plain(out.String())
	if *update {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("the sentences differ from %s; got:\n%s", golden, got)
	}
}
