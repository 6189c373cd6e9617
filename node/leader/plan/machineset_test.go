package plan_test

import (
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

// big is a machine with 4 CPUs and 16 GiB.
func big(id string) task.NodeInfo {
	return task.NodeInfo{ID: task.NodeID(id), Name: id, Slots: 8, CPUs: 4, MemoryMB: 16 << 10}
}

func asking(r task.Resources, shards int) task.StageSpec {
	st := plantest.Stage("s", shards, 300_000)
	st.Resources = r
	return st
}

func (b *board) commit(cs []fsm.Command) {
	b.t.Helper()
	for _, r := range b.apply(cs...) {
		for _, tok := range r.Fences {
			if tok == 0 {
				b.t.Fatal("refused")
			}
		}
	}
}

func (b *board) viewOf(load task.Load) *plan.View {
	v := &plan.View{State: b.s, Now: b.s.Clock, Uptime: b.s.Uptime, Self: "leader", Nodes: map[task.NodeID]plan.Presence{}, Memory: plan.NewMemory()}
	for _, n := range b.s.Nodes.All() {
		v.Nodes[n.Info.ID] = plan.Presence{Want: n.Info.Slots, Heard: true, Load: load}
	}
	return v
}

func granted(cs []fsm.Command) (n int) {
	for _, c := range cs {
		n += len(c.(*fsm.Grant).Shards)
	}
	return n
}

func TestAFifthOfAMachineStaysFree(t *testing.T) {
	for _, c := range []struct {
		name string
		ask  task.Resources
		load task.Load
		want int
	}{
		{"ordinary ones fill the slots", task.Resources{MilliCPU: 1000}, task.Load{}, 8},
		{"3.2 of 4 processors", task.Resources{MilliCPU: 1500}, task.Load{}, 2},
		{"12.8 of 16 GiB", task.Resources{MilliCPU: 100, MemoryMB: 4 << 10}, task.Load{}, 3},
		{"no more than is measured to be free", task.Resources{MilliCPU: 100, MemoryMB: 4 << 10}, task.Load{CPU: 0.1, MemFreeMB: 8 << 10}, 1},
		{"others keep the processors busy", task.Resources{MilliCPU: 1500}, task.Load{CPU: 2, MemFreeMB: 16 << 10}, 0},
		{"80 of 100 GiB of disk", task.Resources{MilliCPU: 100, DiskMB: 30 << 10}, task.Load{CPU: 0.1, MemFreeMB: 16 << 10, DiskFreeMB: 100 << 10}, 2},
	} {
		b := newBoard(t, big("n"))
		b.submit("j", asking(c.ask, 20), 50)
		v := b.viewOf(c.load)
		cs := plan.Place(v)
		if n := granted(cs); n != c.want {
			t.Errorf("%s: %d granted, not %d", c.name, n, c.want)
		}
		b.commit(cs)
		if after := c.load; after != (task.Load{}) { // the next heartbeat includes the load of the new attempts
			after.MemFreeMB -= c.want * c.ask.MemoryMB
			after.CPU += float64(c.want*c.ask.MilliCPU) / 1000
			v = b.viewOf(after)
		}
		if n := granted(plan.Place(v)); n != 0 {
			t.Errorf("%s: %d more once the first run", c.name, n)
		}
	}
}

// A small attempt starts even if other programs use all CPUs, unless the machine's owner has reserved a share.
func TestSmallAttemptsRunBesideBusyPrograms(t *testing.T) {
	for _, c := range []struct {
		reserve int
		ask     task.Resources
		want    int
	}{
		{0, task.Resources{MilliCPU: 100}, 8},
		{0, task.Resources{MilliCPU: 100, MemoryMB: 64}, 8},
		{0, task.Resources{MilliCPU: 1000, MemoryMB: 64}, 3},
		{0, task.Resources{MilliCPU: 1001}, 0},
		{30, task.Resources{MilliCPU: 100, MemoryMB: 64}, 0},
	} {
		machine := big("n")
		machine.Reserve = c.reserve
		b := newBoard(t, machine)
		b.submit("j", asking(c.ask, 20), 50)
		if n := granted(plan.Place(b.viewOf(task.Load{CPU: 4, MemFreeMB: 16 << 10}))); n != c.want {
			t.Errorf("%+v with reserve %d: %d granted, want %d", c.ask, c.reserve, n, c.want)
		}
	}
}

func TestGrantsBookResources(t *testing.T) {
	b := newBoard(t, big("n"))
	b.submit("j", asking(task.Resources{MilliCPU: 1500}, 20), 50)
	v := b.viewOf(task.Load{})
	plan.Place(v)
	cs := plan.Place(v)
	if n := granted(cs); n != 2 {
		t.Fatalf("%d grants after the first ones were discarded", n)
	}
	b.apply(cs...)
	if n := granted(plan.Place(v)); n != 0 {
		t.Fatalf("%d more", n)
	}
}

// While an attempt with large resource needs runs, other attempts get only the remaining resources. Afterwards they fill all
// slots again.
func TestSmallAttemptsRespectBookedResources(t *testing.T) {
	b := newBoard(t, big("n"))
	b.submit("big", asking(task.Resources{MilliCPU: 2000}, 1), 90)
	b.submit("small", plantest.Stage("s", 20, 300_000), 10)
	v := b.viewOf(task.Load{})
	cs := plan.Place(v)
	if n := granted(cs); n != 2 {
		t.Fatalf("%d granted: 2 processors and one of 1.2 left", n)
	}
	b.commit(cs)
	var tok task.Fence
	b.s.Leases.Each(func(l *fsm.Lease) {
		if l.Ref.Job == "big" {
			tok = l.Fence
		}
	})
	b.apply(&fsm.Report{Node: "n", Ended: []task.Report{{Job: "big", Fence: tok, Outcome: task.Outcome{End: task.EndExited}}}})
	if n := granted(plan.Place(v)); n != 7 {
		t.Fatalf("%d granted after it", n)
	}
}

func TestLeaderRunsShardTooBigForOthers(t *testing.T) {
	small := big("a")
	small.MemoryMB = 4 << 10
	b := newBoard(t, big("leader"), small)
	b.submit("j", asking(task.Resources{MilliCPU: 1000, MemoryMB: 8 << 10}, 1), 50)
	cs := plan.Place(b.viewOf(task.Load{}))
	if len(cs) != 1 || cs[0].(*fsm.Grant).Node != "leader" {
		t.Fatalf("%+v", cs)
	}
}

func TestLeaderRunsShardThatFitsOnlyItsDisk(t *testing.T) {
	b := newBoard(t, big("leader"), big("a"))
	b.submit("j", asking(task.Resources{MilliCPU: 1000, DiskMB: 100 << 10}, 1), 50)
	v := b.viewOf(task.Load{CPU: 0.1, MemFreeMB: 16 << 10, DiskFreeMB: 48 << 10})
	for _, r := range plan.Explain(v, "j", 0, 0) {
		if want := (plan.Shortage{Resource: "disk", Need: 100 << 10, Give: 39322, Whole: 48 << 10, Reserve: 20}); r.Kind != plan.KindTooSmall || r.Short != want {
			t.Errorf("%+v", r)
		}
	}
	roomy := v.Nodes["leader"]
	roomy.Load.DiskFreeMB = 200 << 10
	v.Nodes["leader"] = roomy
	cs := plan.Place(v)
	if len(cs) != 1 || cs[0].(*fsm.Grant).Node != "leader" {
		t.Fatalf("%+v", cs)
	}
}

// A machine that lacks a shell is avoided only for the stages that ask for that shell.
func TestAMachineWithoutTheShellIsLeftOutForAWhile(t *testing.T) {
	b := newBoard(t, plantest.Node("a"))
	zsh := plantest.Stage("s", 1, 5000)
	zsh.Run, zsh.Command, zsh.Shell = "echo", nil, "zsh"
	b.submit("j", zsh, 50)
	v := b.viewOf(task.Load{})
	v.Lacks = plan.Lacks{}
	v.Lacks.Note("a", &zsh, task.Outcome{Message: "shell zsh: no program \"zsh\" on PATH (/bin)"}, b.s.Clock, time.Second)
	if n := granted(plan.Place(v)); n != 0 {
		t.Errorf("%d granted", n)
	}
	if rs := plan.Explain(v, "j", 0, 0); len(rs) != 1 || rs[0].Lack.Message != `shell zsh: no program "zsh" on PATH (/bin)` {
		t.Errorf("%+v", rs)
	}
	v.Lacks.Expire(time.Second + plan.LackFor)
	if n := granted(plan.Place(v)); n != 1 {
		t.Errorf("%d granted afterwards", n)
	}
	plain := plantest.Stage("s", 1, 5000)
	plain.Run, plain.Command, plain.Shell = "echo", nil, "auto"
	b.submit("k", plain, 90)
	v.Lacks.Note("a", &zsh, task.Outcome{Message: "shell zsh: no program \"zsh\" on PATH (/bin)"}, b.s.Clock, time.Minute)
	if cs := plan.Place(v); len(cs) != 1 || cs[0].(*fsm.Grant).Job != "k" {
		t.Errorf("%+v", cs)
	}
}

func TestAMachineWithoutThePathIsLeftOutForAWhile(t *testing.T) {
	b := newBoard(t, plantest.Node("a"), plantest.Node("b"))
	st := plantest.Stage("s", 8, 5000)
	st.Paths, st.Programs = []string{"/mnt/nas", "/mnt/nas/video"}, []string{"ffmpeg"}
	b.submit("j", st, 50)
	spec := &b.s.Jobs.Get("j").Spec.Stages[0]
	v := b.viewOf(task.Load{})
	v.Lacks = plan.Lacks{}
	v.Lacks.Note("a", spec, task.Outcome{Message: "path /mnt/nas/video is not there"}, b.s.Clock, 10*time.Second)
	on := func(stage task.StageSpec) map[task.NodeID]int {
		out := map[task.NodeID]int{}
		id := "x" + strconv.FormatUint(b.s.Index, 10)
		b.submit(id, stage, 90)
		for _, c := range plan.Place(v) {
			if g := c.(*fsm.Grant); g.Job == task.JobID(id) {
				out[g.Node] += len(g.Shards)
			}
		}
		b.apply(&fsm.CancelJob{Job: task.JobID(id), RequestID: task.RequestID("cancel" + id)})
		return out
	}
	v.Lacks.Expire(39 * time.Second)
	if got := on(st); got["a"] != 0 || got["b"] != 4 {
		t.Errorf("%v", got)
	}
	other := plantest.Stage("s", 8, 5000)
	other.Paths = []string{"/mnt/nas"}
	if got := on(other); got["a"] != 4 {
		t.Errorf("what needs another path: %v", got)
	}
	if left := slices.Collect(maps.Values(v.Lacks)); len(left) != 1 || left[0].Until != 40*time.Second {
		t.Fatal(left)
	}
	if v.Lacks.Expire(40 * time.Second); len(v.Lacks) > 0 {
		t.Error("it is never forgotten")
	}
	if got := on(st); got["a"] != 4 {
		t.Errorf("after 30 s: %v", got)
	}
}

func TestBroadcastShardsGoToTheirMachinesTheLeaderToo(t *testing.T) {
	b := newBoard(t, plantest.Node("leader"), plantest.Node("b"), plantest.Node("c"))
	st := plantest.Stage("s", 0, 5000)
	st.Broadcast = true
	b.submit("j", st, 50)
	j, seen := b.s.Jobs.Get("j"), map[task.NodeID]bool{}
	for _, c := range plan.Place(b.viewOf(task.Load{})) {
		g := c.(*fsm.Grant)
		for _, shard := range g.Shards {
			if j.PinnedTo(0, shard) != g.Node {
				t.Errorf("shard %d of %s went to %s", shard, j.PinnedTo(0, shard), g.Node)
			}
			seen[g.Node] = true
		}
	}
	if len(seen) != 3 {
		t.Errorf("%v", seen)
	}
}

// A single-core machine runs shards that ask for one core or only for memory, but is too small for more cores.
func TestSingleCoreMachineRunsOneCoreShard(t *testing.T) {
	small := task.NodeInfo{ID: "s", Name: "s", Slots: 1, CPUs: 1, MemoryMB: 1000}
	for _, c := range []struct {
		resources task.Resources
		fits      bool
	}{
		{task.Resources{MemoryMB: 512}, true},
		{task.Resources{MilliCPU: 1000, MemoryMB: 512}, true},
		{task.Resources{MilliCPU: 1001}, false},
		{task.Resources{MemoryMB: 801}, false},
	} {
		b := newBoard(t, small)
		st := plantest.Stage("s", 1, 5000)
		st.Resources = c.resources
		b.submit("j", st, 50)
		if got := b.place(1, plan.NewMemory()); len(got["s"]) == 1 != c.fits {
			t.Errorf("%+v: granted %v, want %v", c.resources, got, c.fits)
		}
	}
}

func TestMachineReserveIsConfigurable(t *testing.T) {
	for reserve, want := range map[int]int{0: 3, -1: 4, 50: 2, 70: 1} { // reserved percentage -> shards that fit into 4 CPUs and 16 GiB
		n := big("n")
		n.Reserve = reserve
		b := newBoard(t, n)
		b.submit("j", asking(task.Resources{MilliCPU: 1000, MemoryMB: 4 << 10}, 20), 50)
		if got := granted(plan.Place(b.viewOf(task.Load{}))); got != want {
			t.Errorf("reserve %d: %d granted, not %d", reserve, got, want)
		}
	}
}
