package alerts

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/text/duration"
)

// office is a simulated cluster whose leader evaluates the alert rules every minute and sends messages at once.
type office struct {
	t     *testing.T
	s     *fsm.State
	w     *Watch
	nodes map[task.NodeID]plan.Presence
	wall  time.Time
	tally Tally
	facts Facts
	sent  []task.Notification
}

func newOffice(t *testing.T, machines ...task.NodeID) *office {
	o := &office{t: t, s: fsm.New(), w: &Watch{}, nodes: map[task.NodeID]plan.Presence{}, wall: time.Date(2026, 12, 21, 8, 0, 0, 0, time.UTC)}
	for _, id := range machines {
		o.do(&fsm.RegisterNode{Info: task.NodeInfo{ID: id, Name: string(id), Slots: 1}, Incarnation: 1})
		o.nodes[id] = plan.Presence{Heard: true, Load: task.Load{DiskFreeMB: 1 << 20}}
	}
	o.do(&fsm.InitCluster{ID: "c", Name: "home"}, &fsm.SetChannel{Name: "phone", URL: new("https://ntfy.sh/x")})
	o.pass(time.Hour)
	return o
}

// do applies commands to the ledger, and fails the test if one is rejected.
func (o *office) do(commands ...fsm.Command) []fsm.Result {
	o.t.Helper()
	results, events := o.s.ApplyEntry(o.s.Index+1, &fsm.Entry{Wall: o.wall.UnixMilli(), Commands: commands})
	o.tally.Add(events)
	for i, r := range results {
		if r.Err != nil {
			o.t.Fatalf("%T: %v", commands[i], r.Err)
		}
	}
	return results
}

// pass advances the time, and evaluates the rules as a leader would.
func (o *office) pass(d time.Duration) {
	o.t.Helper()
	for ; d > 0; d -= time.Minute {
		o.wall = o.wall.Add(time.Minute)
		if o.s.Leases.Len() == 0 {
			o.s.ApplyEntry(o.s.Index+1, &fsm.Entry{Wall: o.wall.UnixMilli(), Elapsed: task.Second, Idle: 59 * task.Second})
		} else {
			for range 6 { // let the minute pass as busy time, which advances the cluster clock
				o.s.ApplyEntry(o.s.Index+1, &fsm.Entry{Wall: o.wall.UnixMilli(), Elapsed: 10 * task.Second})
			}
		}
		o.evaluate()
	}
}

func (o *office) view() *plan.View {
	return &plan.View{State: o.s, Now: o.s.Clock, Uptime: o.s.Uptime, Nodes: o.nodes, Memory: plan.NewMemory()}
}

// evaluate opens and closes alerts, and sends the messages that are due.
func (o *office) evaluate() {
	o.t.Helper()
	o.facts.Recent = o.tally.Until(o.wall)
	o.do(o.w.Alerts(o.view(), o.wall, o.facts)...)
	o.sendMessages()
}

func (o *office) sendMessages() {
	o.t.Helper()
	o.do(Messages(o.s, o.s.Uptime, o.wall)...)
	for _, m := range slices.Clone(o.s.Alerts.Sending) {
		o.sent = append(o.sent, o.s.Notification(m))
		o.do(&fsm.FinishNotification{Channel: m.Channel, Number: m.Number})
	}
}

// open lists the open alerts as "rule subject".
func (o *office) open() string {
	var out []string
	for _, a := range o.s.Alerts.List {
		if a.Open() {
			out = append(out, strings.TrimSpace(a.Rule+" "+string(a.Subject)))
		}
	}
	slices.Sort(out)
	return strings.Join(out, ", ")
}

// told summarises the messages sent since the last call, such as "opened job_failed".
func (o *office) told() string {
	var out []string
	for _, n := range o.sent {
		text := string(n.Kind)
		for _, a := range n.Alerts {
			text += " " + a.Rule
		}
		out = append(out, text)
	}
	o.sent = nil
	return strings.Join(out, ", ")
}

func (o *office) expect(open, told string) {
	o.t.Helper()
	if got := o.open(); got != open {
		o.t.Errorf("open: %q, want %q", got, open)
	}
	if got := o.told(); got != told {
		o.t.Errorf("told: %q, want %q", got, told)
	}
}

func (o *office) online(id task.NodeID, online bool) { o.do(&fsm.SetOnline{Node: id, Online: online}) }

func oneShard() task.StageSpec {
	return task.StageSpec{Name: "main", Shards: 1, When: task.WhenSuccess, Run: "x", Lease: task.DefaultLease(task.Minute), Retry: task.RetryPolicy{Attempts: 1, LeaseLosses: 1}}
}

