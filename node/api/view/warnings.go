package view

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/leader/why"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/format/warning"
	"lanjobs/task/policy/repair"
	"lanjobs/task/spec/jobfile"
)

// addWarnings says what may have spoiled the work of a job.
func (v *View) addWarnings(out *apitype.JobView, j *fsm.Job) {
	for _, w := range shownWarnings(j) {
		text := v.Why().Warning(j, w)
		if text == "" {
			continue
		}
		if w.Reported == warning.MayBeLost {
			out.Doubts = append(out.Doubts, text)
			continue
		}
		out.Warnings = append(out.Warnings, text)
		if w.Reported == task.Survivors {
			out.SurvivorWarnings = append(out.SurvivorWarnings, text)
		}
		if why.IsAskedRepeat(j, w) {
			out.AskedWarnings = append(out.AskedWarnings, text)
		}
		if j.IsEarly(w) {
			out.EarlyWarnings = append(out.EarlyWarnings, text)
		}
	}
	if text := why.FailedAfterResume(j); text != "" {
		out.Warnings = append(out.Warnings, text)
	}
	out.Warnings = append(out.Warnings, v.Why().HeldBack(j)...)
}

// shownWarnings returns the warnings of a job, with at most one about dropped files: that of the first stage that does not mean to drop them.
func shownWarnings(j *fsm.Job) (shown []fsm.Warning) {
	isAboutFile := func(w fsm.Warning) bool { return w.Kind == fsm.WarnDroppedFile }
	for _, w := range j.Warnings {
		isNeedless := isAboutFile(w) && (slices.ContainsFunc(shown, isAboutFile) || jobfile.WantsNoResults(&j.Spec.Spec, w.Stage))
		if !isNeedless {
			shown = append(shown, w)
		}
	}
	return shown
}

// droppedByLastRun returns ScheduleView.Warnings. Nobody watches a run at night, and no alert reports these warnings.
func (v *View) droppedByLastRun(s *fsm.Schedule) (texts []string) {
	for _, id := range slices.Backward(s.Recent) {
		run := v.Jobs.Get(id)
		if run == nil || !run.State.Successful() || run.Spec != s.Spec {
			continue
		}
		for _, w := range shownWarnings(run) {
			_, isReported := w.AsReported()
			isDoubt := w.Reported == warning.MayBeLost
			if isReported && !isDoubt || w.Kind == fsm.WarnWithheld {
				texts = append(texts, v.Why().Warning(run, w))
			}
		}
		break
	}
	return texts
}

// maxComparedSpec bounds the bytes of the specs that openAlert compares, because it does so for each row of a list.
const maxComparedSpec = 1 << 20

// openAlert returns JobView.OpenAlert.
func (v *View) openAlert(j *fsm.Job) string {
	if !j.State.Successful() || j.Spec.Home.Project == "" {
		return ""
	}
	alert := v.Alerts.Find(task.RuleJobFailed, task.SubjectJob+task.Subject(j.Spec.Name))
	if alert == nil || alert.AckedBy != "" {
		return ""
	}
	failed := v.Jobs.Get(alert.Job)
	if failed == nil || !failed.State.Final() || failed.EndedUptime > j.EndedUptime {
		return ""
	}
	isSameProject := failed.Spec.Home.Project == j.Spec.Home.Project
	isSmall := len(failed.Spec.JSON)+len(j.Spec.JSON) <= maxComparedSpec
	if !isSameProject || !isSmall || repair.WorkOf(&j.Spec.Spec).Repairs(repair.WorkOf(&failed.Spec.Spec)) {
		return ""
	}
	return alert.ID
}
