package clustertest

import (
	"fmt"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/system/systemtest/tier"
)

// One clock of three is 30 years behind or 73 years ahead, on the machine that founds the cluster or on another. Leases, tokens and jobs do
// not care, and scheduled runs start at the right times, whichever machine leads.
func TestStartsWithTheClockYearsOff(t *testing.T) {
	tier.Long(t)
	const year = 365 * 24 * time.Hour
	for _, who := range []task.NodeID{"n1", "n2"} {
		for _, off := range []time.Duration{-30 * year, 73 * year} {
			t.Run(fmt.Sprintf("%s off by %.0f years", who, off.Hours()/24/365), func(t *testing.T) {
				runWith(t, 3, func(c *cluster) {
					c.wrong, c.era = map[task.NodeID]time.Duration{who: off}, time.Now().Add(-10*time.Minute)
				}, yearsOff)
			})
		}
	}
}

// After a power cut of all machines nobody knows the others' clocks. If the machine that leads first has a wrong one, no run starts early.
func TestFirstLeaderAfterABlackoutAsksForTheTime(t *testing.T) {
	run(t, 3, func(c *cluster) {
		s := schedule.Default()
		s.Cron, s.Overlap = "* * * * *", task.OverlapAllow
		start := time.Now()
		c.schedule("minutely", s, stage("a", 1, task.Minute))
		wrong := c.machines[0]
		for led := 0; led < 3; {
			for _, m := range c.machines {
				m.crash()
			}
			wrong.shiftClock(72 * time.Hour)
			wrong.start(false)
			time.Sleep(100 * time.Millisecond) // it asks for the time before the others are up
			for _, m := range c.machines[1:] {
				m.start(false)
			}
			c.until(time.Minute, "a leader", func() bool { return c.leader() != nil })
			if c.leader() == wrong {
				led++
			}
			time.Sleep(5 * time.Second)
			wrong.shiftClock(-72 * time.Hour)
		}
		time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(90 * time.Second)))
		c.everyMinuteHasItsRun("minutely", start, 30*time.Second)
	})
}

func yearsOff(c *cluster) {
	c.pace = 40
	s := schedule.Default()
	s.Cron, s.Overlap, s.Missed = "* * * * *", task.OverlapAllow, task.MissedSkip
	c.schedule("minutely", s, stage("a", 1, task.Minute))
	long := c.submit("long", stage("a", 4, 20*task.Second))
	c.propose(&fsm.CreateToken{ID: "kept", Hash: []byte("kept"), TTL: task.Hour, Uses: 1})
	for _, m := range c.machines { // make each machine the leader for three minutes
		for range 20 {
			if l := c.leader(); l == m {
				break
			} else if l != nil {
				l.crash()
				c.until(time.Minute, "another leader", func() bool { return c.leader() != nil })
				l.start(false)
				time.Sleep(2 * time.Second)
			}
		}
		if c.leader() != m {
			continue // this machine was not elected; other test cases cover it
		}
		before := len(c.runs("minutely"))
		time.Sleep(3 * time.Minute)
		runs := c.runs("minutely")
		if n := len(runs) - before; n < 2 || n > 4 {
			c.t.Errorf("%s led for 3 minutes with its clock at %s: %d runs", m.id, m.clock.Wall().UTC().Format(time.DateTime), n)
		}
		for _, j := range runs {
			if at := time.UnixMilli(j.ScheduledFor); at.After(time.Now().Add(time.Minute)) || at.Before(c.era) {
				c.t.Fatalf("a run for %s", at.UTC())
			}
		}
	}
	c.untilDone(long, 30*time.Minute)
	l := c.leader()
	l.core.Ledger.Read(func(s *fsm.State) {
		if at := time.UnixMilli(s.Wall); at.After(time.Now().Add(time.Minute)) || at.Before(c.era) {
			c.t.Errorf("entries are stamped %s", at.UTC())
		}
	})
	if r := c.propose(&fsm.AdmitNode{TokenHash: []byte("kept"), Node: "late", Name: "late"}); r.Err != nil {
		c.t.Errorf("a token of an hour, after some minutes: %v", r.Err)
	}
	c.propose(&fsm.SetSchedule{Name: "minutely", Action: fsm.ScheduleRemove, RequestID: "rm"})
}

// The only voter needs nobody to lead. It asks the stand-bys for the time anyway.
func TestOnlyVoterAsksForTheTimeAfterARestart(t *testing.T) {
	run(t, 2, func(c *cluster) {
		wrong, _ := c.onlyVoter()
		s := schedule.Default()
		s.Cron, s.Overlap = "* * * * *", task.OverlapAllow
		start := time.Now()
		c.schedule("minutely", s, stage("a", 1, task.Minute))
		wrong.crash()
		wrong.shiftClock(72 * time.Hour)
		c.diary.note("gossip finds no member")
		c.blind.Store(true)
		wrong.start(false)
		time.Sleep(5 * time.Second)
		c.blind.Store(false)
		wrong.shiftClock(-72 * time.Hour)
		time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(90 * time.Second)))
		c.everyMinuteHasItsRun("minutely", start, 30*time.Second)
	})
}
