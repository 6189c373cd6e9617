package transfer

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// This file recognises an input that the job has replaced with its own result, which must not be mistaken for an edit by the user. A task
// that runs again may read that result, and would then watermark a photo twice. Such a second pass needs Results.SecondPass.

var errSecondPass = task.NewProblem(task.ErrConflict, "this file was kept: the job has changed it in place already, and its new result is a second pass.", "")

// IsCopyOf reports whether the file at path has the content of a result. To avoid reading a folder of videos, it trusts an equal size and
// mtime. Do not use it to decide that a file may be destroyed.
func IsCopyOf(ctx context.Context, path string, result task.File) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() != result.Size {
		return false
	}
	hasSameMtime := result.Modified != 0 && task.DateOf(info.ModTime()) == result.Modified
	return hasSameMtime || syncer.SumOf(ctx, path) == result.Sum
}

// deliveredSum returns the checksum of the file at path if it is an unchanged result of the given job, or else "".
func (h *History) deliveredSum(ctx context.Context, path string, job task.JobID) task.Sum {
	receipt := h.ReceiptAt(path)
	if receipt.Sum == "" || receipt.Job != job || syncer.SumOf(ctx, path) != receipt.Sum {
		return ""
	}
	return receipt.Sum
}

// laterEditSum returns the checksum of the file at path if a later job with the same WorkHash has edited it in place, and the file is
// unchanged since. Otherwise it returns "". A repeated --sync starts such a job for the items that r.Job has left unfinished.
func (r *Results) laterEditSum(ctx context.Context, path string) task.Sum {
	receipt := r.History.ReceiptAt(path)
	if receipt.Pass == "" || !r.Sources.isWrittenSinceSubmit(path) || receipt.Pass != r.Sources.work() {
		return ""
	}
	return r.History.deliveredSum(ctx, path, receipt.Job)
}

// isWrittenSinceSubmit reports whether the file at path was written after the job was submitted. It is always false in the command that
// submits the job.
func (s *Sources) isWrittenSinceSubmit(path string) bool {
	if s == nil || s.submitted.IsZero() {
		return false
	}
	stamp, err := syncer.StampOf(path)
	return err == nil && time.Unix(0, cmp.Or(stamp.Touched, stamp.Modified)).After(s.submitted)
}

// wouldEditTwice reports whether the task of v edits the file at path in place, and would read its current content, whose checksum is sum.
// That is not so if the job has uploaded an earlier version, or reads its inputs from another folder.
func (s *Sources) wouldEditTwice(path string, sum task.Sum, v apitype.ResultView) bool {
	readsCurrent := func(name string) bool {
		sent := SumInSpec(s.files[name])
		isReadAtStart := sent == ""
		return sent == sum || isReadAtStart && s.readsLocalFiles
	}
	return slices.ContainsFunc(s.inputsAt(path), readsCurrent) && s.isInPlaceEdit(path, v)
}

// RerunIsSecondPass reports whether the result v has replaced its own input and a retry of its task would read that result, and so process
// the file twice. sendsFiles means that the retry uploads the folder's files again.
func (s *Sources) RerunIsSecondPass(ctx context.Context, v apitype.ResultView, sendsFiles bool) bool {
	if s == nil || !v.IsResult() || v.Untouched || s.hasSent(v.Name, v.Sum) {
		return false
	}
	path := filepath.Join(s.into, v.Name)
	isRead := s.wouldEditTwice(path, v.Sum, v) || sendsFiles && s.isInPlaceEdit(path, v)
	return isRead && IsCopyOf(ctx, path, v.File)
}
