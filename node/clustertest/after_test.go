package clustertest

import (
	"fmt"
	"math/rand"
	"slices"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/system/systemtest/tier"
)

func (c *cluster) follow(name, first string, overlap task.Overlap) {
	s := schedule.Default()
	s.After, s.Overlap = first, overlap
	c.schedule(name, s, stage("a", 1, 5*task.Second))
}

// eachHasOneRun waits until the jobs have succeeded, and checks that a schedule has one run for each. It returns these runs.
func (c *cluster) eachHasOneRun(name string, jobs []task.JobID) []task.JobID {
	c.t.Helper()
	for _, id := range jobs {
		c.untilDone(id, 10*time.Minute)
	}
	runs := c.runs(name)
	if causes := task.Map(runs, func(j *fsm.Job) task.JobID { return j.After }); !slices.Equal(slices.Sorted(slices.Values(causes)), slices.Sorted(slices.Values(jobs))) {
		c.t.Fatalf("%s has runs after %v, want %v", name, causes, jobs)
	}
	return task.Map(runs, func(j *fsm.Job) task.JobID { return j.ID })
}

// The leader dies right after each run of a chain is created, and then machines crash, freeze and lose their network at random.
func TestLeadersDieAndEverySuccessHasItsRun(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		c.schedule("import", task.Schedule{At: "2099-01-01T00:00:00Z", Timezone: "UTC", Overlap: task.OverlapAllow, Missed: task.MissedOnce}, stage("a", 2, 5*task.Second))
		c.follow("report", "import", task.OverlapAllow)
		c.follow("mail", "report", task.OverlapAllow)
		var imports []task.JobID
		start := func() {
			id := task.JobID(fmt.Sprint("j", len(imports)))
			if r := c.propose(&fsm.FireSchedule{Name: "import", Due: 1, Job: id, Manual: true, RequestID: task.RequestID(id)}); r.Err != nil {
				t.Fatal(r.Err)
			}
			imports = append(imports, id)
		}
		for nth := range 2 {
			fired := c.oracle.at(task.EventScheduleFire, 2+nth) // the first is that of import
			start()
			select {
			case <-fired:
			case <-time.After(5 * time.Minute):
				t.Fatal("no run in five minutes")
			}
			if l := c.leader(); l != nil {
				l.crash()
				time.Sleep(3 * time.Second)
				l.start(false)
			}
			c.eachHasOneRun("mail", c.eachHasOneRun("report", imports))
		}
		for r := rand.New(rand.NewSource(1)); len(imports) < 8; c.storm(r, time.Second) {
			start()
		}
		c.eachHasOneRun("mail", c.eachHasOneRun("report", imports))
	})
}
