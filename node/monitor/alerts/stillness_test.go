package alerts

import (
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// behindOtherWork returns a home whose hourly backup waits for the slots of nas. A line without a slot runs there all the time.
func behindOtherWork(t *testing.T, other program, changes ...func(*task.Spec)) *home {
	h := newHome(t, 10*time.Minute)
	h.runs("film", other)
	h.submit("film", 4, runsOn("nas"))
	h.live(h.tick)
	h.schedule("poll", "nas", h.tick, "", imported)
	h.schedule("backup", "nas", time.Hour, task.OverlapSkip, changes...)
	return h
}

func TestOtherWorkExcusesAWaitForALimitedTime(t *testing.T) {
	for name, c := range map[string]struct {
		other program
		set   task.Millis // as --after of job_waiting
		limit time.Duration
	}{
		"with progress":     {program{takes: forever, reports: forever}, 0, 3 * oneDay},
		"without":           {program{takes: forever}, 0, oneDay},
		"as a user has set": {program{takes: forever}, 4 * task.Hour, 4 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			h := behindOtherWork(t, c.other)
			h.do(&fsm.SetAlertRule{Rule: waitingRule, After: &c.set})
			h.live(c.limit)
			h.expect("", "")
			h.live(3 * time.Hour)
			h.expect("schedule_skipped job=backup", "opened schedule_skipped")
		})
	}
}

func TestBusyMachineExcusesNoRunThatItCannotTake(t *testing.T) {
	h := behindOtherWork(t, program{takes: forever, reports: forever}, runsOn("attic"))
	h.live(3 * time.Hour)
	if len(h.alertsOf("backup")) != 1 {
		t.Errorf("open: %q", h.open())
	}
}

func TestRetryOfAnOldRunHasTimeUntilTheNextIsDue(t *testing.T) {
	h := newHome(t, 10*time.Minute)
	h.schedule("backup", "nas", oneDay, task.OverlapSkip)
	h.live(2 * oneDay)
	sc := h.s.Schedules.Get("backup")
	h.live(time.UnixMilli(sc.LastDue).Add(oneDay + time.Hour).Sub(h.wall))
	h.runs("backup", program{takes: 5 * time.Hour})
	h.do(&fsm.RetryJob{Job: sc.Recent[0], All: true})
	h.live(6 * time.Hour)
	h.expect("", "")
}

func TestRetryThatAwaitsItsTurnLeavesTheVerdictToTheCurrentRun(t *testing.T) {
	h := newHome(t, 10*time.Minute)
	h.schedule("backup", "nas", time.Hour, task.OverlapSkip)
	h.live(3 * time.Hour)
	h.runs("backup", program{takes: forever, reports: 30 * time.Hour})
	h.live(90 * time.Minute)
	sc := h.s.Schedules.Get("backup")
	h.do(&fsm.RetryJob{Job: sc.Recent[0], All: true})
	h.live(28 * time.Hour)
	h.expect("", "")
	h.live(4 * time.Hour)
	h.expect("schedule_skipped job=backup", "opened schedule_skipped")
	if al := h.alertsOf("backup")[0]; al.Job != sc.LastJob {
		t.Errorf("the alert is about %s, want %s", al.Job, sc.LastJob)
	}
}
