package api

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/leader"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/why"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
)

// why gives a job's reasons as lines.
func (c *cluster) why(path string) string {
	c.t.Helper()
	var l apitype.List[apitype.WhyView]
	c.get("/v1/jobs/" + path).ok(&l)
	var out []string
	for _, w := range l.Items {
		line := w.Stage + "/" + w.Shards + ": " + w.Why
		if w.Node != "" {
			line = w.Stage + "/" + w.Shards + " " + w.Node + ": " + w.Why
		}
		if w.Fix != "" {
			line += " [" + w.Fix + "]"
		}
		out = append(out, line)
	}
	return strings.Join(out, "\n")
}

func (c *cluster) wantWhy(path, want string) {
	c.t.Helper()
	if got := c.why(path); got != strings.TrimSpace(want) {
		c.t.Errorf("why %s:\n%s\nwant:\n%s", path, got, strings.TrimSpace(want))
	}
}

func TestWhyMachineByMachine(t *testing.T) {
	c := newCluster(t)
	c.submit("name: filler\nshards: 10\nrun: echo\n")
	c.confirm("n3", c.grant("n3", "j7k3q9", 0, 0, 1)...)
	c.confirm("n1", c.grant("n1", "j7k3q9", 0, 2, 3, 4, 5, 6, 7, 8, 9)...)
	c.submit("name: hello\nshards: 3\nplacement: {require: [\"os!=windows\"]}\nrun: echo\n")
	c.do(0, &fsm.SetOnline{Node: "n2"}, &fsm.AdmitNode{Node: "n5", Name: "pi"})
	c.seen["n2"] = leader.Seen{Ago: 12 * time.Minute}
	c.wantWhy("hello/why", `
main/0-2 mini-1: is full (8/8) [wait, or let it run more at once: lanjobs restart --slots N on mini-1]
main/0-2 mini-2: is silent for 12m, asleep? [wake or start it]
main/0-2 nas: is full (2/2) [wait, or let it run more at once: lanjobs restart --slots N on nas]
main/0-2 pc-win: does not meet os!=windows (has os=windows)
main/0-2 pi: was admitted but has not started yet [start lanjobs on it]
main/: waiting for a free slot`)
	var j apitype.JobView
	c.get("/v1/jobs/hello").ok(&j)
	if want := "waiting for a free slot"; j.Note != want {
		t.Errorf("note is %q", j.Note)
	}
	c.do(0, &fsm.SetNode{Node: "n3", Action: fsm.NodeDrain})
	if got := c.why("hello/why"); !strings.Contains(got, "nas: is draining [lanjobs node resume nas]") {
		t.Errorf("%s", got)
	}
	c.wantWhy("filler/why", "main/0-1: nas is draining: the task is being stopped and will run again elsewhere")
	c.get("/v1/jobs/hello/why?stage=x").problem(404, "not_found", "The job's stages: main")
	if got := c.why("hello/why?shards=1"); !strings.HasPrefix(got, "main/1 mini-1") {
		t.Errorf("%s", got)
	}
}

