package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file marks the files of a checkpoint that their task has deleted at a stop. The worker that restores them decides whether to warn.

// noteDeleted marks the files in both checkpoints from which the shard may resume.
func (e shardEdit) noteDeleted(deleted []task.DeletedFile) {
	if len(deleted) == 0 || e.sh.Checkpoint() == nil {
		return
	}
	e.change(func(x *Extra) {
		x.CheckpointFiles = withRevived(x.CheckpointFiles, deleted)
		if x.Earlier != nil {
			x.Earlier = new(*x.Earlier)
			x.Earlier.Files = withRevived(x.Earlier.Files, deleted)
		}
	})
}

// withRevived returns a copy of set, which may be nil, whose Revived also has those of the deleted files that it would restore unfinished.
func withRevived(set *task.CheckpointFiles, deleted []task.DeletedFile) *task.CheckpointFiles {
	if set == nil {
		return nil
	}
	marked := *set
	marked.Revived = slices.Clone(set.Revived)
	for _, file := range deleted[:min(len(deleted), task.MaxRevived)] {
		saved := slices.IndexFunc(set.Files, func(f task.File) bool { return f.Name == file.Name })
		if saved < 0 {
			continue
		}
		isUnfinished := slices.Contains(set.Open, file.Name) || file.GrownTo > set.Files[saved].Size
		isKnown := slices.ContainsFunc(marked.Revived, func(f task.RevivedFile) bool { return f.Name == file.Name })
		if isUnfinished && !isKnown && len(marked.Revived) < task.MaxRevived {
			marked.Revived = append(marked.Revived, task.RevivedFile{Name: file.Name})
		}
	}
	return &marked
}

// hasValidMarks reports whether the fields Open and Revived stay within their bounds.
func hasValidMarks(set *task.CheckpointFiles) bool {
	isBadName := func(name string) bool { return task.BadFileName(name) != "" }
	isBadFile := func(f task.RevivedFile) bool { return isBadName(f.Name) }
	areFew := len(set.Open) <= len(set.Files) && len(set.Revived) <= task.MaxRevived
	return areFew && !slices.ContainsFunc(set.Open, isBadName) && !slices.ContainsFunc(set.Revived, isBadFile)
}

// marksWeight returns the approximate bytes of the fields Open and Revived.
func marksWeight(set *task.CheckpointFiles) (n int64) {
	for _, name := range set.Open {
		n += int64(len(name)) + itemSize
	}
	for _, f := range set.Revived {
		n += int64(len(f.Name)) + itemSize
	}
	return n
}

// needsRevivedFiles reports whether the files of a checkpoint, which may be nil, need task.RevivedFiles.
func needsRevivedFiles(set *task.CheckpointFiles) bool {
	return set != nil && len(set.Open)+len(set.Revived) > 0
}

func (sh *Shard) storesRevivedFiles() bool { return needsRevivedFiles(sh.CheckpointFiles()) }
