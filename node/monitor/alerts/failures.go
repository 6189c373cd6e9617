package alerts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/leader/why"
	"lanjobs/task"
	"lanjobs/task/policy/repair"
	"lanjobs/task/text/wording"
)

// failureExpires is how long an alert about a failed, unscheduled job stays open. Most such jobs never run again, so nothing else would
// close it.
const failureExpires = 7 * task.Day

// jobFailed reports each name under which some work has failed and has not succeeded since.
func jobFailed(l *scan) {
	failures := l.unmended()
	for _, f := range l.State.Alerts.Failing { // these include jobs that were deleted, or run again
		if !slices.ContainsFunc(failures, func(o fsm.FailedJob) bool { return o.Name == f.Name }) && !l.ended(f.Job) {
			failures = append(failures, f)
		}
	}
	for _, f := range failures {
		j := l.State.Jobs.Get(f.Job)
		isUnwanted := j != nil && l.hasLostSchedule(j)
		if isUnwanted || l.isExpired(f.Name, f.At) {
			l.forget(failedRule, task.SubjectJob+task.Subject(f.Name))
			continue
		}
		l.add(l.failure(f, j))
	}
	for _, al := range l.openAlerts() {
		j, st := l.State.Jobs.Get(al.Job), l.health[al.Subject.Name()]
		if j != nil && j.Seen {
			l.forget(failedRule, al.Subject)
		}
		if j == nil && st != nil && !l.succeededSinceAlert(st, al) { // an excused run may have taken its place among the failing jobs
			l.keep(al)
		}
	}
}

// isExpired reports whether a failure is too old for an alert. That of a schedule never is.
func (l *scan) isExpired(name string, at task.Millis) bool {
	return l.health[name] == nil && l.Uptime-at >= failureExpires
}

// failure returns the problem of a failed job. j is nil if the job was deleted.
func (l *scan) failure(f fsm.FailedJob, j *fsm.Job) problem {
	st := l.health[f.Name]
	p := problem{subject: task.SubjectJob + task.Subject(f.Name), job: f.Job, raise: st != nil}
	if j == nil {
		p.describe = func() (string, string) { return f.Name + " failed", "lanjobs ls --name " + f.Name }
		p.known = st != nil && l.isTold(st)
		return p
	}
	p.isNews = l.isNewFailure(j)
	if stage, only := onlyCleanupFailed(j); only && !l.hasToldOfAnother(j) { // otherwise cleanup_failed says it
		p.raise = true
		p.describe = func() (string, string) { return l.describeCleanup(j, stage) }
		return p
	}
	if st != nil && failedToStart(j) { // it is no news if people know that runs hang, or are missed
		p.known = st.isOverdue || l.isTold(st)
	}
	fix := fmt.Sprintf("lanjobs logs %s   Run it again: lanjobs retry %[1]s", j.ID)
	if j.Spec.IsExec() || why.HasTaskOverLimit(j) {
		fix = fmt.Sprintf("lanjobs logs %s", j.ID)
	}
	if al := l.State.Alerts.Find(failedRule, p.subject); al != nil && l.hasOtherSuccess(j) {
		fix = fmt.Sprintf("A later job has succeeded with other inputs. If that has fixed it: lanjobs alerts ack %s   Otherwise: lanjobs logs %s", al.ID, j.ID)
		p.changes = true
	}
	p.describe = func() (string, string) { return f.Name + " " + l.why.Failure(j), fix }
	return p
}

// hasLostSchedule reports whether a job is a run of a schedule that was removed. Nobody wants that work to be done again.
func (l *scan) hasLostSchedule(j *fsm.Job) bool {
	if j.Schedule == "" {
		return false
	}
	sc := l.State.Schedules.Get(j.Schedule)
	if sc == nil {
		return true
	}
	// A new schedule may have the old name. The times alone prove nothing, because the clock may have been set back.
	return j.Submitted < sc.Created && !slices.Contains(sc.Recent, j.ID)
}

