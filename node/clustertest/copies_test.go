package clustertest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// This file tests "the majority of copies decides" (docs/internals/laws.md).

// copyAlerts returns the open and the closed alerts about copies that differ.
func (m *machine) copyAlerts() (list []*fsm.Alert) {
	m.core.Ledger.Read(func(s *fsm.State) { list = slices.Clone(s.Alerts.List) })
	return slices.DeleteFunc(list, func(a *fsm.Alert) bool { return a.Rule != "copies_differ" })
}

func (m *machine) openCopyAlerts() []*fsm.Alert {
	return slices.DeleteFunc(m.copyAlerts(), func(a *fsm.Alert) bool { return !a.Open() })
}

// untilCopyAlert waits until exactly one such alert is open, and has these words in its advice.
func (c *cluster) untilCopyAlert(limit time.Duration, advice string) {
	c.t.Helper()
	c.until(limit, "one alert that advises "+advice, func() bool {
		l := c.leader()
		if l == nil {
			return false
		}
		open := l.openCopyAlerts()
		return len(open) == 1 && strings.Contains(open[0].Fix, advice)
	})
}

func (c *cluster) untilNoCopyAlert() {
	c.t.Helper()
	c.until(2*time.Minute, "the end of the alert", func() bool {
		l := c.leader()
		return l != nil && len(l.openCopyAlerts()) == 0
	})
}

// untilCompared keeps the cluster at work until its leader has compared the copies of all members.
func (c *cluster) untilCompared() {
	c.t.Helper()
	c.until(20*time.Minute, "a comparison of all copies", func() bool {
		id := fmt.Sprint("t", c.rand.Int63())
		c.propose(&fsm.CreateToken{ID: id, Hash: []byte(id), TTL: task.Day, Uses: 1})
		time.Sleep(25 * time.Second)
		l := c.leader()
		if l == nil {
			return false
		}
		verdicts := l.core.Copies()
		hasFound := slices.ContainsFunc(c.ids(), func(id task.NodeID) bool { return verdicts[id].Differs() })
		lacksOne := slices.ContainsFunc(c.ids(), func(id task.NodeID) bool { return verdicts[id].Index == 0 })
		return hasFound || !lacksOne
	})
}

// damageLedger changes the state in the machine's memory, where no checksum protects it.
func (m *machine) damageLedger() {
	m.c.restored.Store(true)
	time.Sleep(time.Second) // no entry is under way
	snapshot, err := m.core.Ledger.TakeSnapshot()
	var data strings.Builder
	if err == nil {
		err = snapshot.Write(&data)
	}
	if err != nil {
		m.c.t.Fatal(err)
	}
	state, err := fsm.New().Snapshot().ReadNext(strings.NewReader(data.String()))
	if err != nil {
		m.c.t.Fatal(err)
	}
	state.Cluster.Name = "damaged"
	m.core.Ledger.Replace(state)
}

func TestDamagedCopyIsNamedUntilItIsReplaced(t *testing.T) {
	tier.Slow(t)
	for name, x := range map[string]struct {
		machines, damaged int // the first machine leads
		seat              fsm.NodeAction
		handsOver         bool
		advice            string
	}{
		"a follower":           {3, 2, fsm.NodeAuto, false, "on n3: lanjobs join n1 --replace"},
		"the leader":           {3, 0, fsm.NodePromote, true, "on n1: lanjobs join n2 --replace"},
		"the holder of --only": {3, 0, fsm.NodeOnly, false, "lanjobs node promote n1 --only"},
		"the stand-by of two":  {2, 1, fsm.NodeAuto, false, "n2, type there: lanjobs join n1 --replace"},
		"the leader of two":    {2, 0, fsm.NodeAuto, false, "on n1: lanjobs join n2 --replace"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, x.machines, func(c *cluster) {
				first, damaged := c.machines[0], c.machines[x.damaged]
				c.propose(&fsm.SetNode{Node: first.id, Action: x.seat})
				c.until(time.Minute, "a copy", damaged.core.Raft.HasCopy)
				damaged.damageLedger()
				c.untilCompared()
				c.untilCopyAlert(time.Minute, x.advice)
				c.untilDone(c.submit("after", stage("a", 2, task.DefaultTTL)), time.Minute)
				if hasHandedOver := c.leader() != first; hasHandedOver != x.handsOver {
					t.Errorf("the leader has handed over: %v", hasHandedOver)
				}

				if err := damaged.core.PrepareLeave(context.Background()); err != nil {
					t.Fatal(err)
				}
				c.propose(&fsm.SetNode{Node: damaged.id, Action: fsm.NodeLeave})
				c.untilNoCopyAlert()
			})
		})
	}
}