func TestWhyOfEachState(t *testing.T) {
	c := newCluster(t)
	c.submit(transcode)
	c.wantWhy("transcode/why?stage=merge", "merge/0: waits for stage segments (0 of 8 tasks done)")
	c.run("n3", "j7k3q9", 0, 0)
	c.wantWhy("transcode/why?stage=init", "")
	c.fail("n4", "j7k3q9", 1, 0, 1)
	c.lead(5 * time.Second)
	c.fail("n4", "j7k3q9", 1, 1, 1)
	c.wantWhy("transcode/why?stage=segments&shards=0-1", "segments/0-1: retry in 25s, the others later: exit 1 on pc-win (1 of 5 attempts used) [lanjobs retry j7k3q9]")
	c.wantWhy("transcode/why?stage=segments&shards=1", "segments/1: retry in 30s: exit 1 on pc-win (1 of 5 attempts used) [lanjobs retry j7k3q9]")
	c.grant("n4", "j7k3q9", 1, 2)
	c.lead(12 * time.Second)
	c.wantWhy("transcode/why?stage=segments&shards=2", "segments/2: assigned to pc-win 12s ago and not confirmed: will be reassigned in 18s")
	c.lead(20 * time.Second)
	c.apply(0, &fsm.Expire{Fences: c.state.Leases.Lapsed(c.state.Clock)})
	again := c.grant("n3", "j7k3q9", 1, 0)
	c.confirm("n3", again...)
	c.wantWhy("transcode/why?stage=segments&shards=0", "segments/0: runs again after exit 1 on pc-win (1 of 5 attempts used)")
	c.lead(100 * time.Second)
	c.wantWhy("transcode/why?stage=segments&shards=0", "segments/0: nas has not renewed its lease for 1m40s: another machine takes over in 3m20s")
	c.do(0, &fsm.CancelJob{Job: "j7k3q9"})
	c.wantWhy("transcode/why", "segments/0: nas is stopping the task (cancelled)")

	c.submit("name: score\nretry: {attempts: 1}\nrun: echo\n")
	c.fail("n4", "j7k2xz", 0, 0, 64)
	c.wantWhy("score/why", "main/0: dead: exit 64 on pc-win (1 of 1 attempts used) [lanjobs retry j7k2xz]")
	c.submit(hello)
	c.run("n3", "j7jw01", 0, 0)
	c.wantWhy("hello/why", "")
}

func TestWhyAShardWaitsForAnotherMachine(t *testing.T) {
	c := newCluster(t)
	c.submit("name: filler\nshards: 2\nrun: echo\n")
	c.confirm("n3", c.grant("n3", "j7k3q9", 0, 0, 1)...)
	c.submit("name: hello\nplacement: {require: [\"os in (linux,windows)\"]}\nretry: {initial: 0, jitter: 0%}\nrun: echo\n")
	c.fail("n4", "j7k2xz", 0, 0, 69)
	c.do(1)
	const want = "waits for a machine that it has not failed on: nas is full (2/2); exit 69 on pc-win (1 of 3 attempts used)"
	c.wantWhy("hello/why", "main/0: "+want+"\nmain/: waiting for a free slot")
	var l apitype.List[apitype.ShardView]
	if c.get("/v1/jobs/hello/shards?why=1").ok(&l); l.Items[0].Why != want {
		t.Errorf("%q", l.Items[0].Why)
	}
}

// With balance "modulo", shards still belong to a machine that has just died. The explanation must not claim that it will take them.
func TestWhyAShardWaitsForAMachineThatIsQuiet(t *testing.T) {
	c := newCluster(t)
	c.do(0, &fsm.SetQueue{Name: "mod", Balance: new(task.BalanceModulo)})
	c.submit("name: m\nqueue: mod\nshards: 2\nplacement: {require: [\"node in (nas,pc-win)\"]}\nrun: echo\n")
	c.run("n3", "j7k3q9", 0, 0)
	c.seen["n4"] = leader.Seen{Ago: 28 * time.Second}
	c.wantWhy("m/why", `
main/1 mini-1: does not meet node in (nas,pc-win)
main/1 mini-2: does not meet node in (nas,pc-win)
main/1 nas: is not chosen: the balance rule modulo gives the task to pc-win
main/1 pc-win: does not ask for work (last contact 28s ago): after 1m it loses its tasks [start or wake it]`)
	var j apitype.JobView
	if c.get("/v1/jobs/m").ok(&j); !strings.Contains(j.Note, "pc-win does not ask for work (last contact 28s ago)") {
		t.Errorf("note is %q", j.Note)
	}
	c.seen["n4"] = leader.Seen{Ago: time.Second}
	if got := c.why("m/why"); !strings.Contains(got, "pc-win: has room (0/4): takes it next") {
		t.Errorf("%s", got)
	}
}

// The message of a failed start already names the machine.
func TestFailureNamesItsMachineOnce(t *testing.T) {
	c := newCluster(t)
	c.submit(hello)
	tok := c.grant("n3", "j7k3q9", 0, 0)[0]
	c.exit("n3", "j7k3q9", 0, 0, tok, task.Outcome{End: task.EndStartFailed, ExitCode: 126, Message: "no such directory /nope on nas"})
	if got := c.why("hello/why"); strings.Count(got, "on nas") != 1 || !strings.Contains(got, "could not start: no such directory /nope on nas (1 of 3 attempts used)") {
		t.Errorf("%s", got)
	}
}

