package fsm

import (
	"encoding/json"
	"testing"

	"lanjobs/task"
)

// withValue returns the command for a manual run of a schedule whose parameter has another value.
func (l *ledger) withValue(name string, job task.JobID, change func(*task.Spec)) *FireSchedule {
	spec := l.s.Schedules.Get(name).Spec.Spec
	spec.Params = []task.Param{{Name: "keep", Type: task.ParamText, Value: "7", Given: true}}
	change(&spec)
	data, _ := json.Marshal(spec)
	return &FireSchedule{Name: name, Job: job, Manual: true, RequestID: task.RequestID(job), Spec: data, Digest: []byte(job)}
}

func TestARunWithOtherValuesLeavesItsScheduleAlone(t *testing.T) {
	l, a, same := newLedger(t), node("a", 1), func(*task.Spec) {}
	a.Info.Level = task.Parameters.Level
	l.ok(0, a, scheduled("s", task.OverlapQueue, stage("main", 1)))
	planned := l.withValue("s", "j0", same)
	planned.Manual, planned.Due = false, 100
	l.refused("invalid", planned, l.withValue("s", "j0", func(s *task.Spec) { s.Name = "other" }), l.withValue("s", "j0", func(s *task.Spec) { s.Queue = "other" }))

	l.ok(0, l.withValue("s", "j1", same))
	if j := l.s.Jobs.Get("j1"); j.Schedule != "s" || len(j.Spec.Params) != 1 || len(l.s.Schedules.Get("s").Spec.Params) != 0 || l.s.NeededLevel() != task.Parameters.Level {
		t.Fatalf("%+v at level %d", j.Spec.Spec, l.s.NeededLevel())
	}
	if r := l.ok(0, l.withValue("s", "j1", same))[0]; !r.Existed || r.Job != "j1" {
		t.Errorf("a repeated request: %+v", r)
	}
	l.refused("conflict", l.withValue("s", "j2", same)) // it would lose its values while it waits

	l.ok(0, due("s", 100))
	l.run("j1")
	if next := l.s.Jobs.Get("s-100"); next == nil || len(next.Spec.Params) != 0 {
		t.Errorf("the next run: %+v", next)
	}
}

func TestARunWithOtherValuesNeedsItsLevel(t *testing.T) {
	l, old := newLedger(t), node("a", 1)
	old.Info.Level = task.Parameters.Level - 1
	l.ok(0, old, scheduled("s", task.OverlapAllow, stage("main", 1)))
	l.refused("conflict", l.withValue("s", "j1", func(s *task.Spec) { s.Params = nil }))
}
