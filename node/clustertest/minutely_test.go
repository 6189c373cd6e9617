package clustertest

import (
	"math/rand"
	"strconv"
	"sync"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/machine/host"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/system/systemtest/tier"
)

// absence is a time in which a machine was away.
type absence struct{ from, until time.Time }

// A NAS with the only vote and two laptops go through departures, sleeps and reboots, half of them during a run. The schedule names no
// machine. No run is missed while the NAS is up, and none starts again unless the NAS itself has interrupted it.
func TestNoRunIsMissedWhileTheChosenMachineIsUp(t *testing.T) {
	tier.Medium(t)
	for seed := range int64(tier.Seeds(t, 4)) {
		seed += tier.FirstSeed()
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			runSeed(t, seed, 3, func(*cluster) {}, func(c *cluster) { c.comeAndGoAroundASchedule(rand.New(rand.NewSource(seed))) })
		})
	}
}

// runTakes is more than a task needs, together with the start of a node.
const runTakes = 10 * time.Second

func (c *cluster) comeAndGoAroundASchedule(dice *rand.Rand) {
	nas, laptops := c.machines[2], c.machines[:2]
	for _, m := range laptops {
		c.propose(&fsm.SetNode{Node: m.id, Action: fsm.NodeLabel, Labels: []task.KV{{Name: "laptop", Value: "true"}}})
	}
	c.promoteOnly(nas)
	minutely := schedule.Default()
	minutely.Cron = "* * * * *"
	began := time.Now()
	c.schedule("minutely", minutely, stage("a", 1, task.DefaultTTL))

	reboot := func(m *machine) func() { return m.depart(host.StaysOff) }
	losePower := func(m *machine) func() {
		m.crash()
		return func() { m.start(false) }
	}
	leave := func(m *machine) func() {
		c.net.Isolate(m.id)
		return func() { c.net.Rejoin(m.id) }
	}
	var others sync.WaitGroup
	for _, m := range laptops {
		own := rand.New(rand.NewSource(dice.Int63()))
		others.Go(func() { m.goesAway(8, own, leave, leave, (*machine).suspend, (*machine).fallAsleep, reboot, losePower) })
	}
	outages := nas.goesAway(4, dice, reboot, losePower)
	others.Wait()
	time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(90 * time.Second)))
	c.checkRuns(c.runs("minutely"), began, outages)
}

// goesAway lets a machine go away in some of the given ways, and come back each time.
func (m *machine) goesAway(times int, dice *rand.Rand, ways ...func(*machine) (back func())) (absences []absence) {
	for range times {
		second := []int{1, dice.Intn(60)}[dice.Intn(2)]
		time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute + time.Duration(second)*time.Second)))
		from := time.Now()
		back := ways[dice.Intn(len(ways))](m)
		time.Sleep([]time.Duration{5, 30, 70, 130}[dice.Intn(4)] * time.Second)
		back()
		absences = append(absences, absence{from, time.Now()})
	}
	return absences
}

// checkRuns checks the run of each minute that no outage of the only voter has touched. Any other minute has at most one run.
func (c *cluster) checkRuns(runs []*fsm.Job, began time.Time, outages []absence) {
	c.t.Helper()
	byMinute := map[int64]*fsm.Job{}
	for _, j := range runs {
		if byMinute[j.ScheduledFor] != nil || j.State != task.JobSucceeded {
			c.t.Errorf("run %s for %s is a second one, or is %s", j.ID, time.UnixMilli(j.ScheduledFor).UTC(), j.State)
		}
		byMinute[j.ScheduledFor] = j
	}
	for due := began.Truncate(time.Minute).Add(time.Minute); due.Before(time.Now()); due = due.Add(time.Minute) {
		isTouched := false
		for _, o := range outages {
			isTouched = isTouched || o.from.Before(due.Add(runTakes)) && o.until.After(due.Add(-runTakes))
		}
		switch j := byMinute[due.UnixMilli()]; {
		case isTouched:
		case j == nil:
			c.t.Errorf("the run for %s was missed", due.UTC())
		case j.Shard(0, 0).Tries != 1 || time.UnixMilli(j.Ended).After(due.Add(runTakes)):
			c.t.Errorf("the run for %s has had %d attempts, and ended at %s", due.UTC(), j.Shard(0, 0).Tries, time.UnixMilli(j.Ended).UTC())
		}
	}
}
