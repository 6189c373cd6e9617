package transfer

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// saveCheckpoint stores the files of a checkpoint on this machine and a second one, and then has them recorded. Only what a machine lacks is
// copied. Until the record the earlier checkpoint stays whole.
func (a *Attempts) saveCheckpoint(ctx context.Context, w *workspace.Workspace, b workspace.FileSet, m *meter) error {
	defer a.store.Pin(task.Sums(b.Files)...)()
	var changed []*task.File
	var size int64
	for i := range b.Files {
		if f := &b.Files[i]; f.Sum == "" || !a.store.Has(ctx, f.Sum) {
			changed = append(changed, f)
			size += f.Size
		}
	}
	a.room.awaitDelivery(ctx, size, m)
	m.begin(task.Saving, b.Files, 0)
	unpin, err := a.addAll(ctx, w, changed, b)
	defer unpin()
	if err != nil {
		return err
	}
	keep := &transport.KeepRequest{Files: b.Files, CheckpointOf: w.Fence, Replaces: !a.store.Holds(w.Fence)}
	a.store.Hold(w.Fence, task.Sums(b.Files), false)
	err = a.cluster.retryWithoutLeader(ctx, func() error {
		keeper, problem, err := a.copier.copyAs(ctx, w.Ref.Job, keep, onlyInLAN, 0)
		if err != nil {
			return err
		}
		keepers := []task.NodeID{a.cluster.Self}
		if keeper != "" {
			keepers = append(keepers, keeper)
		} else {
			defer a.copier.single.Store(true) // repair copies only files that are recorded
		}
		if problem != "" {
			a.cluster.Log.Warn("cannot make a second copy of a checkpoint's files; will retry", "job", w.Ref.Job, "shard", w.Ref.Shard, "reason", problem)
		}
		return b.Record(ctx, b.Files, keepers)
	})
	if err != nil { // the leader may still record the files, so they stay held
		return cmp.Or(context.Cause(ctx), err)
	}
	a.store.Settle(w.Fence)
	return nil
}

// withCheckpoint returns the inputs of an attempt whose stage may have checkpoint_files. The checkpoint alone decides what the names that
// it covers hold. A task that starts from the beginning must not find them half done either.
func withCheckpoint(w *workspace.Workspace, plan *transport.FileInputsReply) []transport.FileInput {
	set := plan.Checkpoint
	inputs := slices.DeleteFunc(plan.Inputs, func(in transport.FileInput) bool {
		if set != nil {
			return workspace.Covers(set.Patterns, in.Name)
		}
		return in.Saved && !w.HasCheckpoint && workspace.Covers(w.CheckpointFiles, in.Name)
	})
	if set != nil {
		for _, f := range set.Files {
			inputs = append(inputs, transport.FileInput{File: f, Keepers: set.Keepers, Shard: plan.Shard, Saved: true})
		}
	}
	return inputs
}

// errVanished means that a task has deleted a file of its checkpoint during the save.
var errVanished = errors.New("the file was deleted")

// isRewritten reports whether an error of the store means that a file has changed after it was measured.
func isRewritten(err error) bool {
	return errors.Is(err, filestore.ErrWrongSum) || errors.Is(err, io.ErrUnexpectedEOF)
}

// freeAfter is the pause before replaced checkpoints are deleted. It bounds how often a busy machine asks the leader.
const freeAfter = time.Second

// freeCheckpoints deletes the files of replaced checkpoints until ctx ends. It sets no timer while the store has none.
func (s *Service) freeCheckpoints(ctx context.Context) {
	for {
		changed := s.store.CheckpointsChanged()
		again, err := s.store.FreeReplaced(ctx)
		if err != nil {
			s.cluster.Log.Debug("cannot delete the files of replaced checkpoints", "error", err)
			again = time.Minute
		}
		if again == 0 {
			async.Wait(ctx, changed)
		} else {
			async.WaitFor(ctx, s.cluster.Clock, again, changed)
		}
		if !s.cluster.pause(ctx, freeAfter) {
			return
		}
	}
}
