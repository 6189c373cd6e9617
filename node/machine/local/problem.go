package local

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"lanjobs/node/machine/disk"
	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// UseNewFolder is the hint for errors that make a data folder unusable.
var UseNewFolder = "Come back as a new member: " + paste.Command("lanjobs join MACHINE --replace") + " · If it was the only machine of its cluster: " + paste.Command("lanjobs backup restore FILE --replace") + ", or without a backup " + paste.Command("lanjobs leave --force") + ", which puts the data aside."

// Explain turns an error about a data folder into a message with advice. It returns fallback if it has no advice for the error.
func Explain(dir string, err, fallback error) error {
	switch _, explained := errors.AsType[*task.Problem](err); {
	case explained, errors.Is(err, context.Canceled):
		return err
	case disk.TroubleOf(err) == task.DiskFull:
		return task.NewProblem(task.ErrConflict, "the disk that holds "+dir+" is full.", "Free about 100 MB on that disk and start again. No data is lost.")
	case disk.TroubleOf(err) == task.DiskReadOnly:
		return task.NewProblem(task.ErrConflict, "the disk that holds "+dir+" is read-only. The system may have remounted it after disk errors.", "Look at the system's log, repair or remount the disk, then start again. Or choose another data folder with --data-dir.")
	case errors.Is(err, syscall.ENOTDIR):
		path := dir
		if p, is := errors.AsType[*fs.PathError](err); is {
			path = p.Path
		}
		return task.NewProblem(task.ErrConflict, path+" is a file, and lanjobs needs a folder there.", "Move the file away, then start again. Or choose another data folder with --data-dir.")
	case errors.Is(err, fs.ErrPermission):
		return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("no permission to write to %s: %v.", dir, err), "Start as the user who owns the folder, or choose another folder: --data-dir")
	}
	return fallback
}

// StartProblem converts an error from starting a node into a *task.Problem with advice.
func StartProblem(dir string, err error) error {
	if unfit := checkFileSystem(dir); unfit != nil {
		return unfit
	}
	return Explain(dir, err, task.NewProblem(task.ErrConflict, fmt.Sprintf("the node in %s cannot start: %v", dir, err),
		paste.Command("lanjobs doctor")+" checks the folder and its disk. "+UseNewFolder))
}
