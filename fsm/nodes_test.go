package fsm

import (
	"fmt"
	"testing"

	"lanjobs/task"
)

// The cluster's level rises only when every member has announced the new one, including sleeping members. Former members do not count.
func TestOldestVersionSetsClusterLevel(t *testing.T) {
	l := newLedger(t)
	want := func(level int) {
		t.Helper()
		if got := l.s.Nodes.Level(); got != level {
			t.Errorf("level %d, want %d", got, level)
		}
	}
	want(Level)
	register := func(id string, incarnation uint64, level int) {
		c := node(id, incarnation)
		c.Info.Level = level
		l.ok(0, c)
	}
	register("a", 1, Level+1)
	want(Level + 1)
	register("b", 1, Level)
	register("c", 1, Level)
	l.ok(0, &SetOnline{Node: "b"})
	register("c", 2, Level+1)
	want(Level)
	l.ok(0, &SetNode{Node: "b", Action: NodeRemove})
	want(Level + 1)
}

// restart registers a node after its agent has crashed so many times.
func restart(id string, incarnation uint64, crashes int) *RegisterNode {
	c := node(id, incarnation)
	c.Crashes = crashes
	return c
}

// care returns a random command about members, tokens or clients.
func (w *world) care() Command {
	id := w.node()
	switch w.Intn(7) {
	case 0:
		return &SetOnline{Node: id, Online: w.one(2), Reason: pick(w, task.ReasonAsleep, "silent")}
	case 1:
		action := pick(w, NodeClear, NodePromote, NodeDemote, NodeAuto)
		if w.upgraded && action == NodePromote && w.one(2) {
			action = NodeOnly
		}
		return &SetNode{Node: id, Action: action, By: "me"}
	case 2:
		return &CreateToken{ID: pick(w, "t1", "t2"), Hash: []byte(pick(w, "h1", "h2")), TTL: task.Hour, Uses: 1 + w.Intn(2), By: "me",
			Role: pick(w, RoleViewer, RoleOperator, RoleAdmin, "king")}
	case 3, 4:
		return &AdmitClient{TokenHash: []byte(pick(w, "h1", "h2")), ID: pick(w, "c1", "c2"), Name: "anna@laptop", Key: []byte(pick(w, "k1", "k2"))}
	case 5:
		return &RemoveClient{ID: pick(w, "c1", "c2"), By: "me"}
	}
	c := w.register().(*RegisterNode)
	c.Crashes = w.Intn(3)
	return c
}

func TestThreeCrashesInARowMakeANodeUnstable(t *testing.T) {
	l := newLedger(t)
	l.ok(0, restart("a", 1, 0))
	state := func() Care { return l.s.Nodes.Get("a").Care }
	l.ok(0, restart("a", 2, 1))
	l.ok(0, restart("a", 3, 0)) // a clean restart resets the crash counter
	l.ok(0, restart("a", 4, 1))
	l.ok(0, restart("a", 4, 1)) // a duplicate registration
	l.ok(0, restart("a", 5, 1))
	if c := state(); c.Crashes != 2 || c.Unstable {
		t.Fatalf("%+v", c)
	}
	l.ok(0, restart("a", 6, 1))
	if c := state(); c.Crashes != 3 || !c.Unstable {
		t.Fatalf("%+v", c)
	}
	l.ok(0, restart("a", 7, 0))
	if !state().Unstable {
		t.Fatal("a clean start lifted it")
	}
	l.ok(0, &SetNode{Node: "a", Action: NodeClear, By: "anna"})
	if c := state(); c.Unstable || c.Crashes != 0 {
		t.Fatalf("%+v", c)
	}
	l.ok(0, restart("a", 8, 2)) // the node crashed twice before it could register
	for range 61 {
		l.ok(MaxElapsed)
	}
	l.ok(0, restart("a", 9, 1)) // after ten calm minutes
	if c := state(); c.Crashes != 1 || c.Unstable {
		t.Fatalf("%+v", c)
	}
}

// started models the crash rule: a node is unstable after three crashes without a clean start or ten calm minutes in between.
func (n *mNode) started(led task.Millis, crashes int) {
	last := task.Millis(-1)
	if len(n.starts) > 0 {
		last = n.starts[len(n.starts)-1].at
	}
	if crashes == 0 || last >= 0 && led-last >= 10*task.Minute {
		n.starts = nil
	}
	n.starts = append(n.starts, mStart{led, crashes})
	n.unstable = n.unstable || n.crashes() >= 3
}

func (n *mNode) crashes() (sum int) {
	for _, s := range n.starts {
		sum += s.crashes
	}
	return sum
}

