package fsm

import (
	"bytes"
	"slices"

	"lanjobs/task"
)

// This file keeps the checkpoint before a stop's save, because a handler that crashes while it writes leaves a state that nothing can read.
// A failure does not show whether the checkpoint is its cause. So a shard goes back only when it would otherwise fail permanently.

// EarlierCheckpoint is a checkpoint that a stop's save has replaced. It needs task.EarlierCheckpoints.
type EarlierCheckpoint struct {
	Data    []byte
	Output  []byte
	Files   *task.CheckpointFiles
	Unsaved task.Unsaved
	InUse   bool // attempts start from it, until one fails or stores a checkpoint
}

// ResumesFrom returns the checkpoint that the shard's next attempt gets, or nil. It has the number of the last one, so that numbers only grow.
func (sh *Shard) ResumesFrom() *task.Checkpoint {
	x := sh.extra()
	if x.isGoingBack() {
		return &task.Checkpoint{Seq: x.Checkpoint.Seq, Data: x.Earlier.Data, Output: x.Earlier.Output}
	}
	return sh.Checkpoint()
}

// ResumesWith returns the files that belong to ResumesFrom, or nil.
func (sh *Shard) ResumesWith() *task.CheckpointFiles {
	x := sh.extra()
	if x.isGoingBack() {
		return x.Earlier.Files
	}
	return x.CheckpointFiles
}

func (x *Extra) isGoingBack() bool { return x.Earlier != nil && x.Earlier.InUse }

// stopGoingBack makes the last checkpoint count again. The earlier one stays, because an outage may have failed all attempts alike.
func (x *Extra) stopGoingBack() {
	if x.isGoingBack() {
		x.Earlier = new(*x.Earlier)
		x.Earlier.InUse = false
	}
}

// earlierThan returns the checkpoint to keep beside one that is about to be stored, or nil.
func (e shardEdit) earlierThan(c *Checkpoint) *EarlierCheckpoint {
	x := *e.sh.extra()
	mayGoBack := e.spec.CheckpointEvery != 0 && e.spec.Retry.Attempts > 1
	if !c.AfterStop || !mayGoBack || x.Checkpoint.Seq == 0 {
		return nil
	}
	if x.Earlier != nil && !x.isProvedBy(c) {
		x.stopGoingBack()
		return x.Earlier
	}
	if c.hasContentOf(&x) {
		return nil
	}
	return &EarlierCheckpoint{Data: x.Checkpoint.Data, Output: x.Checkpoint.Output, Files: x.CheckpointFiles, Unsaved: x.Unsaved}
}

// isProvedBy reports whether an attempt has resumed from the last checkpoint, and has replaced all files in which that differs from the
// earlier one. Less proves nothing, because a program can add to its log before it reads its state.
func (x *Extra) isProvedBy(c *Checkpoint) bool {
	if x.isGoingBack() || x.CheckpointBy == c.Fence {
		return false
	}
	before := sumsByName(filesOf(x.Earlier.Files))
	after := sumsByName(filesOf(c.Files))
	isUntried := func(f task.File) bool { return f.Sum != before[f.Name] && f.Sum == after[f.Name] }
	return !slices.ContainsFunc(x.checkpointFiles(), isUntried) && !c.hasContentOf(x)
}

func sumsByName(files []task.File) map[string]task.Sum {
	sums := make(map[string]task.Sum, len(files))
	for _, f := range files {
		sums[f.Name] = f.Sum
	}
	return sums
}

// hasContentOf reports whether the command saves what a shard's last checkpoint has.
func (c *Checkpoint) hasContentOf(x *Extra) bool {
	if !bytes.Equal(c.Data, x.Checkpoint.Data) || !bytes.Equal(c.Output, x.Checkpoint.Output) {
		return false
	}
	if c.Files == nil || x.CheckpointFiles == nil {
		return c.Files == x.CheckpointFiles
	}
	isSame := func(a, b task.File) bool { return a.Name == b.Name && a.Sum == b.Sum && a.Mode == b.Mode }
	return slices.EqualFunc(c.Files.Files, x.CheckpointFiles.Files, isSame) && slices.Equal(c.Files.Folders, x.CheckpointFiles.Folders)
}

// mayGoBack reports whether a shard that has used up its attempts gets one more. The attempt that has failed must have started from the
// stop's save: one that has stored it, as at a timeout, has not tried it.
func (e shardEdit) mayGoBack(verdict task.Verdict) bool {
	x := e.sh.extra()
	mayBeRepeated := verdict != task.VerdictPermanent && e.spec.Retry.Attempts > 1
	hasTriedLast := !x.isGoingBack() && x.CheckpointBy != e.sh.Fence
	return x.Earlier != nil && mayBeRepeated && hasTriedLast
}

// goBack lets the next attempt start from the earlier checkpoint, and warns of it.
func (e shardEdit) goBack() {
	e.change(func(x *Extra) {
		x.Earlier = new(*x.Earlier)
		x.Earlier.InUse = true
		if x.Earlier.Unsaved.Kind > x.Unsaved.Kind {
			x.Unsaved = x.Earlier.Unsaved
		}
	})
	e.noteReported([]task.Warning{{Kind: task.WentBack, Name: itoa(e.k)}})
}

// earlierFiles returns the files of the earlier checkpoint, if the shard has one.
func (x *Extra) earlierFiles() []task.File {
	if x.Earlier == nil {
		return nil
	}
	return filesOf(x.Earlier.Files)
}

// useOfEarlier returns why machines keep earlierFiles, given the use of the last checkpoint. A spare copy must not take the room that the
// next save needs.
func (x *Extra) useOfEarlier(ofLast FileUse) FileUse {
	if x.isGoingBack() {
		return ofLast
	}
	return min(ofLast, UseDelivered)
}

// weight returns the approximate bytes that the checkpoint uses. It may be nil.
func (c *EarlierCheckpoint) weight() int64 {
	if c == nil {
		return 0
	}
	return int64(len(c.Data)+len(c.Output)+len(c.Unsaved.File)) + checkpointFilesWeight(c.Files)
}

func (sh *Shard) storesEarlierCheckpoint() bool { return sh.extra().Earlier != nil }
