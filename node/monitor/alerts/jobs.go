package alerts

import (
	"cmp"
	"fmt"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/text/duration"
)

func aboutJob(j *fsm.Job) task.Subject { return task.SubjectJob + task.Subject(j.Spec.Name) }

const (
	slowTimes = 3
	minDelay  = 10 * task.Minute // a job counts as slow only if it exceeds its usual run time by this much
)

// slowLimit returns the longest time that is not slow for a job with a usual run time.
func slowLimit(usual task.Millis) task.Millis { return max(slowTimes*usual, usual+minDelay) }

func jobSlow(l *scan) {
	l.keepWhile(func(j *fsm.Job) bool { return !j.State.Final() })
	l.reportSlowRuns()
	looked := 0
	for _, j := range l.live {
		if j.State != task.JobRunning || j.IsHeld() || l.Uptime-j.StartedUptime <= minDelay || l.isScheduled(j) {
			continue
		}
		looked++
		if looked > maxFound {
			return
		}
		lasted := l.Uptime - max(j.StartedUptime, l.lastReturn(j))
		usual, runs := l.usual(j)
		if runs >= 2 && lasted-l.State.FrozenTime(j) > slowLimit(usual) && !l.isExcused(j) {
			l.add(problem{subject: aboutJob(j), job: j.ID, describe: func() (string, string) {
				return fmt.Sprintf("%s has run for %s; the last runs took %s at most", j.Spec.Name, duration.Long(lasted.Seconds()), duration.Long(usual.Seconds())),
					fmt.Sprintf("lanjobs logs %s   Stop it: lanjobs cancel %s", j.ID, j.ID)
			}})
		}
	}
}

// keepWhile keeps the open alerts about jobs that are slow or wait while that lasts. A job that fails has resolved nothing.
func (l *scan) keepWhile(lasts func(*fsm.Job) bool) {
	for _, al := range l.openAlerts() {
		j, st := l.State.Jobs.Get(al.Job), l.health[al.Subject.Name()]
		switch {
		case st != nil && (j == nil || l.isScheduled(j)):
			l.keepEarlyAlert(al, st, j != nil && lasts(j))
		case j != nil && lasts(j):
			l.keep(al)
		case j != nil && hasFailed(j):
			l.forget(al.Rule, al.Subject)
		}
	}
}

// isScheduled reports whether a job works for a schedule that exists. Such a job is judged by its stillness.
func (l *scan) isScheduled(j *fsm.Job) bool {
	run := plan.RunOf(l.State, j)
	return run != nil && l.health[run.Schedule] != nil
}

// usual returns the longest run time among the recent successful runs of the same job file, and the number of these runs.
func (l *scan) usual(j *fsm.Job) (longest task.Millis, runs int) {
	for _, old := range l.jobs {
		if old.Spec.Digest == j.Spec.Digest && old.State == task.JobSucceeded && !old.IsIdleLauncher() {
			longest, runs = max(longest, old.EndedUptime-old.StartedUptime), runs+1
		}
	}
	return longest, runs
}

// maxWaiting limits how many waiting jobs an alert rule examines.
const maxWaiting = 100

func jobWaiting(l *scan) {
	l.keepWhile(func(j *fsm.Job) bool { return j.State == task.JobPending && !j.Paused || isReady(j) })
	l.reportUnservedRuns()
	looked := 0
	for j := range l.State.EachReady {
		if j.Active() == 0 && !l.isScheduled(j) && !l.why.WaitsForFaster(j) {
			l.add(problem{subject: aboutJob(j), job: j.ID, describe: func() (string, string) { return l.describeWait(j.Spec.Name, j) }})
		}
		looked++
		if looked >= maxWaiting {
			break
		}
	}
}

func (l *scan) describeWait(name string, j *fsm.Job) (text, fix string) {
	return name + " waits: " + cmp.Or(l.why.Note(j), "no machine has taken it"), "lanjobs show " + string(j.ID) + " --why"
}

func backlog(l *scan) {
	moves, waits := map[string]bool{}, map[string]bool{}
	l.leased(func(j *fsm.Job, ls *fsm.Lease, sh *fsm.Shard) {
		moves[j.Queue()] = moves[j.Queue()] || sh.Worked(l.Now) < 15*task.Minute || l.State.IsFrozen(ls)
	})
	for _, j := range l.live {
		isWaiting := j.State == task.JobPending && !j.Paused && !l.isScheduled(j)
		waits[j.Queue()] = waits[j.Queue()] || isWaiting
	}
	for _, q := range l.State.Queues {
		if !q.Paused && q.Room() == 0 && waits[q.Name] && !moves[q.Name] {
			l.report(task.SubjectQueue+task.Subject(q.Name), "jobs wait in the queue "+q.Name+", which is full and starts nothing",
				fmt.Sprintf("See the jobs in the queue: lanjobs ls --queue %s   Run more at once: lanjobs queue set %[1]s --max %d", q.Name, q.Max+1))
		}
	}
}

// leased calls f for each shard that is currently leased to a machine.
func (l *scan) leased(f func(*fsm.Job, *fsm.Lease, *fsm.Shard)) {
	l.State.Leases.Each(func(ls *fsm.Lease) {
		j := l.State.Jobs.BySeq(ls.Seq)
		f(j, ls, j.Shard(ls.Ref.Stage, ls.Ref.Shard))
	})
}

// attempts adds up the recent attempt counts of all jobs. It leaves out jobs that fail: each of them has its own alert, or lanjobs run
// shows the failures.
func (l *scan) attempts() (sum attempts) {
	leftOut := map[string]bool{}
	for _, j := range l.jobs {
		isRecent := !j.State.Final() || l.Uptime-j.EndedUptime <= attemptMinutes*task.Minute
		isShown := j.Spec.HasReader() && j.Dead() > 0
		if isRecent && (hasFailed(j) || isShown) {
			leftOut[j.Spec.Name] = true
		}
	}
	for name, a := range l.Recent.attempts {
		if !leftOut[name] && !l.exists[key{failedRule, task.SubjectJob + task.Subject(name)}] {
			sum.add(a)
		}
	}
	return sum
}

const whyAttemptsEnd = "See how the attempts ended: lanjobs events --kind lease.release,lease.expire"

func failureRate(l *scan) {
	a := l.attempts()
	isHigh := a.all >= 20 && 5*a.failed > a.all
	staysHigh := l.open("failure_rate", "") && 10*a.failed > a.all
	if isHigh || staysHigh {
		l.report("", "many attempts fail", whyAttemptsEnd)
	}
}

func retries(l *scan) {
	isExplained := l.exists[key{rule: "failure_rate"}] || len(l.lost) > 0 || l.isClassroomSwitched()
	if l.attempts().repeated > 50 && !isExplained {
		l.report("", "many attempts have to be repeated", whyAttemptsEnd)
	}
}
