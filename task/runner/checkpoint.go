package runner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/endpoint"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/runner/workspace"
)

// checkpointer saves the checkpoints of one attempt, with their files and output lines. It looks what a checkpoint leaves behind, and then
// refuses it or tells the ledger.
type checkpointer struct {
	record      *record
	assignment  *task.Assignment
	paths       *files.Paths
	backend     endpoint.Backend
	carrier     workspace.Carrier
	clock       task.Clock
	saver       *atomic.Pointer[autoSaver]
	hasLostStep func() bool // asks the guard
	baseline    *workspace.Baseline
	refusal     *atomic.Pointer[task.Warning]

	mu       sync.Mutex    // held while it looks
	unsaved  task.Unsaved  // the worst so far
	nextLook time.Duration // by Clock.Awake
}

func (r *Runner) newCheckpointer(a *attempt, paths *files.Paths) *checkpointer {
	hasLostStep := func() bool {
		answer, _ := r.askGuard(a, guard.Message{Op: guard.OpSteps, From: int64(r.clock.Boot())})
		return answer.HasLostStep
	}
	return &checkpointer{record: a.record, assignment: &a.assignment, paths: paths, backend: r.cfg.Backend, carrier: r.cfg.Carrier, clock: r.clock, saver: &a.saver,
		hasLostStep: hasLostStep, baseline: &a.baseline, refusal: &a.refusal}
}

// watchCheckpointFiles lets the endpoint of each running task watch its file LANJOBS_CHECKPOINT. Most short tasks end between two calls.
func (r *Runner) watchCheckpointFiles() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range r.attempts {
		if a.started && !a.ended && a.endpoint != nil {
			a.endpoint.WatchCheckpointFile()
		}
	}
}

// save stores a checkpoint with a text, and returns when the ledger has it.
func (c *checkpointer) save(ctx context.Context, req taskclient.CheckpointRequest) (reply taskclient.CheckpointReply, err error) {
	saver := c.saver.Load()
	if saver == nil && !req.AtStop {
		if err := c.refuseLostStep(ctx); err != nil {
			return reply, err
		}
	}
	if saver == nil {
		return c.saveNow(ctx, req.Text)
	}
	if len(req.Text) > 0 {
		return reply, task.NewProblem(task.ErrInvalid, "with checkpoint_every, a checkpoint cannot have a text, which would not fit the files of the next automatic save",
			"write the text into one of the checkpoint_files, or remove checkpoint_every")
	}
	saver.Exclude(func() { reply, err = c.saveNow(ctx, nil) })
	return reply, err
}

func (c *checkpointer) saveNow(ctx context.Context, text []byte) (reply taskclient.CheckpointReply, err error) {
	if err := c.refuseLeftFiles(); err != nil {
		return reply, err
	}
	c.refusal.Store(nil)
	save := task.CheckpointSave{Data: text, Unsaved: c.lookForUnsaved(len(text))}
	save.AfterStop = c.record.CheckpointEvery != 0 && exists(c.paths.Stop)
	switch last := c.backend.LastCheckpoint(c.assignment); {
	case !c.mayBeCutShort():
	case last == nil: // nothing tells whether a step has ended, and a task that saves only when it is stopped must get on
		save.Unsaved.Kind = max(save.Unsaved.Kind, task.UnsavedStep)
	case bytes.Equal(text, last.Data):
		return taskclient.CheckpointReply{Seq: last.Seq, Note: keptEarlier}, nil
	}
	save.Output, err = readOutputFile(c.paths.Output)
	if err != nil {
		return reply, task.NewProblem(task.ErrInvalid, fmt.Sprintf("the file $LANJOBS_OUTPUT cannot be saved: %v", err), "")
	}
	record := func(ctx context.Context, set *task.CheckpointFiles) (err error) {
		if set != nil {
			set.Revived = c.record.Workspace.ReviewRevived()
		}
		save.Files = set
		reply.Seq, err = c.backend.Checkpoint(ctx, c.assignment, save)
		return err
	}
	if c.record.savesCheckpointFiles() {
		err = c.record.Workspace.SaveCheckpoint(ctx, c.carrier, record)
	} else {
		err = record(ctx, nil)
	}
	if journal, isInTheWay := errors.AsType[*workspace.UnsavedJournalError](err); isInTheWay {
		save.Unsaved = task.Unsaved{Kind: task.UnsavedJournal, File: journal.Name}
		err = c.record.Workspace.SaveCheckpointWithoutJournals(ctx, c.carrier, record)
	}
	return reply, err
}

// keptEarlier tells a task why its files were not saved.
const keptEarlier = "the earlier checkpoint stays: the task was told to stop and gives the same text again, so its files may hold a half-done step"

// mayBeCutShort reports whether a stop may have cut a step that writes the checkpoint's files. A trap that saves the old position once more
// would then store it with files that are ahead.
func (c *checkpointer) mayBeCutShort() bool {
	hasPosition := c.record.savesCheckpointFiles() && c.record.CheckpointEvery == 0
	return hasPosition && c.record.OnStop != task.OnStopTrust && exists(c.paths.Stop)
}

// A look that takes longer than quickLook is followed by a rest that is restPerLook times as long. So looking costs a task with thousands
// of files at most 1 % of its time.
const (
	quickLook   = 5 * time.Millisecond
	restPerLook = 100
)

// lookForUnsaved returns the worst that this or an earlier checkpoint of the attempt leaves behind.
func (c *checkpointer) lookForUnsaved(textSize int) task.Unsaved {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.record.SavesOutput && !c.record.savesCheckpointFiles() { // refuseLeftFiles has looked, or the stage has checkpoint_files: []
		return task.Unsaved{}
	}
	w, began := c.record.Workspace, c.clock.Awake()
	isResting := began < c.nextLook && !exists(c.paths.Stop)
	if w == nil || len(w.Results)+len(w.Reports) == 0 || c.unsaved.Kind == task.UnsavedResult || isResting {
		return c.unsaved
	}
	if name := w.UnsavedResult(); name != "" && task.BadFileName(name) == "" {
		c.unsaved = task.Unsaved{Kind: task.UnsavedResult, File: name}
	}
	if c.unsaved.Kind == 0 && c.record.CheckpointEvery == 0 { // an automatic save may meet any temporary file
		if name := w.UnsavedWork(textSize); name != "" {
			c.unsaved = task.Unsaved{Kind: task.UnsavedWork, File: name}
		}
	}
	if took := c.clock.Awake() - began; took > quickLook {
		c.nextLook = began + restPerLook*took
	}
	return c.unsaved
}

// readOutputFile returns the content of a LANJOBS_OUTPUT file, or nil if the task has not made one.
func readOutputFile(path string) ([]byte, error) {
	data, err := files.ReadRegular(path, task.MaxOutputFileBytes)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case errors.Is(err, task.ErrTooLarge):
		return nil, fmt.Errorf("it has more than %d bytes, and outputs can have at most %d: save the data in a file and use the file's name as the output",
			task.MaxOutputFileBytes, task.MaxShardOutputBytes)
	}
	return data, err
}

// restoreOutput gives an attempt the output lines of its checkpoint, which may be nil. It writes in place, so that the file keeps its owner.
func restoreOutput(p files.Paths, cp *task.Checkpoint) error {
	if cp == nil || len(cp.Output) == 0 {
		return nil
	}
	return os.WriteFile(p.Output, cp.Output, 0o600)
}
