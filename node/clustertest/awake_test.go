package clustertest

import (
	"fmt"
	"math/rand"
	"slices"
	"strconv"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/system/systemtest/tier"
)

// evening is a cluster whose machines fall asleep one after the other, while it has jobs and a schedule.
type evening struct {
	*cluster
	r    *rand.Rand
	jobs []task.JobID
}

func nights(t *testing.T, f func(e *evening)) {
	for seed := range int64(max(tier.Seeds(t, 12)/3, 1)) {
		seed += tier.FirstSeed()
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewSource(seed))
			runSeed(t, seed, 2+r.Intn(6), func(*cluster) {}, func(c *cluster) {
				c.until(time.Minute, "a copy on each machine", func() bool { return c.leader() != nil && len(c.leader().core.Raft.Servers()) == len(c.machines) })
				time.Sleep(10 * time.Second) // let the remaining log entries replicate
				s := schedule.Default()
				s.Cron = "* * * * *"
				c.schedule("minutely", s, stage("a", 1, task.Minute))
				f(&evening{cluster: c, r: r})
				if n := c.leader().changes(); n > 6*len(c.machines) {
					t.Errorf("%d configurations for one night of %d machines", n, len(c.machines))
				}
			})
		})
	}
}

// work submits a job. The machines that are awake must accept and run it.
func (e *evening) work(wait bool) {
	e.t.Helper()
	id := e.submit(fmt.Sprintf("e%d", len(e.jobs)), stage("a", 1, 10*task.Second))
	if e.jobs = append(e.jobs, id); wait {
		e.untilDone(id, 2*time.Minute)
	}
}

// alone checks that the last machine leads, works, and runs schedules.
func (e *evening) alone(last *machine) {
	e.t.Helper()
	e.until(electedWithin, string(last.id)+" leads alone", func() bool { return e.leader() == last })
	e.work(true)
	before := len(e.runs("minutely"))
	time.Sleep(3 * time.Minute)
	if fired := len(e.runs("minutely")) - before; fired < 2 {
		e.t.Errorf("%d runs in 3 minutes of a night", fired)
	}
}

// morning wakes all machines at once: they vote again, and no accepted job is lost.
func (e *evening) morning(wakes []func()) {
	e.t.Helper()
	for _, wake := range wakes {
		wake()
	}
	e.untilVoters()
	e.leader().core.Ledger.Read(func(s *fsm.State) {
		for _, id := range e.jobs {
			if s.Jobs.Get(id) == nil {
				e.t.Errorf("job %s was accepted and is gone", id)
			}
		}
	})
	e.work(true)
}

// Machines that announce their sleep, in any order, give their votes away first. So the last machine that is awake leads and works alone.
func TestTheLastMachineAwakeGoesOn(t *testing.T) {
	nights(t, func(e *evening) {
		order := e.r.Perm(len(e.machines))
		var wakes []func()
		for _, i := range order[1:] {
			wakes = append(wakes, e.machines[i].fallAsleep())
			if e.r.Intn(2) == 0 {
				time.Sleep(time.Duration(e.r.Intn(90)) * time.Second)
				e.work(false)
			}
		}
		e.alone(e.machines[order[0]])
		e.morning(wakes)
	})
}

// Machines that fall silent unannounced, two minutes apart, lose their votes, until one voter is left.
func TestSilentMachinesLoseTheirVotes(t *testing.T) {
	tier.Long(t)
	nights(t, func(e *evening) {
		awake := slices.Clone(e.machines)
		var wakes []func()
		for len(awake) > 1 {
			i := e.r.Intn(len(awake))
			if v := e.voting(); len(awake) == 2 && len(v) == 1 && awake[i].id == v[0] {
				i = 1 - i
			}
			wakes = append(wakes, awake[i].suspend())
			awake = append(awake[:i:i], awake[i+1:]...)
			e.work(false)
			time.Sleep(2*time.Minute + time.Duration(e.r.Intn(60))*time.Second)
		}
		e.alone(awake[0])
		e.morning(wakes)
	})
}

// A network link that comes and goes for an hour changes no leader, and the voters only a few times.
func TestFlappingLinkCausesFewVoterChanges(t *testing.T) {
	tier.Long(t)
	run(t, 4, func(c *cluster) {
		r := rand.New(rand.NewSource(1))
		before, term := c.leader().changes(), uint64(0)
		c.leader().core.Ledger.Read(func(s *fsm.State) { term = s.Cluster.Term })
		l, flaps := c.leader(), 0
		m := c.machines[0]
		if m == l {
			m = c.machines[1]
		}
		for end := time.Now().Add(time.Hour); time.Now().Before(end); flaps++ {
			c.net.Isolate(m.id)
			time.Sleep(time.Duration(1+r.Intn(90)) * time.Second)
			c.net.Rejoin(m.id)
			time.Sleep(time.Duration(1+r.Intn(50)) * time.Second)
		}
		if c.leader() != l {
			t.Errorf("%s lost its lead", l.id)
		}
		l.core.Ledger.Read(func(s *fsm.State) {
			if s.Cluster.Term != term {
				t.Errorf("term %d became %d", term, s.Cluster.Term)
			}
		})
		if n := l.changes() - before; n > 8 {
			t.Errorf("%d changes of the configuration for %d flaps", n, flaps)
		}
	})
}
