package alerts

import (
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

func (h *home) wantUnattended(want int) {
	h.t.Helper()
	h.live(2 * h.tick)
	if got := Unattended(h.s, h.wall); len(got) != want {
		h.t.Errorf("the watchdog hears of %+v, want %d alerts", got, want)
	}
}

func TestWatchdogHearsOnlyOfUnattendedFailures(t *testing.T) {
	for name, attend := range map[string]func(*home) fsm.Command{
		"paused": func(*home) fsm.Command { return &fsm.SetSchedule{Name: "backup", Action: fsm.SchedulePause} },
		"acknowledged": func(*home) fsm.Command {
			return &fsm.SetAlert{Alert: task.Alert{ID: "a1"}, Action: fsm.AlertAck, By: "anna"}
		},
		"silenced": func(h *home) fsm.Command {
			return &fsm.SetSilence{Only: "job=backup", Until: task.MomentOf(h.wall.Add(oneDay))}
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHome(t, 5*time.Minute)
			h.schedule("backup", "nas", h.tick, task.OverlapSkip)
			h.schedule("report", "nas", h.tick, task.OverlapSkip)
			h.runs("backup", program{exit: 1})
			h.wantUnattended(1)
			h.do(attend(h))
			h.wantUnattended(0)
			h.runs("report", program{exit: 1})
			h.wantUnattended(1)
		})
	}
}

func TestPauseHidesNoFailedCleanupFromAWatchdog(t *testing.T) {
	h := newHome(t, 5*time.Minute)
	h.schedule("backup", "nas", time.Hour, task.OverlapSkip, func(s *task.Spec) {
		cleanup := s.Stages[0]
		cleanup.Name, cleanup.Needs, cleanup.When = "start", []string{"main"}, task.WhenAlways
		s.Stages = append(s.Stages, cleanup)
	})
	h.programOf = func(j *fsm.Job) program {
		if j.Stages[0].State.Done() {
			return program{exit: 1}
		}
		return program{}
	}
	h.live(80 * time.Minute)
	h.do(&fsm.SetSchedule{Name: "backup", Action: fsm.SchedulePause})
	h.wantUnattended(1)
}
