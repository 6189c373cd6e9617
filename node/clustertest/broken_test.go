package clustertest

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// undecodable is an entry that ends in the middle of its header.
var undecodable = []byte{task.FirstLevel, 9, 1}

// A member that cannot apply an entry stops leading and voting. The others go on, and send one message about it.
func TestBrokenLedgerStopsItsMemberAndRaisesAnAlert(t *testing.T) {
	tier.Slow(t)
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			p := &phone{got: map[string]int{}}
			runWith(t, 3, func(c *cluster) { c.phone = p }, func(c *cluster) {
				c.propose(&fsm.SetChannel{Name: "phone", URL: new("https://example.com/x")})
				victim := c.leader()
				for _, m := range c.machines {
					if role == "follower" && m != c.leader() {
						victim = m
					}
				}
				victim.core.Ledger.Apply(&raft.Log{Type: raft.LogCommand, Data: undecodable})
				open := func() (is bool) {
					if m := c.leader(); m != nil && m != victim {
						m.core.Ledger.Read(func(s *fsm.State) {
							is = s.Alerts.Find(alerts.LedgerBroken, task.Subject(task.SubjectNode+victim.id)) != nil
						})
					}
					return is
				}
				c.until(time.Minute, "an alert", open)
				if !victim.core.Raft.Ended() {
					t.Error("the broken member still runs Raft")
				}
				c.untilDone(c.submit("after", stage("a", 2, task.DefaultTTL)), time.Minute)
				time.Sleep(5 * time.Minute)
				victim.crash()
				time.Sleep(5 * time.Minute)
				if _, all := p.messages(); all != 1 || !open() {
					t.Errorf("%d messages; the alert is open: %v", all, open())
				}
				victim.start(false) // its log is whole: only its copy in memory was broken
				c.until(5*time.Minute, "the end of the alert", func() bool { return c.leader() != nil && !open() })
			})
		})
	}
}

// If no member can apply an entry, nobody can commit an alert. Each sends its own.
func TestBrokenLedgersReportThemselvesWithoutALeader(t *testing.T) {
	for _, machines := range []int{1, 3} {
		p := &phone{got: map[string]int{}}
		runWith(t, machines, func(c *cluster) { c.phone = p }, func(c *cluster) {
			c.propose(&fsm.SetChannel{Name: "phone", URL: new("https://example.com/x")})
			time.Sleep(time.Second)
			for _, m := range c.machines {
				m.core.Ledger.Apply(&raft.Log{Type: raft.LogCommand, Data: undecodable})
			}
			time.Sleep(4 * time.Minute)
			if _, all := p.messages(); all != machines {
				t.Errorf("%d machines sent %d messages", machines, all)
			}
			for _, m := range c.machines {
				m.crash()
			}
			for _, m := range c.machines {
				m.start(false)
			}
		})
	}
}