func TestOneShard(t *testing.T) {
	c := newCluster(t)
	c.submit(transcode)
	c.run("n3", "j7k3q9", 0, 0)
	c.fail("n4", "j7k3q9", 1, 2, 1)
	var s apitype.ShardView
	c.get("/v1/jobs/transcode/shards/segments/2").ok(&s)
	if s.Stage != "segments" || s.Shard != 2 || s.State != view.StateBackoff || len(s.History) != 1 || !strings.Contains(s.Why, "exit 1 on pc-win (1 of 5 attempts used)") {
		t.Errorf("%+v", s)
	}
	c.get("/v1/jobs/transcode/shards/segments/8").problem(404, "not_found", "j7k3q9/segments/8 does not exist: the stage has tasks 0 to 7.")
	c.get("/v1/jobs/transcode/shards/segmants/0").problem(404, "not_found", `Did you mean "segments"?`)
	c.get("/v1/jobs/transcode/shards/segments/x").problem(400, "invalid", `task "x" is not a number`)
}

func TestManyReasonsAreBounded(t *testing.T) {
	c := newCluster(t)
	c.submit("name: hello\nshards: 300\nretry: {attempts: 1}\nrun: echo\n")
	for k := range 300 {
		tok := c.grant("n1", "j7k3q9", 0, k)
		c.exit("n1", "j7k3q9", 0, k, tok[0], task.Outcome{End: task.EndExited, ExitCode: k%200 + 1})
	}
	var l apitype.List[apitype.WhyView]
	c.get("/v1/jobs/hello/why").ok(&l)
	if n := len(l.Items); n != why.MaxReasons+1 || l.Items[n-1].Why != "further reasons" {
		t.Errorf("%d reasons", n)
	}
	c.submit("name: odd\nshards: 100\nretry: {attempts: 1}\nrun: echo\n")
	for k := range 50 {
		c.fail("n1", "j7k2xz", 0, 2*k, 1)
	}
	c.get("/v1/jobs/odd/why").ok(&l)
	if want := ",… (50 in all)"; !strings.HasSuffix(l.Items[0].Shards, want) || len(l.Items[0].Shards) > 100 {
		t.Errorf("%s", l.Items[0].Shards)
	}
}

// TestReasonsAgreeWithThePlan compares explanations with the planner's decisions in random clusters. A granted shard must have no obstacle.
// If nothing is granted, every shard must have one.
func TestReasonsAgreeWithThePlan(t *testing.T) {
	tier.Slow(t)
	granted, kept := 0, 0
	for seed := range int64(800) {
		r := rand.New(rand.NewSource(seed))
		c := randomCluster(t, r)
		pv := &plan.View{State: c.state, Now: c.state.Clock, Self: "n0", Nodes: map[task.NodeID]plan.Presence{}, Memory: plan.NewMemory()}
		for _, n := range c.state.Nodes.All() {
			if _, heard := c.seen[n.Info.ID]; heard {
				pv.Nodes[n.Info.ID] = plan.Presence{Want: 8, Heard: true}
			}
		}
		grants := plan.Place(pv)
		c.api.views.Look(view.Options{}, func(v *view.View) {
			for _, g := range grants {
				g := g.(*fsm.Grant)
				j := v.Jobs.Get(g.Job)
				s := v.Why().Stage(j, g.Stage)
				name := j.Spec.Stages[g.Stage].Name
				for _, k := range g.Shards {
					if granted++; len(grants) > 1 || len(g.Shards) > 1 {
						continue // each grant changes the explanation for the next shard
					}
					if text, _ := s.Shard(k); text != "is next" {
						t.Errorf("seed %d: %s/%d is granted although it %s", seed, name, k, text)
					}
				}
			}
			if len(grants) > 0 {
				return
			}
			v.Jobs.NewestFirst(func(j *fsm.Job) bool {
				for i := range j.Stages {
					s := v.Why().Stage(j, i)
					st := &j.Stages[i]
					for k := range st.Len() {
						if sh := st.At(k); st.State != task.StageOpen || sh.State != task.ShardPending || sh.Due > v.Clock || j.State.Final() {
							continue
						}
						kept++
						if text, _ := s.Shard(k); text == "is next" || text == "" {
							t.Errorf("seed %d: %q is said of %s/%d, and it is not granted", seed, text, j.Spec.Stages[i].Name, k)
						}
					}
				}
				return true
			})
		})
	}
	if granted < 200 || kept < 50 {
		t.Errorf("only %d granted and %d kept: the test has become blind", granted, kept)
	}
}

