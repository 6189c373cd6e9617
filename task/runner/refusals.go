package runner

import (
	"context"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/warning"
	"lanjobs/task/text/paste"
)

// This file refuses the checkpoints from which a task would resume wrongly. See "a checkpoint includes its files" in docs/internals/laws.md.

// refusesLeftFiles reports whether a checkpoint is refused if it would leave files behind. With checkpoint_every that would gain nothing,
// because the next automatic save leaves them behind too.
func (r *record) refusesLeftFiles() bool {
	return r.Strict && r.CheckpointEvery == 0 && (r.NamesNoFiles || r.savesCheckpointFiles())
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
	find := c.record.folder().ResultLeftBehind
	hint := "name it in checkpoint_files too, or write it only after the last checkpoint"
	if c.record.NamesNoFiles {
		find = c.record.folder().FileLeftBehind
		hint = "name it in the key checkpoint_files; if the task needs no files to resume, set checkpoint_files: [], or add --set 'checkpoint_files=[]'"
	}
	name := strings.ToValidUTF8(find(c.baseline), "?")
	if name == "" {
		return nil
	}
	c.refusal.Store(&task.Warning{Kind: warning.FileLeftBehind, Name: name})
	return task.NewProblem(task.ErrInvalid, "the checkpoint is refused: the task has written "+task.ShowFile(name)+", which it would lack after it resumes", hint)
}

var errLostStep = task.NewProblem(task.ErrInvalid, "the earlier checkpoint stays: the stop has ended a step of the task, which may be only half done",
	"if this call saves only finished work, write "+paste.Command("lanjobs task checkpoint --at-stop"))

// refuseLostStep protects a task that does not check how its steps end, and would save one that the stop signal has killed as done.
func (c *checkpointer) refuseLostStep(ctx context.Context) error {
	isTrusted := c.record.Strict && c.record.OnStop == task.OnStopTrust
	if isTrusted || !exists(c.paths.Stop) || !c.hasLostStep() {
		return nil
	}
	if c.record.Strict && ctx.Err() == nil { // otherwise the signal has killed the caller itself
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
