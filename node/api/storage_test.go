package api

import (
	"fmt"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

func TestOnlyUptimeProvesThatAJobIsOld(t *testing.T) {
	s := plantest.NewLedger(t)
	plantest.Submit(t, s, "ended", plantest.Job(plantest.Stage("main", 1, task.Minute)))
	plantest.Submit(t, s, "waits", plantest.Job(plantest.Stage("main", 1, task.Minute)))
	plantest.Apply(t, s, &fsm.CancelJob{Job: "ended"})
	for _, c := range []struct {
		uptime, wall task.Millis
		trustClock   bool
		want         string
	}{
		{task.Hour, task.Hour, true, "[] []"},
		{task.Day, task.Day, false, "[ended] [{unfinished [waits]}]"},
		{task.Day, -task.Day, false, "[ended] [{unfinished [waits]}]"},
		{task.Hour, 900 * task.Day, false, "[] [{clock [ended]} {unfinished [waits]}]"},
		{task.Hour, 900 * task.Day, true, "[ended] [{unfinished [waits]}]"},
	} {
		old := oldJobs(s, c.uptime, time.UnixMilli(int64(c.wall)), task.Day, c.trustClock)
		if got := fmt.Sprint(old.Deleted, old.Kept); got != c.want {
			t.Errorf("%+v: deleted and kept are %s", c, got)
		}
	}
}