func randomCluster(t *testing.T, r *rand.Rand) *cluster {
	c := bare(t)
	nodes := 1 + r.Intn(4)
	for i := range nodes {
		labels := []string{fmt.Sprintf("zone=%d", r.Intn(2))}
		c.machine(task.NodeID(fmt.Sprintf("n%d", i)), fmt.Sprintf("m%d", i), 1+r.Intn(2), labels...)
	}
	c.standing.Leader, c.api.cfg.Self = "n0", "n0"
	c.members = []view.Member{{ID: "n0", Role: view.RoleLeader}}
	spec := task.Spec{Name: "x", Queue: "default", Priority: 50, Retain: task.Day}
	for i := range 2 {
		st := task.StageSpec{Name: fmt.Sprintf("s%d", i), Shards: 1 + r.Intn(3), When: task.WhenSuccess, Run: "x", Lease: task.DefaultLease(task.DefaultTTL), Retry: task.DefaultRetry()}
		st.Retry.JitterPct, st.Retry.Initial, st.Retry.Attempts = 0, 0, 5
		if r.Intn(2) == 0 {
			st.Require = []task.Requirement{{Label: "zone", Op: task.OpEqual, Values: []string{fmt.Sprint(r.Intn(2))}}}
		}
		if r.Intn(3) == 0 {
			st.Parallelism = 1
		}
		spec.Stages = append(spec.Stages, st)
	}
	data, err := json.Marshal(spec)
	if err != nil {
		t.Fatal(err)
	}
	c.do(0, &fsm.SubmitJob{RequestID: "r", Job: "j1", Spec: data, Digest: data})
	for range r.Intn(30) { // some attempts that run, some that failed
		stage := r.Intn(2)
		g := &fsm.Grant{Node: task.NodeID(fmt.Sprintf("n%d", r.Intn(nodes))), Incarnation: 1, Job: "j1", Stage: stage, Shards: []int{r.Intn(spec.Stages[stage].Shards)}}
		res := c.apply(1, g)[0]
		if res.Err != nil || res.Fences[0] == 0 {
			continue
		}
		if r.Intn(3) > 0 {
			c.apply(1, &fsm.Report{Node: g.Node, Ended: []task.Report{{Job: "j1", Stage: stage, Shard: g.Shards[0], Fence: res.Fences[0],
				Outcome: task.Outcome{End: task.EndExited, ExitCode: []int{1, 69}[r.Intn(2)]}}}})
		}
	}
	for i := range nodes {
		id := task.NodeID(fmt.Sprintf("n%d", i))
		switch r.Intn(8) {
		case 0:
			c.apply(1, &fsm.SetOnline{Node: id})
		case 1:
			c.apply(1, &fsm.SetNode{Node: id, Action: fsm.NodeDrain})
		case 2:
			delete(c.seen, id)
		}
	}
	return c
}

func TestWhyNamesTheItems(t *testing.T) {
	for _, size := range []string{"", ", size: 2"} {
		c := upgraded(t)
		c.submit("name: film\nshards: {items: [a.mov, b.mov, c.mov, d.mov, e.mov]" + size + "}\nplacement: {require: [os=plan9]}\nrun: echo\n")
		var l apitype.List[apitype.WhyView]
		if c.get("/v1/jobs/film/why").ok(&l); len(l.Items[0].Items) != 3 || l.Items[0].Items[0] != "a.mov" || l.Items[0].ItemCount != 5 {
			t.Errorf("%q: %+v", size, l.Items[0])
		}
	}
}
