package timetable_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/node/leader/timetable"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
)

// office simulates a ledger with changing leaders, a wall clock, and machines that run scheduled jobs. Time advances in whole seconds.
type office struct {
	t         *testing.T
	s         *fsm.State
	index     uint64
	wall      time.Time
	shift     time.Duration // offset of the current leader's wall clock
	timetable *timetable.Timetable
	wake      time.Time // when the leader next checks the schedules
	measured  time.Time // time up to which the cluster clock has been advanced
	ids       int
	runFor    time.Duration
	ends      map[task.JobID]time.Time
	written   int
	lost      func() bool // whether an entry is lost with its leader
	fired     []firing
	audit     map[task.EventKind]int
}

type firing struct {
	schedule, nominal string
	due, at           time.Time
	job               task.JobID
}

func newOffice(t *testing.T, start string) *office {
	at, err := time.Parse(time.RFC3339, start)
	if err != nil {
		t.Fatal(err)
	}
	o := &office{t: t, s: fsm.New(), wall: at, ends: map[task.JobID]time.Time{}, audit: map[task.EventKind]int{}}
	o.apply(&fsm.RegisterNode{Info: task.NodeInfo{ID: "n", Name: "n", Slots: 1000}, Incarnation: 1})
	o.elect()
	return o
}

// elect starts a new leader.
func (o *office) elect() {
	o.timetable = timetable.New(func() task.JobID { o.ids++; return task.JobID(fmt.Sprintf("run%d", o.ids)) })
	o.wake, o.measured = time.Time{}, o.wall
}

// depose leaves the cluster without a leader.
func (o *office) depose() { o.timetable = nil }

func (o *office) leaderWall() time.Time { return o.wall.Add(o.shift) }

func (o *office) led() task.Millis { return task.MillisOf(o.wall.Sub(o.measured)) }

func (o *office) apply(cs ...fsm.Command) []fsm.Result {
	o.index++
	o.written++
	led := o.led()
	o.measured = o.wall
	res, events := o.s.ApplyEntry(o.index, &fsm.Entry{Leader: "n", Idle: led, Wall: o.leaderWall().UnixMilli(), Commands: cs})
	for _, e := range events {
		o.audit[e.Kind]++
		if e.Kind == task.EventScheduleFire {
			j := o.s.Jobs.Get(e.Job)
			o.fired = append(o.fired, firing{e.JobName, j.Nominal, time.UnixMilli(j.ScheduledFor).UTC(), o.wall, e.Job})
			o.ends[e.Job] = o.wall.Add(o.runFor)
		}
	}
	return res
}

func (o *office) set(name string, s task.Schedule) {
	o.t.Helper()
	full := schedule.Default()
	full.Cron, full.Every, full.At = s.Cron, s.Every, s.At
	if s.Timezone != "" {
		full.Timezone = s.Timezone
	}
	if s.Overlap != "" {
		full.Overlap = s.Overlap
	}
	if s.Missed != "" {
		full.Missed = s.Missed
	}
	if s.MissedWithin > 0 {
		full.MissedWithin = s.MissedWithin
	}
	full.Jitter = s.Jitter
	data, _ := json.Marshal(task.Spec{Name: name, Queue: "default", Priority: 50, Retain: task.Day, Schedule: &full, Stages: []task.StageSpec{plantest.Stage("s", 1, 300_000)}})
	if r := o.apply(&fsm.SubmitJob{RequestID: task.RequestID("r" + name), Job: task.JobID("j" + name), Spec: data, Digest: data})[0]; r.Err != nil {
		o.t.Fatal(r.Err)
	}
}

// pass lets time go by.
func (o *office) pass(d time.Duration) {
	for end := o.wall.Add(d); o.wall.Before(end); {
		o.wall = o.wall.Add(time.Second)
		o.finish()
		o.lead()
	}
}

// lead does what the leader's writer does when its timer or something else wakes it.
func (o *office) lead() {
	if o.timetable == nil || o.wall.Before(o.wake) {
		return
	}
	for {
		if wall := o.leaderWall().UnixMilli(); o.s.ClockWentBack(wall, o.led()) || o.s.ClockReturned(wall, o.led()) {
			o.apply()
		}
		cs := o.timetable.Schedules(o.s, o.leaderWall())
		if len(cs) > 0 {
			if o.lost != nil && o.lost() {
				return
			}
			o.apply(cs...)
		}
		wait, ok := o.timetable.Next(o.s, o.leaderWall())
		o.wake = o.wall.Add(wait)
		if !ok {
			o.wake = o.wall.Add(time.Hour)
		}
		if wait > 0 || !ok {
			return
		}
	}
}

// finish reports the end of the runs whose duration has passed.
func (o *office) finish() {
	for id, at := range o.ends {
		if at.After(o.wall) {
			continue
		}
		delete(o.ends, id)
		if j := o.s.Jobs.Get(id); j != nil && !j.State.Final() {
			tok := o.apply(&fsm.Grant{Node: "n", Incarnation: 1, Job: id, Shards: []int{0}})[0].Fences
			if len(tok) == 1 && tok[0] != 0 {
				o.apply(&fsm.Report{Node: "n", Ended: []task.Report{{Job: id, Fence: tok[0], Outcome: task.Outcome{End: task.EndExited}}}})
			}
		}
		o.wake = time.Time{}
	}
}

func (o *office) firings(name string) (out []firing) {
	for _, f := range o.fired {
		if f.schedule == name {
			out = append(out, f)
		}
	}
	return out
}

func (o *office) set2(name string, s task.Schedule) {
	full := schedule.Default()
	full.Cron = s.Cron
	data, _ := json.Marshal(task.Spec{Name: name, Queue: "default", Priority: 50, Retain: task.Day, Schedule: &full, Stages: []task.StageSpec{plantest.Stage("s", 1, 300_000)}})
	if r := o.apply(&fsm.SubmitJob{RequestID: "again", Job: "again", Spec: data, Digest: data})[0]; r.Err != nil {
		o.t.Fatal(r.Err)
	}
}