// job submits a job of one shard, and runs it on the first machine.
func (o *office) job(id task.JobID, name string, exit int) {
	o.t.Helper()
	data, _ := json.Marshal(task.Spec{Name: name, Queue: "default", Retain: task.Day, Stages: []task.StageSpec{oneShard()}})
	o.do(&fsm.SubmitJob{Job: id, Spec: data, Digest: data})
	o.run(id, exit)
}

func (o *office) run(id task.JobID, exit int) {
	o.t.Helper()
	node := o.s.Nodes.All()[0].Info.ID
	tok := o.do(&fsm.Grant{Node: node, Incarnation: 1, Job: id, Shards: []int{0}})[0].Fences[0]
	o.do(&fsm.Report{Node: node, Ended: []task.Report{{Job: id, Fence: tok, Outcome: task.Outcome{End: task.EndExited, ExitCode: exit}}}})
	if !o.s.Jobs.Get(id).State.Final() {
		o.t.Fatalf("%s has not ended", id)
	}
}

func TestFailureAndRecoveryAreSentOnce(t *testing.T) {
	o := newOffice(t, "nas")
	o.job("j1", "backup", 0)
	o.pass(10 * time.Minute)
	o.expect("", "")
	o.job("j2", "backup", 12)
	o.pass(time.Hour)
	if a := o.s.Alerts.List[0]; !strings.Contains(a.Text, "exit 12 on nas") || a.Job != "j2" {
		t.Errorf("%+v", a)
	}
	o.expect("job_failed job=backup", "opened job_failed")
	o.job("j3", "backup", 12)
	o.pass(time.Hour)
	o.expect("job_failed job=backup", "")
	o.job("j4", "backup", 0)
	o.pass(time.Hour)
	o.expect("", "closed job_failed")
}

func TestRemindersRepeatUntilAcknowledged(t *testing.T) {
	o := newOffice(t, "nas")
	o.job("j1", "backup", 12)
	o.pass(49 * time.Hour)
	o.expect("job_failed job=backup", "opened job_failed, reminder job_failed, reminder job_failed")
	o.do(&fsm.SetAlert{Alert: task.Alert{ID: "a1"}, Action: fsm.AlertAck, By: "anna"})
	o.pass(48 * time.Hour)
	o.expect("job_failed job=backup", "")
	o.pass(5 * 24 * time.Hour)
	o.expect("", "") // the alert closes, because the job will not run again
}

func TestMachinesLostTogetherShareOneMessage(t *testing.T) {
	o := newOffice(t, "a", "b", "c", "d", "e")
	o.online("c", false)
	o.pass(2 * time.Minute)
	o.online("d", false)
	o.online("e", false)
	o.pass(time.Hour)
	o.expect("machines_lost", "opened machines_lost")
	for _, id := range []task.NodeID{"c", "d", "e"} {
		o.online(id, true)
	}
	o.pass(time.Hour)
	o.expect("", "closed machines_lost")
}

func TestMachinesThatAnnounceTheirStopAreNotLost(t *testing.T) {
	o := newOffice(t, "a", "b", "c")
	o.do(&fsm.SetOnline{Node: "b", Reason: fsm.ReasonStopped}, &fsm.SetOnline{Node: "c", Reason: fsm.ReasonStopped})
	o.pass(5 * time.Minute)
	o.expect("", "")
}

func TestOnlyAlwaysOnMachinesRaiseSilenceAlerts(t *testing.T) {
	o := newOffice(t, "nas", "pc", "drained")
	o.do(&fsm.SetNode{Node: "drained", Action: fsm.NodeDrain})
	for range 3 { // the machine is switched off every night
		o.online("pc", false)
		o.pass(9 * time.Hour)
		o.online("pc", true)
		o.pass(15 * time.Hour)
	}
	o.told()
	o.online("pc", false)
	o.online("drained", false)
	o.pass(time.Hour)
	o.expect("", "")
	o.online("nas", false)
	o.pass(9 * time.Minute)
	o.expect("", "")
	o.pass(5 * time.Minute)
	o.expect("machine_silent node=nas", "opened machine_silent")
	o.do(&fsm.SetNode{Node: "nas", Action: fsm.NodeRemove})
	o.pass(10 * time.Minute)
	o.expect("", "closed machine_silent")
}

func TestFlappingAlertIsDamped(t *testing.T) {
	o := newOffice(t, "nas")
	for i := range 10 {
		o.job(task.JobID(fmt.Sprint("bad", i)), "sync", 1)
		o.pass(10 * time.Minute)
		o.job(task.JobID(fmt.Sprint("good", i)), "sync", 0)
		o.pass(10 * time.Minute)
	}
	if n := strings.Count(o.told(), "job_failed"); n < 2 || n > 8 {
		t.Errorf("%d messages in 200 minutes", n)
	}
	o.pass(2 * time.Hour)
	o.expect("", "closed job_failed")
}

