package fsm

import (
	"testing"

	"lanjobs/task"
)

func TestOnlyAShorterGraceChangesACancel(t *testing.T) {
	const own = 20 * task.Second
	for name, c := range map[string]struct {
		level               int
		first, second, want task.Millis
	}{
		"shorter than the job's": {Level, 0, 1, 1},
		"shorter than the first": {Level, task.Hour, task.Minute, task.Minute},
		"longer than the job's":  {Level, 0, own + 1, 0},
		"longer than the first":  {Level, task.Second, 2 * task.Second, task.Second},
		"a plain second cancel":  {Level, task.Hour, 0, task.Hour},
		"with an older member":   {hurryingCancels.Level - 1, 0, 1, 0},
	} {
		l := newLedger(t)
		st := stage("main", 1)
		st.Lease.StopGrace = own
		l.ok(0, nodeAt("a", 1, c.level), submit("j", st))
		l.one("j", 0, 0)
		l.ok(0, &CancelJob{Job: "j", Grace: c.first})
		results, _ := l.do(0, &CancelJob{Job: "j", Grace: c.second})
		if got := l.s.Jobs.Get("j").CancelGrace; got != c.want || results[0].Existed != (c.want == c.first) {
			t.Errorf("%s: the grace is %d, want %d; result %+v", name, got, c.want, results[0])
		}
	}
}

func TestAShorterGraceReachesTheChildOfALauncher(t *testing.T) {
	l := withLauncher(t)
	l.ok(0, &SetQueue{Name: task.DefaultQueue, Max: new(0), PerMachine: new(0)})
	p := l.launch("run")
	l.ok(0, childOf(p, "work"))
	l.one("work", 0, 0)
	l.ok(0, &CancelJob{Job: p.Job})
	l.ok(0, &CancelJob{Job: p.Job, Grace: 1})
	if got := l.s.Jobs.Get("work").CancelGrace; got != 1 {
		t.Errorf("the child's grace is %d", got)
	}
}

// hurried adds a job that was cancelled twice, the second time with a shorter grace period.
func (w laterWork) hurried() {
	w.must(submit("jhurried", stage("main", 1)))
	lease := w.lease("jhurried", 0)
	w.must(&CancelJob{Job: "jhurried"})
	w.must(&CancelJob{Job: "jhurried", Grace: 1})
	w.end(lease, task.Outcome{End: task.EndCancelled})
}

// hurry applies a further cancel of a job whose tasks are still stopping.
func (j *mJob) hurry(grace task.Millis) {
	for _, st := range j.spec.Stages {
		current := j.grace
		if current == 0 {
			current = st.Lease.StopGrace
		}
		if j.orderly && grace > 0 && grace < current {
			j.grace = grace
		}
	}
}
