package api

import (
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// Each case is mini-2 with --wake auto and asleep, a schedule for it, and a job that waits for it.
func TestViewsSayWhoWakesWhen(t *testing.T) {
	const pinned = "placement: {require: [node=mini-2]}\nrun: ./x\n"
	alarm := noon.Add(14*time.Hour - 2*time.Minute)
	set := task.WakeReport{Alarm: task.MomentOf(alarm), Schedule: "nightly"}
	try := &fsm.WakeNode{Node: "n2"}
	for name, want := range map[string]struct {
		report         task.WakeReport
		then           []fsm.Command
		note, run, why string
	}{
		"alarm":        {set, nil, "02:58 CET (in 13h", "by its alarm", "wakes for its work"},
		"new schedule": {task.WakeReport{}, nil, "wakes for its work", "gets Wake-on-LAN", "wakes for its work"},
		"no alarm":     {task.WakeReport{NoAlarm: "it needs root"}, nil, "it needs root", "it needs root", "wakes for its work"},
		"missed alarm": {task.WakeReport{Alarm: task.MomentOf(noon.Add(-time.Hour)), Schedule: "nightly"}, nil, "did not wake", "did not wake", "wakes for its work"},
		"battery":      {task.WakeReport{Battery: true}, nil, "battery", "battery", "battery"},
		"deaf":         {task.WakeReport{NoPacket: "it is on Wi-Fi"}, []fsm.Command{try, try, try}, "3 tries: it is on Wi-Fi", "3 tries", "does not wake after 3 tries"},
	} {
		t.Run(name, func(t *testing.T) {
			c := sleepingMini(t, want.report)
			c.ask("POST", "/v1/jobs", "name: nightly\nschedule: {cron: 0 3 * * *, timezone: Europe/Berlin}\n"+pinned)
			c.submit("name: now\n" + pinned)
			c.do(0, want.then...)
			c.lead(time.Minute)
			var node apitype.NodeView
			var schedule apitype.ScheduleView
			c.get("/v1/nodes/mini-2").ok(&node)
			c.get("/v1/schedules/nightly").ok(&schedule)
			if !strings.Contains(node.Note, want.note) || (node.Wake.Alarm != nil) != (want.report == set) {
				t.Errorf("the machine: %s, %+v", node.Note, node.Wake)
			}
			if len(schedule.Wakes) == 0 || !strings.Contains(schedule.Wakes[0].Text, want.run) {
				t.Errorf("the schedule: %+v", schedule.Wakes)
			}
			if why := c.get("/v1/jobs/now/why"); !strings.Contains(string(why.body), want.why) {
				t.Errorf("the job: %s", why.body)
			}
		})
	}
}

func sleepingMini(t *testing.T, r task.WakeReport) *cluster {
	c := newCluster(t)
	for _, n := range c.state.Nodes.All() {
		info := n.Info
		info.MACs = []string{"02:00:00:00:00:01"}
		c.do(0, &fsm.RegisterNode{Info: info, Incarnation: 1})
	}
	r.Allowed = true
	c.do(0, &fsm.ReportWake{Node: "n2", Incarnation: 1, Report: r}, &fsm.SetOnline{Node: "n2", Reason: task.ReasonAsleep})
	c.members[1].Role, c.members[1].Away, c.members[2].Role = view.RoleStandby, time.Hour, view.RoleStandby
	return c
}

func TestFreeFailureIsExplained(t *testing.T) {
	c := sleepingMini(t, task.WakeReport{})
	id := c.submit("name: now\nrun: ./x\n")
	c.do(0, &fsm.NodeWoke{Node: "n2"}, &fsm.SetOnline{Node: "n2", Online: true})
	c.fail("n2", id, 0, 0, 1)
	if why := c.get("/v1/jobs/now/why"); !strings.Contains(string(why.body), "had just woken") {
		t.Errorf("%s", why.body)
	}
}
