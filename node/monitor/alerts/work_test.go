package alerts

import (
	"encoding/json"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

func forMonth(month string) func(*task.Spec) {
	return func(s *task.Spec) {
		s.Params = []task.Param{{Name: "month", Type: task.ParamText, Value: month, Given: true}}
	}
}

// newOfficeAtLevel returns an office whose machine nas knows all features, in the incarnation that start expects.
func newOfficeAtLevel(t *testing.T) *office {
	o := newOffice(t, "nas")
	o.do(&fsm.RegisterNode{Info: task.NodeInfo{ID: "nas", Name: "nas", Slots: 4, Level: fsm.Level}, Incarnation: 1})
	return o
}

// runOnce runs a job with one shard to its end.
func (o *office) runOnce(id task.JobID, exit int, change func(*task.Spec)) {
	o.t.Helper()
	o.submit(id, 1, change)
	o.start(id, 0)(exit)
	o.pass(time.Hour)
}

func TestOnlyTheSameValuesEndAnAlert(t *testing.T) {
	o := newOfficeAtLevel(t)
	o.runOnce("report1", 1, forMonth("11"))
	o.runOnce("report2", 0, forMonth("12"))
	o.expect("job_failed job=report", "opened job_failed")
	o.runOnce("report3", 1, forMonth("12"))
	o.runOnce("report4", 0, forMonth("12"))
	o.expect("job_failed job=report", "")
	if al := o.s.Alerts.Find(failedRule, "job=report"); al.Job != "report1" {
		t.Errorf("the alert names %s", al.Job)
	}
	o.runOnce("report5", 0, func(s *task.Spec) {
		s.Params = []task.Param{{Name: "optional", Type: task.ParamText}, {Name: "month", Type: task.ParamText, Value: "11"}}
	})
	o.expect("", "closed job_failed")
}

func TestRunWithOtherValuesEndsNoAlertOfItsSchedule(t *testing.T) {
	o := newOfficeAtLevel(t)
	o.submit("report", 1, func(s *task.Spec) {
		forMonth("11")(s)
		s.Schedule = &task.Schedule{Every: task.Day, Timezone: "UTC", Overlap: task.OverlapSkip, Missed: task.MissedOnce}
	})
	trigger := func(id task.JobID, exit int, month string) {
		spec := o.s.Schedules.Get("report").Spec.Spec
		forMonth(month)(&spec)
		data, _ := json.Marshal(spec)
		o.do(&fsm.FireSchedule{Name: "report", Job: id, Due: o.wall.UnixMilli(), Nominal: task.ManualRun + string(id), Manual: true, Spec: data})
		o.start(id, 0)(exit)
		o.pass(time.Hour)
	}
	trigger("run1", 1, "10")
	trigger("run2", 0, "12")
	o.expect("job_failed job=report", "opened job_failed")
	trigger("run3", 0, "11")
	o.expect("", "closed job_failed")
}

func TestOnlyTheSameProjectEndsAnAlert(t *testing.T) {
	in := func(project task.Sum) func(*task.Spec) {
		return func(s *task.Spec) { s.Home.Project = project }
	}
	o := newOfficeAtLevel(t)
	o.runOnce("pytest1", 1, in("shop"))
	o.runOnce("pytest2", 0, in("blog"))
	o.expect("job_failed job=pytest", "opened job_failed")
	o.runOnce("pytest3", 0, in("shop"))
	o.expect("", "closed job_failed")
	o.runOnce("pytest4", 1, in("")) // before the upgrade
	o.runOnce("pytest5", 0, in("shop"))
	o.expect("", "opened job_failed, closed job_failed")
}

func TestSuccessOnOneMachineEndsNoAlertOfABroadcast(t *testing.T) {
	on := func(all bool) work { return workOf(&task.Spec{Stages: []task.StageSpec{{Broadcast: all}}}) }
	if on(true) == on(false) {
		t.Error("one machine and all machines are the same work")
	}
}

func TestEditedFilesAreTheSameWorkOnlyWithReports(t *testing.T) {
	for _, reports := range [][]string{nil, {"junit.xml"}} {
		with := func(code string) work {
			return workOf(&task.Spec{Files: []task.File{{Name: "tax.py", Data: []byte(code)}}, Stages: []task.StageSpec{{Reports: reports}}})
		}
		isSame := with("red") == with("green")
		if isSame != (reports != nil) {
			t.Errorf("with the reports %q, an edit leaves the work the same: %v", reports, isSame)
		}
	}
}