// isNewFailure reports whether a job has failed after the one that the open alert of its name is about, and at other work.
func (l *scan) isNewFailure(j *fsm.Job) bool {
	al := l.State.Alerts.Find(failedRule, aboutJob(j))
	if al == nil {
		return false
	}
	known := l.State.Jobs.Get(al.Job)
	if known == nil || j.EndedUptime <= max(known.StartedUptime, known.EndedUptime) { // a retry has no end yet
		return false
	}
	isSameSchedule := isOrdinaryRun(j) && isOrdinaryRun(known)
	return !isSameSchedule && !l.works.of(j.Spec).Repairs(l.works.of(known.Spec))
}

// ended reports whether a job is stored, has ended, and is among those that unmended looks at. A retry that was cancelled has fixed nothing.
func (l *scan) ended(id task.JobID) bool {
	j := l.State.Jobs.Get(id)
	return j != nil && j.State.Final() && j.State != task.JobCancelled && !j.FailedOnlyByCancel() && j.Seq >= l.oldestSeq
}

// unmended returns for each name the latest failed job whose work has not succeeded since. The name alone does not say what the work
// is: one job file is often submitted for several folders.
func (l *scan) unmended() (out []fsm.FailedJob) {
	var failed []*fsm.Job
	names := map[string]bool{}
	for _, j := range l.finished {
		switch {
		case !hasFailed(j) || l.sleptThrough(j) || l.failedOnlyByCancel(j):
		case !j.Seen && j.Spec.Parent.Job == "": // a launcher fails with its child, and one alert is enough
			failed, names[j.Spec.Name] = append(failed, j), true
		}
	}
	for _, al := range l.State.Alerts.List { // a retry has not fixed anything until it has succeeded
		if j := l.State.Jobs.Get(al.Job); al.Open() && al.Rule == failedRule && j != nil && !j.State.Final() {
			failed, names[j.Spec.Name] = append(failed, j), true
		}
	}
	succeeded := l.successesOf(names)
	latest := map[string]*fsm.Job{}
	for _, j := range failed {
		if !j.State.Final() || !l.isRepaired(j, succeeded) {
			latest[j.Spec.Name] = later(latest[j.Spec.Name], j)
		}
	}
	for _, j := range failed {
		if at := j.EndedUptime; latest[j.Spec.Name] == j {
			if !j.State.Final() {
				at = l.Uptime
			}
			out = append(out, fsm.FailedJob{Name: j.Spec.Name, Job: j.ID, At: at})
		}
	}
	return out
}

// failedOnlyByCancel reports whether a job has failed only because a person has cancelled tasks of it, or of the child that it has launched.
func (l *scan) failedOnlyByCancel(j *fsm.Job) bool {
	children := l.State.Jobs.Children(j)
	passesItOn := j.State == task.JobFailed && len(children) > 0 && children[0].FailedOnlyByCancel()
	return passesItOn || j.FailedOnlyByCancel()
}

// successes has the successful jobs by the keys of their work, and the latest of each schedule. A schedule stays the same work when it is edited.
type successes struct {
	byWork     map[repair.Key][]*fsm.Job
	bySchedule map[string]*fsm.Job
}

// successesOf returns the successes of the jobs with some names.
func (l *scan) successesOf(names map[string]bool) successes {
	s := successes{map[repair.Key][]*fsm.Job{}, map[string]*fsm.Job{}}
	for _, j := range l.finished {
		if !names[j.Spec.Name] || !j.State.Successful() || j.FailedOnlyByCancel() {
			continue
		}
		for _, key := range l.works.of(j.Spec).Keys() {
			s.byWork[key] = append(s.byWork[key], j)
		}
		if isOrdinaryRun(j) {
			s.bySchedule[j.Schedule] = later(s.bySchedule[j.Schedule], j)
		}
	}
	return s
}