func (m *model) admitClient(c *AdmitClient) bool {
	j := m.joins[string(c.TokenHash)]
	if j == nil || j.until <= m.led || j.role == "" {
		return false
	}
	if k, there := m.clients[c.ID]; there {
		return k.key == string(c.Key) && k.token == j.id
	}
	if j.uses == 0 {
		return false
	}
	j.uses--
	m.clients[c.ID] = mClient{string(c.Key), j.id, j.role}
	return true
}

func (m *model) compareCare(s *State) error {
	if len(s.Clients) != len(m.clients) {
		return fmt.Errorf("%d clients, model %d", len(s.Clients), len(m.clients))
	}
	for id, want := range m.clients {
		if c := s.Clients.Get(id); c == nil || c.Role != want.role || string(c.Key) != want.key {
			return fmt.Errorf("client %s: %+v, model %+v", id, c, want)
		}
	}
	if s.Cluster.OnlyVoter != m.onlyVoter {
		return fmt.Errorf("the only voter is %q, model %q", s.Cluster.OnlyVoter, m.onlyVoter)
	}
	for id, want := range m.nodes {
		c := s.Nodes.Get(id).Care
		if c.Unstable != want.unstable || c.Crashes != want.crashes() || c.Seat != want.seat {
			return fmt.Errorf("node %s: %+v, model %+v", id, c, want)
		}
	}
	return nil
}

func TestPresenceMeasuresRecentUptime(t *testing.T) {
	l := newLedger(t)
	l.ok(0, restart("a", 1, 0), restart("b", 1, 0))
	online := func(id task.NodeID, on bool) *SetOnline { return &SetOnline{Node: id, Online: on} }
	for range 20 { // for 20 days, b is online 6 hours a day and a is online 23 hours
		l.idle(6 * task.Hour)
		l.ok(0, online("b", false))
		l.idle(17 * task.Hour)
		l.ok(0, online("a", false))
		l.idle(task.Hour)
		l.ok(0, online("a", true), online("b", true))
	}
	a, b := l.s.Nodes.Get("a").Presence(l.s.Uptime), l.s.Nodes.Get("b").Presence(l.s.Uptime)
	if a < 0.9 || a > 0.95 || b < 0.2 || b > 0.3 {
		t.Errorf("a %.3f, b %.3f", a, b)
	}
	for range 14 { // a is offline for two weeks, which outweighs its older uptime
		l.ok(0, online("a", false))
		l.idle(task.Day)
		l.ok(0, online("a", false))
	}
	if p := l.s.Nodes.Get("a").Presence(l.s.Uptime); p > 0.6 {
		t.Errorf("after two weeks of absence: %.3f", p)
	}
	if care := l.s.Nodes.Get("a").Care; care.Present+care.Absent > presenceMemory {
		t.Errorf("%+v", care)
	}
}

// idle advances the ledger's idle time.
func (l *ledger) idle(d task.Millis) {
	l.t.Helper()
	l.i++
	if _, _, err := l.s.Apply(l.i, (&Entry{Idle: d, Leader: "n1"}).Encode()); err != nil {
		l.t.Fatal(err)
	}
}

// afterCrash registers the node "a" of the newest level after one crash. A row of 0 stands for a loss of power.
func (l *ledger) afterCrash(row int) *Care {
	c := restart("a", l.s.Nodes.Get("a").Incarnation+1, 1)
	c.Info.Level = Level
	c.Row = &CrashRow{Length: row}
	l.ok(0, c)
	return &l.s.Nodes.Get("a").Care
}

func withNewestNode(t *testing.T) *ledger {
	l, a := newLedger(t), node("a", 1)
	a.Info.Level = Level
	l.ok(0, a)
	return l
}

// A shard may be what takes the whole machine down. See "dangerous shards stop" in docs/internals/laws.md.
func TestLossOfPowerCountsForTheShardButNotForTheNode(t *testing.T) {
	l := withNewestNode(t)
	l.ok(0, submit("j", stage("main", 1)))
	for range maxNodeDowns {
		for range 60 { // the shard waits before its next attempt
			l.ok(MaxElapsed)
		}
		g := grant("j", 0, 0)
		g.Incarnation = l.s.Nodes.Get("a").Incarnation
		l.ok(0, g)
		l.afterCrash(0)
	}
	if state := l.s.Jobs.Get("j").State; state != task.JobFailed {
		t.Errorf("the job is %s", state)
	}
	if first := l.s.Jobs.Get("j").Shard(0, 0).History()[0]; first.Outcome.String() != task.MachineWentDown {
		t.Errorf("the first attempt: %s", first.Outcome)
	}
	for range task.UnstableAfter {
		if c := l.afterCrash(0); c.Unstable || c.Crashes != 0 {
			t.Fatalf("%+v", c)
		}
	}
}

