package fsm

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

func wanted(version, replaces string) *SetUpgrade {
	return &SetUpgrade{Version: version, Replaces: replaces, HealthyFor: task.Minute, By: "anna",
		Programs: []task.Program{{System: "linux/amd64", Size: 9, Sum: task.Sum(strings.Repeat("a", 64))}}}
}

// upgrade returns a random command of an upgrade.
func (w *world) upgrade() Command {
	now := w.s.Cluster.Upgrade.Version
	switch {
	case !w.upgraded:
		return w.member()
	case now == "" || w.one(4):
		return wanted(pick(w, "", "1.1.0", "1.2.0"), pick(w, now, now, "1.1.0"))
	}
	return &StepUpgrade{Node: w.node(), Version: pick(w, now, now, "1.1.0"), Level: Level, Problem: "it crashed",
		Action: pick(w, UpgradeBegin, UpgradeBegin, UpgradeBegin, UpgradeKeep, UpgradeFail, UpgradeRelease, "other")}
}

// mUpgrade is the model of an upgrade.
type mUpgrade struct {
	version string
	turn    task.NodeID
	stopped bool
}

func (u *mUpgrade) set(c *SetUpgrade, nodes map[task.NodeID]*mNode) bool {
	if c.Version != "" && c.Version != u.version && c.Replaces != u.version {
		return false
	}
	if n := nodes[u.turn]; c.Version+u.version != "" && (n == nil || n.gone || !n.online) {
		u.turn = ""
	}
	u.version, u.stopped = c.Version, false
	return true
}

func (u *mUpgrade) step(c *StepUpgrade, nodes map[task.NodeID]*mNode) bool {
	member := func(id task.NodeID) bool { return nodes[id] != nil && !nodes[id].gone }
	isAwaited := member(u.turn) && (nodes[u.turn].online || !nodes[u.turn].slept)
	current := c.Version == u.version && c.Version != ""
	switch {
	case !member(c.Node) || c.Action == "other", c.Action == UpgradeBegin && (!current || u.stopped || isAwaited):
		return false
	case c.Action == UpgradeBegin:
		u.turn = c.Node
	case u.turn == c.Node:
		u.turn = ""
	}
	u.stopped = u.stopped || current && c.Action == UpgradeFail
	return true
}

// upgrade leaves an upgrade that has stopped while a machine has its turn.
func (w laterWork) upgrade() {
	id := w.s.Nodes.Members()[0].Info.ID
	step := func(id task.NodeID, action UpgradeAction) *StepUpgrade {
		return &StepUpgrade{Node: id, Action: action, Version: "1.2.0", Level: Level, Problem: "it crashed"}
	}
	w.must(wanted("1.1.0", ""), &SetUpgrade{By: "anna"}, wanted("1.2.0", ""), step(id, UpgradeBegin), step(id, UpgradeRelease),
		step(id, UpgradeBegin), step(id, UpgradeKeep), step(id, UpgradeBegin), step(w.s.Nodes.Members()[1].Info.ID, UpgradeFail))
}

func TestOnlyTheWantedProgramsAreNeeded(t *testing.T) {
	l := newLedger(t)
	needed := func() (sums []task.Sum) {
		l.s.EachNeeded(func(sum task.Sum) { sums = append(sums, sum) })
		return sums
	}
	first, second := wanted("1.1.0", ""), wanted("1.2.0", "1.1.0")
	second.Programs[0].Sum = task.Sum(strings.Repeat("b", 64))
	l.ok(0, nodeAt("a", 1, Level), first, second)
	if got := needed(); !slices.Equal(got, []task.Sum{second.Programs[0].Sum}) || l.s.NeededLevel() != task.Upgrades.Level {
		t.Errorf("the cluster needs %v and level %d", got, l.s.NeededLevel())
	}
	l.ok(0, &SetUpgrade{})
	if got := needed(); len(got) > 0 || l.s.NeededLevel() != task.FirstLevel {
		t.Errorf("after a cancel, the cluster needs %v and level %d", got, l.s.NeededLevel())
	}
}

func TestAnUpgradeNeedsItsLevelOnEveryMachine(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), nodeAt("b", 1, 4))
	if results, _ := l.do(0, wanted("1.1.0", "")); results[0].Err == nil || l.s.Cluster.Upgrade.Version != "" {
		t.Errorf("a cluster of level 4 stores %+v", l.s.Cluster.Upgrade)
	}
}
