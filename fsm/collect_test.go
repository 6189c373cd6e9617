package fsm

import (
	"encoding/json"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// ended adds finished jobs of one name.
func (l *ledger) ended(name string, n int) {
	data, _ := json.Marshal(task.Spec{Name: name, Retain: 30 * task.Day, Stages: []task.StageSpec{stage("main", 1)}})
	b := &Entry{}
	for range n {
		id := task.JobID("j" + itoa(l.s.Jobs.NextSeq()+len(b.Commands)/2))
		b.Commands = append(b.Commands, &SubmitJob{Job: id, Spec: data}, &CancelJob{Job: id})
	}
	l.s.ApplyEntry(l.s.Index+1, b)
}

func TestTheNameWithTheMostFinishedJobsGivesWay(t *testing.T) {
	tier.Slow(t)
	for _, c := range []struct {
		name            string
		level           int
		fresh           bool // the frequent jobs are too new to be deleted
		nightly, minute int
	}{
		{"upgraded", Level, false, 30, task.MaxFinishedJobs - 30},
		{"a burst", Level, true, 30, task.MaxFinishedJobs + 500},
		{"an old machine would not agree", task.FirstLevel, false, 0, task.MaxFinishedJobs},
	} {
		l := newLedger(t)
		l.ok(0, nodeAt("a", 1, c.level))
		l.ended("nightly", 30)
		l.idle(task.Hour)
		if l.ended("minute", task.MaxFinishedJobs+500); !c.fresh {
			l.idle(task.Hour)
		}
		for collect := l.s.Collection(l.s.Uptime, 200); len(collect.Jobs) > 0; collect = l.s.Collection(l.s.Uptime, 200) {
			before := len(l.s.Jobs.at)
			if l.ok(0, collect); len(l.s.Jobs.at) != before-len(collect.Jobs) {
				t.Fatalf("%s: Apply keeps jobs that the leader chose", c.name)
			}
		}
		left := map[string]int{}
		for j := range l.s.Jobs.Each {
			left[j.Spec.Name]++
		}
		if left["nightly"] != c.nightly || left["minute"] != c.minute {
			t.Errorf("%s: %v are left", c.name, left)
		}
	}
}
