package clustertest

import (
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/policy/speed"
	"lanjobs/task/system/systemtest/tier"
)

// makeUnequal makes the leader n1 the fastest of three voters, and n3 the slowest.
func (c *cluster) makeUnequal() {
	var news speed.Book
	for i, core := range []int{300, 150, 100} {
		news.Machines = append(news.Machines, speed.Machine{Node: c.machines[i].id, Probe: task.Probe{Core: core, MilliCPU: 2000}})
	}
	c.propose(&fsm.NoteSpeeds{News: news})
}

func TestFastestLeaderPassesTheLeadOnceItIsIdle(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		term := func() uint64 { _, _, term := c.machines[0].core.Raft.Progress(); return term }
		first := term()
		c.makeUnequal()
		for began := time.Now(); time.Since(began) < 7*time.Minute; time.Sleep(15 * time.Second) {
			c.untilDone(c.submit("j"+time.Now().Format("0405"), stage("a", 1, task.Minute)), time.Minute)
		}
		if term() != first {
			t.Fatal("the leader changed while jobs ran")
		}
		c.until(time.Minute, "n3 leads", func() bool { return c.leader() == c.machines[2] })
		time.Sleep(7 * time.Minute)
		if _, votes := c.leader().core.Raft.Part("n1"); !votes || term() != first+1 {
			t.Errorf("n1 votes: %v, after %d elections", votes, term()-first)
		}
	})
}

func TestLeadPassesOverAnUnfitVoter(t *testing.T) {
	tier.Slow(t)
	for name, spoil := range map[string]func(c *cluster){
		"link": func(c *cluster) { c.net.Delay("n1", "n3", 10*time.Millisecond) },
		"yield": func(c *cluster) {
			c.propose(&fsm.SetYield{Node: "n3", Rules: task.YieldRules{Programs: []string{"game"}}})
		},
		"disk": func(c *cluster) {
			c.machines[2].disk.slowDown(30 * time.Millisecond)
			c.untilDone(c.submit("j1", stage("a", 8, task.Minute)), time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, 3, func(c *cluster) {
				c.makeUnequal()
				spoil(c)
				c.until(7*time.Minute, "n2 leads", func() bool { return c.leader() == c.machines[1] })
			})
		})
	}
}

func TestLeadStaysWhileVersionsDiffer(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		m := c.machines[1]
		m.crash()
		m.version = "2.0.0"
		m.start(false)
		c.makeUnequal()
		time.Sleep(8 * time.Minute)
		if c.leader() != c.machines[0] {
			t.Error("the leader changed during an upgrade")
		}
	})
}
