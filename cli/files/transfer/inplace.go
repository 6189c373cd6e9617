package transfer

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// This file recognises an input that the job has replaced with its own result. Such a file is no edit of the user. But a task that runs
// again may read it, and would then watermark a photo twice. That is a second pass in place, and it needs Results.SecondPass.

var errSecondPass = task.NewProblem(task.ErrConflict, "this file was kept: the job has changed it in place already, and its new result is a second pass.", "")

// IsCopyOf reports whether the file at a path has the content of a result. It trusts the date that a delivery gives to a file, so that
// it need not read a folder of videos. Do not use it to decide that a file may be destroyed.
func IsCopyOf(ctx context.Context, path string, result task.File) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() != result.Size {
		return false
	}
	hasItsDate := result.Modified != 0 && task.DateOf(info.ModTime()) == result.Modified
	return hasItsDate || syncer.SumOf(ctx, path) == result.Sum
}

// resultOfJobAt returns the checksum of the file at a path if this machine has delivered the file from a job, and nobody has changed it.
// Otherwise it returns "".
func (h *History) resultOfJobAt(ctx context.Context, path string, job task.JobID) task.Sum {
	if h == nil {
		return ""
	}
	receipt, isKnown := h.book.Find(path)
	if !isKnown || receipt.Job != job || syncer.SumOf(ctx, path) != receipt.Sum {
		return ""
	}
	return receipt.Sum
}

// resultOfLaterJobAt is resultOfJobAt for a job with the same work that has edited the file since this job was submitted. A repeated
// --sync line starts such a job for the items that this one has left unfinished.
func (r *Results) resultOfLaterJobAt(ctx context.Context, path string) task.Sum {
	receipt := r.History.ReceiptAt(path)
	if receipt.Pass == "" || !r.Sources.isWrittenSinceSubmit(path) || receipt.Pass != r.Sources.work() {
		return ""
	}
	return r.History.resultOfJobAt(ctx, path, receipt.Job)
}

// isWrittenSinceSubmit reports whether a file has been written since an earlier command has submitted the job.
func (s *Sources) isWrittenSinceSubmit(path string) bool {
	if s == nil || s.submitted.IsZero() {
		return false
	}
	stamp, err := syncer.StampOf(path)
	return err == nil && time.Unix(0, cmp.Or(stamp.Touched, stamp.Modified)).After(s.submitted)
}

// wouldPassAgain reports whether the task of a result edits the file at a path, and would get the content that the file has now, whose
// checksum is sum. It would not if the job has uploaded an earlier content, or reads its files in another folder.
func (s *Sources) wouldPassAgain(path string, sum task.Sum, v apitype.ResultView) bool {
	getsIt := func(name string) bool {
		sent := SumInSpec(s.files[name])
		isReadAtStart := sent == ""
		return sent == sum || isReadAtStart && s.isHome
	}
	return slices.ContainsFunc(s.inputsAt(path), getsIt) && s.isEdit(path, v)
}

// RerunIsSecondPass reports whether a result has replaced an input in the folder, and its task would get it if it ran again. sendsFiles
// says that the retry sends the folder's files anew.
func (s *Sources) RerunIsSecondPass(ctx context.Context, v apitype.ResultView, sendsFiles bool) bool {
	if s == nil || !v.IsResult() || v.Untouched || s.hasSent(v.Name, v.Sum) {
		return false
	}
	path := filepath.Join(s.into, v.Name)
	isRead := s.wouldPassAgain(path, v.Sum, v) || sendsFiles && s.isEdit(path, v)
	return isRead && IsCopyOf(ctx, path, v.File)
}

// passingAgain returns the step that delivers the results for which errSecondPass was returned.
func (r *Results) passingAgain() report.Step {
	flags := []string{"--force", "--second-pass"}
	if into := r.shownInto(); into != "." {
		flags = append(flags, "--into", into)
	}
	return r.fetching(report.PassAgain, r.ref(), flags...)
}
