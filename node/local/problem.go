package local

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"lanjobs/node/disk"
	"lanjobs/task"
)

// UseNewFolder is the advice where the contents of a data folder are of no use any more.
const UseNewFolder = "Come back as a new member: lanjobs join MACHINE --replace. If it was the only machine of its cluster: lanjobs backup restore FILE --replace, or without a backup lanjobs leave --force, which puts the data aside."

// Problem adds advice to a disk error in a data folder. It returns err unchanged if it has no advice.
func Problem(dir string, err error) error {
	switch {
	case err == nil:
		return nil
	case disk.TroubleOf(err) == task.DiskFull:
		return task.NewProblem(task.ErrConflict, "the disk that holds "+dir+" is full.", "Make room there and start again; nothing is lost. lanjobs needs some 100 MB.")
	case disk.TroubleOf(err) == task.DiskReadOnly:
		return task.NewProblem(task.ErrConflict, "the disk that holds "+dir+" is read-only: it was mounted so, or the system made it so after errors.", "Look at the system's log, repair or remount the disk, then start again. Another folder: --data-dir")
	case errors.Is(err, syscall.ENOTDIR):
		path := dir
		if p, is := errors.AsType[*fs.PathError](err); is {
			path = p.Path
		}
		return task.NewProblem(task.ErrConflict, path+" is a file, and lanjobs needs a folder there.", "Move it away, then start again. Another data folder: --data-dir")
	case errors.Is(err, fs.ErrPermission):
		return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("%s may not be written: %v.", dir, err), "Start as the user who owns it, or choose another folder: --data-dir")
	}
	return err
}

// StartProblem returns a *task.Problem for any error of a start: it says what is wrong, where, and what to do.
func StartProblem(dir string, err error) error {
	if _, is := errors.AsType[*task.Problem](err); is || errors.Is(err, context.Canceled) {
		return err
	}
	err = Problem(dir, err)
	if _, is := errors.AsType[*task.Problem](err); is {
		return err
	}
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("the node in %s cannot start: %v", dir, err), "lanjobs doctor checks the folder and its disk. "+UseNewFolder)
}

// NewerProblem refuses a folder in which something was written by a later version: a field that this version skips could make this machine
// decide differently from the others. by is that version, "" if unknown.
func NewerProblem(version, dir, by, what string) *task.Problem {
	if by == "" {
		by = "a newer version"
	} else {
		by = "lanjobs " + by
	}
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("this is lanjobs %s, and %s was written by %s: %s. Nothing was changed.", version, dir, by, what),
		"Use that version or a newer one here, or upgrade the cluster one minor version at a time: lanjobs help upgrade")
}
