package fsm

import (
	"slices"
	"testing"

	"lanjobs/task"
)

func TestJobIsTiedToItsCallerUntilItEnds(t *testing.T) {
	l, a := newLedger(t), node("a", 1)
	a.Info.Level = Level
	step := submit("step", stage("main", 1))
	step.RequestID = CallerPrefix + "1"
	l.ok(0, a, submit("other", stage("main", 1)))
	for _, c := range []struct {
		command Command
		want    []task.JobID
	}{
		{step, []task.JobID{"step"}},
		{&SetJob{Job: "step", Action: JobPriority, Priority: 80, RequestID: "priority"}, []task.JobID{"step"}},
		{&CancelJob{Job: "step", RequestID: "cancel"}, nil},
		{&RetryJob{Job: "step", RequestID: "retry"}, nil},
	} {
		l.ok(0, c.command)
		got := task.Map(l.s.Jobs.Tied(), func(seq int) task.JobID { return l.s.Jobs.BySeq(seq).ID })
		if !slices.Equal(got, c.want) {
			t.Errorf("after %T: got the tied jobs %v, want %v", c.command, got, c.want)
		}
	}
	if state := l.s.Jobs.Get("step").State; state.Final() {
		t.Errorf("got the state %s after the retry, want an unfinished job", state)
	}
}
