package await

import (
	"context"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/guess"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/jobwork/loader"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/recipe"
)

// LackWatch tells which files a failed task has lacked. It speaks once for each job, at the first attempt that shows it.
type LackWatch struct {
	Call *command.Call
	// Specs are the jobs that this command has submitted. Any other spec is requested from the cluster.
	Specs []*task.Spec
	// Say, if set, prints the findings. Otherwise each is printed with the key of a job file that fixes it.
	Say func([]guess.Finding)

	stored map[task.JobID]*task.Spec // nil for a spec that cannot be read
	late   []func()                  // the messages about jobs that have ended
}

// Watch adds the watch to a display. Call Finish when the display has ended.
func (w *LackWatch) Watch(ctx context.Context, d follow.Display) follow.Display {
	if w.Call.Screen.Quiet {
		return d
	}
	return follow.WithFailedAttempts(d, func(j *apitype.JobView, item string, a *apitype.AttemptView) bool { return w.look(ctx, j, item, a) })
}

// Finish prints what was found when a job had already ended, so that it follows the output of the tasks.
func (w *LackWatch) Finish() {
	for _, say := range w.late {
		say()
	}
	w.late = nil
}

// look reports whether it has found what an attempt has lacked.
func (w *LackWatch) look(ctx context.Context, j *apitype.JobView, item string, a *apitype.AttemptView) bool {
	failure, mayLack := failureOf(item, a)
	if !mayLack {
		return false
	}
	spec := w.specOf(ctx, j)
	if spec == nil || spec.BuiltIn {
		return false
	}
	job := &guess.Job{Spec: spec, Cluster: func() guess.Cluster { return guess.Cluster{} }}
	found := job.Lacking(failure)
	if len(found) == 0 {
		return false
	}
	say := func() { w.say(job, found) }
	if j.State.Final() {
		w.late = append(w.late, say)
	} else {
		say()
	}
	return true
}

func (w *LackWatch) say(job *guess.Job, found []guess.Finding) {
	if w.Say != nil {
		w.Say(found)
		return
	}
	for _, note := range job.Notes(found) {
		w.Call.Report.Note("lanjobs: %s: %s", job.Spec.Name, note)
	}
}

// failureOf converts an attempt to facts for the guess. mayLack is false if it has ended for another reason, such as a timeout.
func failureOf(item string, a *apitype.AttemptView) (failure guess.Failure, mayLack bool) {
	failure = guess.Failure{Stage: a.Stage, Item: item, Output: a.Tail}
	switch a.State {
	case task.ShardFailed.String():
		return failure, true
	case string(task.EndStartFailed):
		failure.Output = a.Reason
		return failure, true
	case string(task.EndSetupFailed):
		failure.InSetup = true
		return failure, a.Tail != ""
	case string(task.EndBadResults): // a script may go on after a command that has failed
		return failure, a.Tail != ""
	}
	return failure, false
}

// specOf returns the spec of a job, or nil.
func (w *LackWatch) specOf(ctx context.Context, j *apitype.JobView) *task.Spec {
	at := slices.IndexFunc(w.Specs, func(spec *task.Spec) bool { return spec.Name == j.Name })
	if at >= 0 {
		return w.Specs[at]
	}
	if w.stored == nil {
		w.stored = map[task.JobID]*task.Spec{}
	}
	if _, isRead := w.stored[j.ID]; !isRead {
		w.stored[j.ID] = w.readSpec(ctx, j.ID)
	}
	return w.stored[j.ID]
}

// readSpec returns a stored spec, or nil. The cluster has only a hash of the job's folder, so Dir is set only if that is the current one.
func (w *LackWatch) readSpec(ctx context.Context, id task.JobID) *task.Spec {
	spec, err := w.Call.API.Try(ctx, apitype.GetJobSpec.At(id))
	if err != nil {
		return nil // a viewer may not read it
	}
	here := w.Call.Input.Dir
	if origin.Of(spec).Kind == origin.JobFile && spec.Home.Project == loader.ProjectOf(here) {
		spec.Dir = here
	}
	_, hasNameOfRecipe := recipe.Text(spec.Name)
	spec.BuiltIn = hasNameOfRecipe && len(spec.Params) > 0
	return spec
}
