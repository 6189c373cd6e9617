package api

import (
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/leader"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// silence lets time pass without a call from pc-win, which is a plain worker. Gossip notices it after 8 s.
func (c *cluster) silence(d time.Duration) {
	c.lead(d)
	c.seen["n4"] = leader.Seen{Ago: d}
	c.members[3].Away = max(d-8*time.Second, 0)
}

func TestWhenAMachineLooksSilent(t *testing.T) {
	const s = time.Second
	for _, x := range []struct {
		name          string
		heard, gossip time.Duration
		want          string
	}{
		{"its poll waits for work", 10 * s, 0, apitype.NodeReady},
		{"its poll is overdue", 12 * s, 0, apitype.NodeSilent},
		{"gossip has lost it", 9 * s, s, apitype.NodeSilent},
		{"it has called since gossip lost it", s, time.Minute, apitype.NodeReady},
		{"its last call came after it had left gossip", 12 * s, 13 * s, apitype.NodeSilent},
	} {
		c := newCluster(t)
		c.seen["n4"], c.members[3].Away = leader.Seen{Ago: x.heard}, x.gossip
		var v apitype.ClusterView
		if c.get("/v1/status").ok(&v); v.Nodes[3].State != x.want || v.Health != apitype.Healthy {
			t.Errorf("%s: %s in a cluster that is %s, want %s and healthy, because it holds no work", x.name, v.Nodes[3].State, v.Health, x.want)
		}
		if n := v.Nodes[3]; n.Away() && !n.Since.Equal(noon.Add(-x.heard)) {
			t.Errorf("%s: silent since %v", x.name, n.Since)
		}
	}
}

func TestALostMachineLooksLostEverywhere(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: work\nshards: 10\nlease: {ttl: 5m}\nrun: echo\n")
	c.lead(time.Second)
	for k := range 8 {
		fence := c.grant("n3", id, 0, k)[0]
		c.lead(6 * time.Second)
		c.exit("n3", id, 0, k, fence, task.Outcome{End: task.EndExited})
	}
	c.confirm("n4", c.grant("n4", id, 0, 8, 9)...)
	other := c.submit(hello)
	c.confirm("n3", c.grant("n3", other, 0, 0)...)
	c.lead(2 * time.Second)
	var j apitype.JobView
	if c.get("/v1/jobs/work").ok(&j); j.Note != "" || j.Absent != nil || j.LeftSeconds == nil {
		t.Fatalf("before the cut: %+v", j)
	}
	cut, commands := c.state.Clock, len(c.commands)
	c.silence(9 * time.Second)

	const sentence = "pc-win does not answer; its 2 tasks can move to a free slot in 4m49s"
	want := apitype.Absence{Node: "n4", NodeName: "pc-win", Shards: 2, SeenSeconds: 9, LeaseSeconds: 289, Text: sentence}
	if c.get("/v1/jobs/work").ok(&j); j.Note != sentence || len(j.Absent) != 1 || j.Absent[0] != want || j.LeftSeconds != nil {
		t.Errorf("the job: %+v", j)
	}
	if c.get("/v1/jobs/hello").ok(&j); j.Note != "" {
		t.Errorf("a job on another machine: %q", j.Note)
	}
	c.wantWhy("work/why", "main/8-9: pc-win does not answer (last contact 9s ago); the task can move to a free slot in 4m49s [start or wake pc-win]")
	var v apitype.ClusterView
	if c.get("/v1/status").ok(&v); v.Health != apitype.Degraded || !strings.Contains(v.Sentence, "pc-win") || len(v.Notices) != 1 || v.Notices[0] != sentence+"." {
		t.Errorf("status: %s, %q, %q", v.Health, v.Sentence, v.Notices)
	}
	var line apitype.Timeline
	if c.get("/v1/jobs/work/timeline?shards=9").ok(&line); line.Rows[0].Attempts[0].Heard != cut {
		t.Errorf("timeline: %+v, want the last contact at %d", line.Rows, cut)
	}
	if len(c.commands) != commands || !c.state.Nodes.Get("n4").Online {
		t.Error("a view has changed the ledger")
	}

	var n apitype.NodeView
	if c.ask("POST", "/v1/nodes/pc-win/drain", "{}").ok(&n); n.State != apitype.NodeSilent || n.Absence == nil || n.Note != "draining, its 2 tasks can move to a free slot in 4m48s" {
		t.Errorf("drained: %+v", n)
	}
	if got := c.why("work/why"); !strings.Contains(got, "does not answer") {
		t.Errorf("drained: %s", got)
	}

	c.seen["n4"] = leader.Seen{}
	if c.get("/v1/status").ok(&v); v.Health != apitype.Healthy || len(v.Notices) > 0 || v.Jobs[1].Note != "" {
		t.Errorf("it is back: %+v", v)
	}
}

// The note promises a move only if the shard will move.
func TestWhatHappensToTheShardOfALostMachine(t *testing.T) {
	remove := func(c *cluster) { c.do(0, &fsm.SetNode{Node: "n4", Action: fsm.NodeRemove}) }
	for _, x := range []struct {
		file   string
		with   func(*cluster)
		want   string
		health string
	}{
		{"", nil, "pc-win does not answer; its task can move to a free slot in 4m40s", apitype.Degraded},
		{"placement: {require: [node=pc-win]}", nil, "its task waits, because no other machine can run it", apitype.Degraded},
		{"broadcast: true\nplacement: {require: [os=windows]}", nil, "its task waits", apitype.Degraded},
		{"retry: {lease_losses: 1}", nil, "its task fails in 4m40s", apitype.Degraded},
		{"", func(c *cluster) { c.do(0, &fsm.CancelJob{Job: "j7k3q9"}) }, "its task counts as stopped in 4m40s; is being cancelled", apitype.Degraded},
		{"", func(c *cluster) { c.do(0, &fsm.SetOnline{Node: "n4", Reason: task.ReasonAsleep}) }, "pc-win is asleep; its task can move to a free slot in 4m40s", apitype.Healthy},
		{"", remove, "pc-win is no longer a member; its task can move to a free slot in 4m40s", apitype.Healthy},
		{"broadcast: true\nplacement: {require: [os=windows]}", remove, "its task fails in 4m40s", apitype.Healthy},
		{"", func(c *cluster) { c.standing = view.Standing{Silence: time.Second, Copy: true} }, "can move to a free slot 4m40s after the cluster has a leader again", apitype.NoLeader},
	} {
		c := newCluster(t)
		c.confirm("n4", c.grant("n4", c.submit("name: work\nrun: echo\n"+x.file+"\n"), 0, 0)...)
		if c.silence(20 * time.Second); x.with != nil {
			x.with(c)
		}
		var v apitype.ClusterView
		if c.get("/v1/status").ok(&v); !strings.Contains(v.Jobs[0].Note, x.want) || v.Health != x.health {
			t.Errorf("%s, %q; want %s, %q", v.Health, v.Jobs[0].Note, x.health, x.want)
		}
	}
}

// The outage stays in the timeline after the machine is back, and begins at the last contact.
func TestTimelineOfARestartedMachine(t *testing.T) {
	c := newCluster(t)
	id := c.submit(hello)
	fence := c.grant("n4", id, 0, 0)[0]
	c.confirm("n4", fence)
	c.lead(5 * time.Second)
	cut := c.state.Clock
	c.lead(time.Minute)
	c.do(0, &fsm.SetOnline{Node: "n4"})
	c.lead(30 * time.Second)
	c.do(0, &fsm.RegisterNode{Info: c.state.Nodes.Get("n4").Info, Incarnation: 2})
	var line apitype.Timeline
	c.get("/v1/jobs/hello/timeline").ok(&line)
	if away := line.Machines[0].Away; len(away) != 1 || away[0].From != cut || away[0].To != c.state.Clock || line.Rows[0].Attempts[0].Heard != cut {
		t.Errorf("%+v, want a silence from %d", line, cut)
	}
}

// The cluster clock stands still without a leader, and while nothing runs.
func TestTimelineCountsThePausesOfTheClusterClock(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: work\nshards: 2\nrun: x\n")
	fence := c.grant("n4", id, 0, 0)[0]
	c.confirm("n4", fence)
	c.lead(10 * time.Second)
	c.wall = c.wall.Add(2 * time.Minute)
	c.do(0, &fsm.Elected{Node: "n2", Term: 8})
	c.lead(10 * time.Second)
	c.exit("n4", id, 0, 0, fence, task.Outcome{End: task.EndExited})
	c.wall = c.wall.Add(time.Hour)
	c.do(task.Second)
	c.run("n4", id, 0, 1)
	for _, query := range []string{"", "?rows=1"} {
		var line apitype.Timeline
		c.get("/v1/jobs/work/timeline" + query).ok(&line)
		since := func(at task.Instant) time.Duration { return at.Sub(line.From).Duration().Round(time.Second) }
		got := []time.Duration{since(line.Leaders[0].At), since(line.Rows[0].Attempts[0].To), since(line.To)}
		if want := []time.Duration{130 * time.Second, 140 * time.Second, time.Hour + 140*time.Second}; !slices.Equal(got, want) || line.Untimed {
			t.Errorf("%q: the election, the first end and the last are at %v, want %v", query, got, want)
		}
	}
}

func TestScheduleSaysThatItsMachinesAreDrained(t *testing.T) {
	c := newCluster(t)
	c.ask("POST", "/v1/jobs", "name: backup\nschedule: {every: 1m}\nrun: echo\n").ok(nil)
	for i, m := range c.members {
		c.do(0, &fsm.SetNode{Node: m.ID, Action: fsm.NodeDrain})
		var s apitype.ScheduleView
		c.get("/v1/schedules/backup").ok(&s)
		areAllDrained := i == len(c.members)-1
		if s.State != view.ScheduleActive || strings.Contains(s.Note, "drain") != areAllDrained {
			t.Errorf("with %d drained machines it is %s: %q; want active, and a note only with all", i+1, s.State, s.Note)
		}
	}
}

func TestAGivenUpShardNamesItsMachine(t *testing.T) {
	c := newCluster(t)
	c.ask("POST", "/v1/jobs", "name: backup\nschedule: {every: 15s}\nbroadcast: true\nrun: echo\n").ok(nil)
	c.do(0, &fsm.SetOnline{Node: "n4"}, &fsm.FireSchedule{Name: "backup", Nominal: "1", Due: noon.UnixMilli(), Job: "jrun1"})
	for k, node := range []task.NodeID{"n1", "n2", "n3"} {
		c.run(node, "jrun1", 0, k)
	}
	c.do(0, &fsm.FireSchedule{Name: "backup", Nominal: "2", Due: noon.UnixMilli() + 15_000, Job: "jrun2"})
	const reason = "3 of 4 succeeded; pc-win was away"
	var s apitype.ShardView
	if c.get("/v1/jobs/jrun1/shards/main/3").ok(&s); s.State != "cancelled" || s.PinnedName != "pc-win" || s.Why != "did not run on pc-win: "+reason {
		t.Errorf("%+v", s)
	}
	c.wantWhy("jrun1/why", "main/: the stage is partial: "+reason+"\nmain/3: "+s.Why)
	var j apitype.JobView
	if c.get("/v1/jobs/jrun1").ok(&j); j.Note != reason {
		t.Errorf("the note is %q", j.Note)
	}
}

// A new leader has never heard from the machine, and marks it offline only later.
func TestSilenceCountsFromTheLastContact(t *testing.T) {
	c := busy(t)
	delete(c.seen, "n2")
	c.members[1].Away = time.Hour
	var r apitype.SubmitReply
	c.ask("POST", "/v1/jobs", "name: x\nplacement: {require: [laptop]}\nrun: echo\n").ok(&r)
	if want := "no machine can run it now: laptop: mini-2 is silent for 1h, asleep?"; r.Note != want {
		t.Errorf("note is %q, want %q", r.Note, want)
	}
}

func TestStatusSaysThatAFrozenMachineGetsNoVote(t *testing.T) {
	c := newCluster(t)
	for i := 1; i < len(c.members); i++ {
		c.members[i].Role = "standby"
	}
	c.seen["n4"] = leader.Seen{Frozen: true}
	var got apitype.ClusterView
	c.get("/v1/status").ok(&got)
	if want := "4 machines: 1 voter, not yet fault tolerant: a frozen machine gets no vote (pc-win)"; got.Sentence != want {
		t.Error(got.Sentence)
	}
}

func TestAStoppedMachineIsNamedAtOnce(t *testing.T) {
	c := newCluster(t)
	c.do(0, &fsm.NoteStop{Node: "n4", Incarnation: 1})
	var v apitype.ClusterView
	c.get("/v1/status").ok(&v)
	if n := v.Nodes[3]; n.State != apitype.NodeSilent || !n.Stopped {
		t.Errorf("after its announcement: %s, stopped: %v", n.State, n.Stopped)
	}
	delete(c.seen, "n4")
	c.do(0, &fsm.SetOnline{Node: "n4", Reason: fsm.ReasonStopped})
	v = apitype.ClusterView{}
	c.get("/v1/status").ok(&v)
	if !v.Nodes[3].Stopped || v.Nodes[2].Stopped {
		t.Errorf("under the next leader: %+v", v.Nodes)
	}
}

func TestTheLostLeaderDoesNotCountUntilItCalls(t *testing.T) {
	c := newCluster(t)
	c.standing.Former = "n3"
	delete(c.seen, "n3")
	c.term = time.Second
	var v apitype.ClusterView
	c.get("/v1/status").ok(&v)
	if v.Nodes[2].State != apitype.NodeSilent || v.Survives != 0 {
		t.Errorf("it is %s, and the cluster survives %d failures", v.Nodes[2].State, v.Survives)
	}
	c.seen["n3"] = leader.Seen{Ago: time.Second}
	c.get("/v1/status").ok(&v)
	if v.Nodes[2].State != apitype.NodeReady || v.Survives != 1 {
		t.Errorf("after its call it is %s, and the cluster survives %d failures", v.Nodes[2].State, v.Survives)
	}
}

func TestAMachineThatIsRefusedIsNotStopped(t *testing.T) {
	c := newCluster(t)
	c.do(0, &fsm.SetOnline{Node: "n4", Reason: fsm.ReasonStopped})
	c.seen["n4"] = leader.Seen{Refusal: "its lanjobs is too old"}
	var v apitype.ClusterView
	c.get("/v1/status").ok(&v)
	if n := v.Nodes[3]; n.Condition() != apitype.NodeSilent || !strings.Contains(n.Note, "too old") {
		t.Errorf("it is %s: %s", n.Condition(), n.Note)
	}
}

// Gossip has lost a voter before this leader's election.
func TestTheHealthAndTheMachinesAgree(t *testing.T) {
	for _, hasCalled := range []bool{false, true} {
		c := newCluster(t)
		c.term = time.Second
		c.members[2].Away = time.Minute
		delete(c.seen, "n3")
		if hasCalled {
			c.seen["n3"] = leader.Seen{Ago: time.Second}
		}
		var v apitype.ClusterView
		c.get("/v1/status").ok(&v)
		if v.Nodes[2].Away() == hasCalled || strings.Contains(v.Sentence, "silent") == hasCalled {
			t.Errorf("has called: %t; it is %s, and the health is %q", hasCalled, v.Nodes[2].State, v.Sentence)
		}
	}
}