// isOrdinaryRun reports whether a job is a run of a schedule, with the values that the schedule had then.
func isOrdinaryRun(j *fsm.Job) bool {
	return j.Schedule != "" && !strings.HasSuffix(j.Nominal, task.WithOtherValues)
}

// isRepaired reports whether a success after a failed job stands for its work.
func (l *scan) isRepaired(failed *fsm.Job, s successes) bool {
	if later(s.bySchedule[failed.Schedule], failed) != failed {
		return true
	}
	work := l.works.of(failed.Spec)
	repairs := func(j *fsm.Job) bool { return later(j, failed) == j && l.works.of(j.Spec).Repairs(work) }
	return slices.ContainsFunc(work.Keys(), func(key repair.Key) bool { return slices.ContainsFunc(s.byWork[key], repairs) })
}

// hasOtherSuccess reports whether the job file of a failed job has succeeded since, which only a person can take for a repair.
func (l *scan) hasOtherSuccess(failed *fsm.Job) bool {
	project := failed.Spec.Home.Project
	return project != "" && slices.ContainsFunc(l.finished, func(j *fsm.Job) bool {
		isSameFile := j.Spec.Name == failed.Spec.Name && j.Spec.Home.Project == project
		return isSameFile && j.State.Successful() && later(j, failed) == j
	})
}

// later returns the job that has ended later. Either may be nil.
func later(a, b *fsm.Job) *fsm.Job {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	if cmp.Or(cmp.Compare(b.EndedUptime, a.EndedUptime), cmp.Compare(b.Seq, a.Seq)) > 0 {
		return b
	}
	return a
}

// missedRuns is after how many runs in a row a machine that a scheduled broadcast did not reach is an alert.
const missedRuns = 3

// machineMissed reports schedules whose latest runs have all ended without one of their machines, for example a backup of a laptop.
func machineMissed(l *scan) {
	for _, sc := range l.State.Schedules.All() {
		if sc.Paused {
			l.forget(l.rule.name, aboutSchedule(sc))
			continue
		}
		var names []string
		for _, n := range l.members {
			if l.runsWithout(sc, n.Info.ID) >= missedRuns && !l.isShortTimeOff(sc, n) {
				names = append(names, n.Name())
			}
		}
		if len(names) > 0 {
			l.report(aboutSchedule(sc), fmt.Sprintf("%s has not run on %s for %d runs or more", sc.Name, wording.FirstFew(names, 5, ", "), missedRuns),
				fmt.Sprintf("Start or wake %s, then: lanjobs schedule trigger %s", names[0], sc.Name))
		}
	}
}

// isShortTimeOff reports whether a machine is part-time, and has taken part in a schedule lately.
func (l *scan) isShortTimeOff(sc *fsm.Schedule, n *fsm.Node) bool {
	if !isPartTime(n) {
		return false
	}
	if al := l.State.Alerts.Find("machine_missed", aboutSchedule(sc)); al != nil && n.Online && n.Care.Changed > al.Opened {
		return false // it is back, but has not run yet
	}
	for _, j := range l.finished {
		if j.Schedule != sc.Name {
			continue
		}
		if !j.LeftOut(n.Info.ID) {
			return true
		}
		if l.Uptime-j.SubmittedUptime >= longWeekend {
			return false
		}
	}
	// Older runs may have been deleted.
	return n.Online || l.Uptime-n.Care.Changed < longWeekend
}

// runsWithout counts the latest finished runs of a schedule in which a machine's shard never started.
func (l *scan) runsWithout(sc *fsm.Schedule, node task.NodeID) (runs int) {
	for _, id := range slices.Backward(sc.Recent) {
		j := l.State.Jobs.Get(id)
		switch {
		case j == nil:
			return runs
		case !j.State.Final():
		case !j.LeftOut(node):
			return runs
		default:
			runs++
		}
	}
	return runs
}
