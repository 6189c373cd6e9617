package runner

import (
	"context"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/warning"
	"lanjobs/task/text/paste"
)

// This file refuses the checkpoints from which a task would resume wrongly. See "a checkpoint includes its files" in docs/internals/laws.md.

// refusesLeftFiles reports whether a checkpoint is refused if it would leave files behind. With checkpoint_every that would gain nothing,
// because the next automatic save leaves them behind too. With checkpoint_files: [], the script has said that it makes its files again.
func (r *record) refusesLeftFiles() bool {
	return !r.isLenient() && r.CheckpointEvery == 0 && (r.NamesNoFiles || r.savesCheckpointFiles())
}

func (r *record) savesCheckpointFiles() bool {
	return r.Workspace != nil && len(r.Workspace.CheckpointFiles) > 0
}

// noteBaseline notes the files with which a task starts. It reads the folder only if the job has put something there.
func (a *attempt) noteBaseline(hasSmallFiles bool) {
	hasFiles := hasSmallFiles || a.record.Workspace != nil
	if hasFiles && a.record.refusesLeftFiles() {
		a.baseline.NoteAll(a.record.folder())
	}
}

// refuseLeftFiles returns an error if the next attempt would lack a file that the task has written. It looks at each call, because a task
// would resume from a checkpoint that has slipped through.
func (c *checkpointer) refuseLeftFiles() error {
	if !c.record.refusesLeftFiles() {
		return nil
	}
	const limit = maxNamedFiles + 1
	var others []string
	if c.record.NamesNoFiles {
		others = c.record.folder().FilesLeftBehind(c.baseline, limit)
		if len(others) == 0 {
			return nil
		}
	}
	results := c.record.folder().ResultsLeftBehind(c.baseline, limit)
	others = slices.DeleteFunc(others, func(name string) bool { return slices.Contains(results, name) })
	left := task.Map(slices.Concat(results, others), func(name string) string { return strings.ToValidUTF8(name, "?") })
	if len(left) == 0 {
		return nil
	}
	hint := "name its results, and all files that it needs to resume, in the key checkpoint_files; or write them only after the last checkpoint"
	if len(results) == 0 {
		hint = "name the files that it needs to resume in the key checkpoint_files; if it needs none, set checkpoint_files: [], or add --set 'checkpoint_files=[]'"
	}
	c.refusal.Store(&task.Warning{Kind: warning.FileLeftBehind, Name: left[0]})
	return task.NewProblem(task.ErrInvalid, "the checkpoint is refused: the task has written "+listFirstFiles(left)+", which it would lack after it resumes", hint)
}

// maxNamedFiles is how many files a refusal names.
const maxNamedFiles = 5

func listFirstFiles(names []string) string {
	list := strings.Join(task.Map(names[:min(len(names), maxNamedFiles)], task.ShowFile), ", ")
	if len(names) > maxNamedFiles {
		return list + " and more"
	}
	return list
}

var errLostStep = task.NewProblem(task.ErrInvalid, "the earlier checkpoint stays: the stop has ended a step of the task, which may be only half done",
	"if this call saves only finished work, write "+paste.Command("lanjobs task checkpoint --at-stop"))

// refuseLostStep protects a task that does not check how its steps end, and would save one that the stop signal has killed as done.
func (c *checkpointer) refuseLostStep(ctx context.Context) error {
	isTrusted := c.record.OnStop == task.OnStopTrust && !c.record.isLenient()
	if isTrusted || !exists(c.paths.Stop) || !c.hasLostStep() {
		return nil
	}
	if ctx.Err() == nil { // otherwise the signal has killed the caller itself
		c.refusal.Store(&task.Warning{Kind: warning.StepLost})
	}
	return errLostStep
}

// checkpointWarnings returns a warning if the last checkpoint of an ended attempt was refused. A task that has failed by itself needs none:
// it has not ignored the refusal, which is in its log.
func (a *attempt) checkpointWarnings() []task.Warning {
	refusal := a.refusal.Load()
	if refusal == nil {
		return nil
	}
	if o := outcomeOf(a.exit); o.End == task.EndExited && a.failed(o) {
		return nil
	}
	return []task.Warning{*refusal}
}
