package fsm

import (
	"encoding/json"
	"testing"

	"lanjobs/task"
)

// closingJob has a work stage followed by a cleanup stage.
func closingJob(when task.When, within, deadline task.Millis) *SubmitJob {
	tell := stage("tell", 1, "work")
	tell.When = when
	data, _ := json.Marshal(task.Spec{Name: "j", Retain: task.Day, StartWithin: within, Deadline: deadline,
		Stages: []task.StageSpec{stage("work", 2), tell, stage("after", 1, "tell")}})
	return &SubmitJob{RequestID: "j", Job: "j", Spec: data, Digest: data}
}

func (l *ledger) stages() (out [3]task.StageState) {
	for i := range out {
		out[i] = l.s.Jobs.Get("j").Stages[i].State
	}
	return out
}

// A cleanup stage runs even after the work was stopped, and does not change the job's result.
func TestCleanupStagesRunAfterCancel(t *testing.T) {
	stopped := func(l *ledger, tok task.Fence) {
		l.ok(0, &Report{Node: "a", Ended: []task.Report{{Job: "j", Fence: tok, Outcome: task.Outcome{End: task.EndCancelled}}}})
	}
	for name, c := range map[string]struct {
		within, deadline task.Millis
		stop             func(*ledger)
		want             task.JobState
	}{
		"deadline": {0, 3 * task.Second, func(l *ledger) {
			tok := l.one("j", 0, 0)
			l.ok(3*task.Second, &ExpireJob{Job: "j"})
			stopped(l, tok)
		}, task.JobExpired},
		"start_within": {task.Second, 0, func(l *ledger) { l.ok(task.Second, &ExpireJob{Job: "j"}) }, task.JobExpired},
		"cancel": {0, 0, func(l *ledger) {
			tok := l.one("j", 0, 0)
			l.ok(0, &SetJob{Job: "j", Action: JobPause}, &CancelJob{Job: "j"}, &CancelJob{Job: "j"}) // the user repeats the command
			stopped(l, tok)
		}, task.JobCancelled},
	} {
		for _, when := range []task.When{task.WhenAlways, task.WhenFailure} {
			t.Run(name+" "+string(when), func(t *testing.T) {
				l := newLedger(t)
				l.ok(0, node("a", 1), closingJob(when, c.within, c.deadline))
				c.stop(l)
				if got := l.stages(); got != [3]task.StageState{task.StageCancelled, task.StageOpen, task.StageCancelled} {
					t.Fatalf("stages are %v", got)
				}
				l.ok(0, exit("j", 1, 0, l.one("j", 1, 0), 0))
				if got := l.s.Jobs.Get("j").State; got != c.want {
					t.Errorf("the job has %s, want %s", got, c.want)
				}
			})
		}
	}
}

func TestCleanupStagesTimeOut(t *testing.T) {
	for _, again := range []Command{&CancelJob{Job: "j"}, &ExpireJob{Job: "j"}} {
		l := newLedger(t)
		l.ok(0, node("a", 1), closingJob(task.WhenAlways, task.Second, 0))
		l.ok(task.Second, &ExpireJob{Job: "j"})
		if len(l.s.Jobs.Overdue(l.s.Uptime+cleanupTime-1)) != 0 || len(l.s.Jobs.Overdue(l.s.Uptime+cleanupTime)) != 1 {
			t.Error("their time does not end after closingTime")
		}
		l.i++
		l.s.ApplyEntry(l.i, &Entry{Idle: cleanupTime})
		l.ok(0, again)
		if got := l.s.Jobs.Get("j").State; got != task.JobExpired {
			t.Errorf("after %T the job is %s", again, got)
		}
	}
}

// Cleanup stages do not run for a job that was cancelled before it started.
func TestCleanupIsSkippedIfJobNeverStarted(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), closingJob(task.WhenAlways, 0, 0), &CancelJob{Job: "j"})
	if got := l.s.Jobs.Get("j").State; got != task.JobCancelled {
		t.Error(got)
	}
}

// cancelledBy adds a job that names who has cancelled it.
func (w laterWork) cancelledBy() {
	w.must(submit("jwhose", stage("main", 1)), &CancelJob{Job: "jwhose", By: "ben@pc"})
}

func TestAJobNamesWhoCancelledItUntilARetry(t *testing.T) {
	for level, want := range map[int]string{Level: "ben@pc", namingWhoCancelled.Level - 1: ""} {
		l := newLedger(t)
		l.ok(0, nodeAt("a", 1, level), submit("j", stage("main", 1)))
		l.ok(0, &CancelJob{Job: "j", By: "ben@pc", Reason: "too slow"}, &CancelJob{Job: "j", By: "anna@nas"})
		j := reread(t, l.s).Jobs.Get("j")
		if j.CancelledBy != want || j.CancelReason != "too slow" {
			t.Errorf("level %d: cancelled by %q with the reason %q", level, j.CancelledBy, j.CancelReason)
		}
		needsLevel := l.s.NeededLevel() == namingWhoCancelled.Level
		if needsLevel != (want != "") {
			t.Errorf("level %d: the state needs level %d", level, l.s.NeededLevel())
		}
		l.ok(0, &RetryJob{Job: "j"})
		if by := l.s.Jobs.Get("j").CancelledBy; by != "" {
			t.Errorf("level %d: the retried job is cancelled by %q", level, by)
		}
	}
}