func TestSilencesRulesAndChannelsFilterMessages(t *testing.T) {
	o := newOffice(t, "nas")
	o.do(&fsm.SetChannel{Name: "phone", Only: new(task.Subject("job=backup"))}, &fsm.SetChannel{Name: "urgent", URL: new("https://ntfy.sh/y"), Min: new(task.SeverityHigh)})
	o.job("j1", "film", 1)
	o.pass(time.Hour)
	o.expect("job_failed job=film", "")
	o.do(&fsm.SetSilence{Only: "rule=job_failed", Until: task.MomentOf(o.wall.Add(2 * time.Hour))})
	o.job("j2", "backup", 1)
	o.pass(time.Hour)
	o.expect("job_failed job=backup, job_failed job=film", "")
	o.pass(2 * time.Hour)
	o.expect("job_failed job=backup, job_failed job=film", "opened job_failed") // the alert is no longer silenced, so its message is sent
	o.do(&fsm.SetAlertRule{Rule: "job_failed", Severity: new(task.SeverityOff)})
	o.pass(time.Hour)
	o.expect("", "")
}

// A missed run is a problem until a later run, or one for the missed time, has succeeded.
// A ledger of 0.13.0 may have an open alert of the rule files_contested, and a setting for it.
func TestAlertOfARuleThatIsGoneClosesWithoutAMessage(t *testing.T) {
	const gone = "files_contested"
	o := newOffice(t, "nas")
	o.do(&fsm.SetAlertRule{Rule: gone, Severity: new(task.SeverityHigh)})
	o.do(&fsm.SetAlert{Alert: task.Alert{Rule: gone, Subject: "job=old", Severity: task.SeverityHigh, Text: "old and new"}, Action: fsm.AlertOpen})
	o.s.Uptime += task.Hour
	o.sendMessages()
	o.expect(gone+" job=old", "opened "+gone)
	o.evaluate()
	o.s.Uptime += task.Hour
	o.evaluate()
	o.expect("", "")
	for _, r := range Rules(o.s) {
		if r.Name == gone || r.Changed {
			t.Errorf("the rules have %+v, want only unchanged ones that exist", r)
		}
	}
}

func TestLaterSuccessClosesMissedRunAlert(t *testing.T) {
	o := newOffice(t, "nas")
	data, _ := json.Marshal(task.Spec{Name: "backup", Queue: "default", Retain: task.Day, Schedule: &task.Schedule{Cron: "@daily", Timezone: "UTC", Overlap: task.OverlapAllow, Missed: task.MissedSkip},
		Stages: []task.StageSpec{oneShard()}})
	o.do(&fsm.SubmitJob{Job: "s", Spec: data, Digest: data})
	day := func(n int) int64 { return o.wall.UnixMilli() + int64(n)*int64(task.Day) }
	fire := func(id task.JobID, n int) {
		o.do(&fsm.FireSchedule{Name: "backup", Nominal: string(id), Due: day(n), Job: id})
	}
	fire("early", 1)
	o.do(&fsm.SkipSchedule{Name: "backup", Nominal: "missed", Due: day(2), Missed: 1})
	o.pass(30 * time.Minute)
	o.expect("", "")
	o.run("early", 0)
	o.pass(time.Hour)
	o.expect("schedule_missed job=backup", "opened schedule_missed")
	fire("late", 3)
	o.run("late", 0)
	o.pass(time.Hour)
	o.expect("", "closed schedule_missed")
}

func TestLowDiskAlertClosesAtHigherThreshold(t *testing.T) {
	o := newOffice(t, "nas")
	for _, c := range []struct {
		free int
		open string
	}{{1500, ""}, {900, "disk_low node=nas"}, {1500, "disk_low node=nas"}, {3000, ""}} {
		o.nodes["nas"] = plan.Presence{Heard: true, Load: task.Load{DiskFreeMB: c.free}}
		o.pass(15 * time.Minute)
		if got := o.open(); got != c.open {
			t.Errorf("%d MB free: %q", c.free, got)
		}
	}
}

func TestAnIdleClusterWritesNothing(t *testing.T) {
	o := newOffice(t, "nas")
	o.job("j1", "backup", 1)
	o.do(&fsm.SetQueue{Name: "default", Paused: new(true)})
	o.pass(8 * time.Hour)
	v := &plan.View{State: o.s, Now: o.s.Clock, Uptime: o.s.Uptime, Nodes: o.nodes}
	for range 100 {
		v.Uptime += task.Minute
		if c := append(o.w.Alerts(v, o.wall, o.facts), Messages(o.s, v.Uptime, o.wall)...); len(c) > 0 {
			t.Fatalf("after %s: %+v", duration.Long((v.Uptime - o.s.Uptime).Seconds()), c[0])
		}
	}
}
