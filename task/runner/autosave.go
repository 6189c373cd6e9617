package runner

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/autosave"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/async"
)

// This file connects package autosave to the guard and the ledger.

// autoSaver is the Saver of an attempt with checkpoint_every.
type autoSaver struct {
	*autosave.Saver
	stop func() // ends Run and waits for it; set by runSaver
}

// newSaver returns nil unless the attempt's stage has checkpoint_every.
func (r *Runner) newSaver(a *attempt) *autoSaver {
	rec := a.record
	if rec.CheckpointEvery == 0 {
		return nil
	}
	paths := rec.paths(r.cfg)
	warn := func(ctx context.Context, obstacle task.Obstacle) {
		obstacle.Detail = rec.maskMessage(obstacle.Detail)
		_ = r.cfg.Backend.NoteObstacle(ctx, &a.assignment, obstacle) // it waits for a leader, and without the lease nothing is left to say
	}
	return &autoSaver{Saver: autosave.New(autosave.Config{
		Period:    rec.CheckpointEvery.Duration(),
		Dir:       paths.Saving(),
		Task:      &guardedTask{runner: r, attempt: a},
		Workspace: rec.Workspace,
		Carrier:   r.cfg.Carrier,
		Clock:     r.clock,
		CheckRoom: r.checkRoomForCopy,
		Describe:  r.newCheckpointer(a, &paths).describe,
		Warn:      warn,

		RecipeWords: func() map[string]bool { return recipeWords(files.MarkName + "=" + paths.Dir) },
	}, a.ran.Duration())}
}

// runSaver starts the Saver of an attempt that its guard has got, if it has one. The caller holds mu.
func (r *Runner) runSaver(a *attempt) {
	saver := a.saver.Load()
	if saver == nil || r.closed {
		return
	}
	ctx, cancel := context.WithCancel(r.ctx)
	done := make(chan struct{})
	saver.stop = func() {
		cancel()
		<-done
	}
	r.wg.Go(func() {
		defer close(done)
		saver.Run(ctx)
	})
}

// finishSaving ends the Saver of an ended attempt. If a stop has interrupted the task, it saves the files once more, and returns those that
// the task has deleted.
func (r *Runner) finishSaving(a *attempt, e *guard.Exit, o task.Outcome) []task.DeletedFile {
	saver := a.saver.Load()
	if saver == nil || saver.stop == nil {
		return nil
	}
	saver.stop()
	wasStopped := e.Reason != "" || e.LastLook != nil
	if !wasStopped || a.succeeded(o) {
		return nil
	}
	deleted := saver.Deleted()
	if e.LastLook != nil && !r.mayHaveGoneOn(a) {
		r.saveAfterStop(a, saver, e.LastLook)
	}
	return deleted
}

func (r *Runner) saveAfterStop(a *attempt, saver *autoSaver, last *guard.Look) {
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	r.mu.Lock()
	a.abort = cancel
	r.mu.Unlock()
	r.wg.Go(func() {
		defer cancel()
		for r.hasTimeToSave(a) && async.Sleep(ctx, r.clock, pollInterval) {
		}
	})
	if err := saver.SaveAfterStop(ctx, last); err != nil {
		r.log.Info("the files of a stopped task are not saved, so its earlier checkpoint stays", "execution", a.x, "reason", err)
	}
}

// hasTimeToSave reports whether the save after a stop may go on. A machine that goes away must still report, or its shard would wait for
// the end of the lease.
func (r *Runner) hasTimeToSave(a *attempt) bool {
	r.mu.Lock()
	goesAway := a.stop == task.StopSleep || a.stop == task.StopShutdown
	isLate := goesAway && r.clock.Boot() >= a.stopKill
	r.mu.Unlock()
	_, hasLease := r.cfg.Backend.Lease(a.x)
	return hasLease && !isLate
}

// checkRoomForCopy keeps a copy from filling the disk, which would fail the task's own writes. The copy may use half of the reserve, which
// spaceWatch then frees again.
func (r *Runner) checkRoomForCopy(size int64) error {
	if r.cfg.Room == nil {
		return nil
	}
	free, floor, err := r.cfg.Room.Free()
	if err == nil && free-size < floor/2 {
		return fmt.Errorf("the data disk of %s has no room for a copy of %s. Free space there", r.cfg.NodeName, task.Bytes(size))
	}
	return nil
}

// endingWait delays the first checkpoint that leaves a result behind. A program that has written it just before its end needs no warning.
const endingWait = 5 * time.Second

// describe implements autosave.Config.Describe.
func (c *checkpointer) describe() (workspace.CheckpointRecorder, error) {
	output, err := readOutputFile(c.paths.Output)
	if err != nil {
		return nil, fmt.Errorf("the file $LANJOBS_OUTPUT cannot be saved: %w", err)
	}
	wholeLines := output[:bytes.LastIndexByte(output, '\n')+1]
	if bytes.HasSuffix(output, []byte("\n\x00")) { // Windows PowerShell writes UTF-16
		wholeLines = output
	}
	afterStop := exists(c.paths.Stop)
	return func(ctx context.Context, set *task.CheckpointFiles) error {
		hasWarned := c.unsaved.Kind == task.UnsavedResult // only the Saver uses this checkpointer
		unsaved := c.lookForUnsaved(0)
		mayBeEnding := unsaved.Kind == task.UnsavedResult && !hasWarned && !exists(c.paths.Stop)
		if mayBeEnding && !async.Sleep(ctx, c.clock, endingWait) {
			return ctx.Err()
		}
		_, err := c.backend.Checkpoint(ctx, c.assignment, task.CheckpointSave{Output: wholeLines, Files: set, Unsaved: unsaved, AfterStop: afterStop})
		return err
	}, nil
}

// guardedTask implements autosave.Task.
type guardedTask struct {
	runner   *Runner
	attempt  *attempt
	question int64 // the number of the last look or hold
}

func (t *guardedTask) Look() *guard.Look { return t.look(guard.Message{Op: guard.OpLook}) }

func (t *guardedTask) Hold() *guard.Look { return t.look(guard.Message{Op: guard.OpHold}) }

func (t *guardedTask) look(m guard.Message) *guard.Look {
	t.question = max(t.question+1, int64(t.runner.clock.Boot())) // a restarted node must not take an old answer
	m.From = t.question
	answer, _ := t.runner.askGuard(t.attempt, m)
	return answer.Look
}

func (t *guardedTask) Renew() {
	t.runner.mu.Lock()
	defer t.runner.mu.Unlock()
	t.attempt.send(guard.Message{Op: guard.OpRenewHold, From: t.question})
}

func (t *guardedTask) Release() bool {
	answer, _ := t.runner.askGuard(t.attempt, guard.Message{Op: guard.OpRelease, From: t.question})
	return answer.WasHeld
}
