package clustertest

import (
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestAlertAboutARepairSurvivesAChangeOfLeader(t *testing.T) {
	run(t, 3, func(c *cluster) {
		first := c.leader()
		repaired := c.machines[0]
		if repaired == first {
			repaired = c.machines[1]
		}
		if !repaired.core.ReportRepair(c.t.Context()) {
			c.t.Fatal("the leader does not accept the report")
		}
		first.crash()
		c.until(time.Minute, "another leader", func() bool { return c.leader() != nil })
		time.Sleep(2 * time.Minute)
		c.leader().core.Ledger.Read(func(s *fsm.State) {
			about := task.SubjectNode + task.Subject(s.Nodes.NameOf(repaired.id))
			if s.Alerts.Find(task.RuleLogRepaired, about) == nil {
				c.t.Errorf("there is no open alert about %s", about)
			}
		})
		first.start(false)
	})
}