func TestCrashBackoffGrowsAndResets(t *testing.T) {
	l := withNewestNode(t)
	wait := func() task.Millis {
		l.ok(0, &SetNode{Node: "a", Action: NodeClear})
		l.afterCrash(1)
		l.afterCrash(2)
		return l.afterCrash(3).StableAt() - l.s.Uptime
	}
	for _, minutes := range []task.Millis{10, 20, 40, 80, 160, 320, 640, 1280, 1440, 1440, 1440, 1440} {
		if have := wait(); have != minutes*task.Minute {
			t.Fatalf("waits %s, want %d minutes", have.Duration(), minutes)
		}
	}
	l.s.Uptime += crashBackoffResetAfter
	if have := wait(); have != firstCrashWait {
		t.Fatalf("waits %s after a calm week", have.Duration())
	}
	end := l.s.Nodes.Get("a").Care.StableAt()
	l.s.Uptime += task.Minute
	if at := l.afterCrash(0).StableAt(); at != end {
		t.Errorf("a loss of power moves the end from %d to %d", end, at)
	}
	if at := l.afterCrash(1).StableAt(); at != end+task.Minute {
		t.Errorf("a further crash moves the end from %d to %d", end, at)
	}
}

// onlyVoter chooses a machine as the only voter, undoes that, and chooses it again.
func (w laterWork) onlyVoter() {
	id := w.s.Nodes.Members()[0].Info.ID
	w.must(&SetNode{Node: id, Action: NodeOnly}, &SetNode{Node: id, Action: NodeAuto}, &SetNode{Node: id, Action: NodeOnly})
}

func TestWhatEndsTheChoiceOfAnOnlyVoter(t *testing.T) {
	for _, c := range []struct {
		then Command
		want task.NodeID
	}{
		{&SetNode{Node: "a", Action: NodePromote}, "a"},
		{&SetNode{Node: "a", Action: NodeDrain}, "a"},
		{nodeAt("a", 2, Level), "a"},
		{&SetNode{Node: "b", Action: NodeAuto}, "a"},
		{&SetNode{Node: "b", Action: NodeRemove}, "a"},
		{&SetNode{Node: "b", Action: NodeOnly}, "b"},
		{&SetNode{Node: "a", Action: NodeAuto}, ""},
		{&SetNode{Node: "a", Action: NodeDemote}, ""},
		{&SetNode{Node: "a", Action: NodeLeave}, ""},
		{&SetNode{Node: "a", Action: NodeRemove}, ""},
		{&NewGeneration{}, ""},
	} {
		l := newLedger(t)
		l.ok(0, nodeAt("a", 1, Level), nodeAt("b", 1, Level), &SetNode{Node: "a", Action: NodeOnly}, c.then)
		s := reread(t, l.s)
		needsLevel := s.NeededLevel() == OnlyVoting.Level
		if s.Cluster.OnlyVoter != c.want || needsLevel != (c.want != "") {
			t.Errorf("after %+v: %q at level %d, want %q", c.then, s.Cluster.OnlyVoter, s.NeededLevel(), c.want)
		}
	}
}

func TestOnlyVoterWaitsForEveryMachinesUpgrade(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), nodeAt("old", 1, OnlyVoting.Level-1))
	results, _ := l.do(0, &SetNode{Node: "a", Action: NodeOnly})
	if results[0].Err == nil || l.s.Cluster.OnlyVoter != "" {
		t.Errorf("%q is chosen beside an old machine", l.s.Cluster.OnlyVoter)
	}
}

func TestReplacedOnlyVoterIsNoLongerPromoted(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("laptop", 1, Level), nodeAt("nas", 1, Level), &SetNode{Node: "laptop", Action: NodeOnly}, &SetNode{Node: "nas", Action: NodeOnly})
	if seat := l.s.Nodes.Get("laptop").Care.Seat; seat != "" {
		t.Errorf("the former only voter has the seat %q", seat)
	}
}

func TestLateAnnouncementOfAStopMarksNoLaterStart(t *testing.T) {
	s := stateWith(t, nodeAt("a", 2, Level), nodeAt("b", 1, Level), &NoteStop{Node: "a", Incarnation: 1}, &NoteStop{Node: "b", Incarnation: 1})
	if a, b := s.Nodes.Get("a").Stopped(), s.Nodes.Get("b").Stopped(); a || !b {
		t.Errorf("the restarted node is stopped: %t, and the other: %t", a, b)
	}
}
