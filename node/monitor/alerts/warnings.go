package alerts

import (
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file reports the warnings of jobs. Such a job may succeed, so no other rule would.

func programsKilled(l *scan) { l.reportWarnings(fsm.WarnKilled) }

func preparationRestarted(l *scan) { l.reportWarnings(fsm.WarnRebooted) }

func successInDoubt(l *scan) { l.reportWarnings(fsm.WarnDoubt) }

// reportWarnings reports the newest job of each name that has a kind of warning, until a job of that name has succeeded without it.
func (l *scan) reportWarnings(kind fsm.WarningKind) {
	isOfKind := func(w fsm.Warning) bool { return w.Kind == kind }
	clean := map[string]*fsm.Job{} // the last such success of each name
	for _, j := range l.finished {
		if j.State.Successful() && !slices.ContainsFunc(j.Warnings, isOfKind) {
			clean[j.Spec.Name] = later(clean[j.Spec.Name], j)
		}
	}
	reported := map[string]bool{}
	for _, j := range slices.Concat(l.live, l.finished) {
		name := j.Spec.Name
		at := slices.IndexFunc(j.Warnings, isOfKind)
		switch {
		case at < 0 || reported[name]:
		case kind == fsm.WarnDoubt && j.Schedule == "": // the command that waits for it, or fetches its results, says so
		case j.State.Final() && later(j, clean[name]) != j:
		case j.State.Final() && l.isExpired(name, j.EndedUptime):
			l.forget(l.rule.name, aboutJob(j))
		default:
			reported[name] = true
			l.add(l.warning(j, j.Warnings[at]))
		}
	}
	for _, al := range l.openAlerts() { // its job may have been deleted or retried
		success := clean[al.Subject.Name()]
		switch {
		case success != nil && success.EndedUptime >= al.Opened:
		case l.isExpired(al.Subject.Name(), al.Opened):
			l.forget(l.rule.name, al.Subject)
		default:
			l.keep(al)
		}
	}
}

// warning returns the problem of a job's warning. It is severe if a service may be down.
func (l *scan) warning(j *fsm.Job, w fsm.Warning) problem {
	stage := &j.Spec.Stages[w.Stage]
	wasService := w.Kind == fsm.WarnKilled && (j.IsCleanup(w.Stage) || stage.LeaveRunning)
	return problem{subject: aboutJob(j), job: j.ID, raise: wasService, describe: func() (string, string) { return l.why.Warning(j, w), warningFix(j, w, stage) }}
}

func warningFix(j *fsm.Job, w fsm.Warning, stage *task.StageSpec) string {
	switch {
	case w.Kind == fsm.WarnRebooted:
		return fmt.Sprintf("Check the result of the job. To run it again after its end: lanjobs retry %s --all", j.ID)
	case w.Kind == fsm.WarnDoubt:
		return fmt.Sprintf("Check the result of the run. To repeat it: lanjobs retry %s --all", j.ID)
	case stage.LeaveRunning:
		return fmt.Sprintf("Start it again: lanjobs retry %s/%s --all", j.ID, stage.Name)
	case j.Schedule != "" && len(j.Stages) == 1:
		return fmt.Sprintf("Start the program by hand. Then add the key: lanjobs schedule edit %s --set leave_running=true", j.Schedule)
	case j.Schedule != "":
		return fmt.Sprintf("Start the program by hand. Then add the key: lanjobs schedule edit %s --set stages.%s.leave_running=true", j.Schedule, stage.Name)
	}
	return fmt.Sprintf("Start the program by hand, and add the key to the job file. Its output: lanjobs logs %s/%s", j.ID, stage.Name)
}
