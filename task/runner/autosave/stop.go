package autosave

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/workspace"
)

// This file decides whether the files of a stopped task become its checkpoint. The task has ended, so there is no better moment to wait
// for: either these files are saved, or the earlier checkpoint stays. The guard has noted at SIGTERM which files were open, and the files
// are listed once more after the task's end.
//
// For example, a program is writing model.pt when SIGTERM ends it. The file may be half written, so the earlier checkpoint stays. Another
// program catches SIGTERM, and only then writes model.pt. That file was closed at the signal and has changed since, so it is saved.

// SaveAfterStop saves the files of a task that has ended after SIGTERM. atSignal is what the guard has seen then. Run must have
// returned. The error says why the earlier checkpoint stays.
func (s *Saver) SaveAfterStop(ctx context.Context, atSignal *guard.Look) error {
	s.saving.Lock()
	defer s.saving.Unlock()
	defer s.removeCopies()
	list, err := s.note(atSignal)
	if err != nil || !s.hasNews(list, atSignal) {
		return err
	}
	if name := s.history.halfWrittenAtStop(atSignal.Piped); name != "" {
		return fmt.Errorf("%s may be half written", task.ShowFile(name))
	}
	if pattern := emptiedPattern(s.Workspace.CheckpointFiles, s.saved, list.Stamps()); pattern != "" {
		return errors.New("the task has deleted or emptied " + task.ShowFile(pattern))
	}
	copied, err := s.copy(list, ctx.Err)
	if err != nil {
		return err
	}
	return s.store(ctx, copied)
}

// halfWrittenAtStop returns a file that the stop may have left half written, or "". The history must end with the look at SIGTERM and the
// listing after the task's end. isPiped means that the program printed into a pipe whose reader got SIGTERM too, so its handler may have
// died at its first message, in the middle of a save.
func (h *history) halfWrittenAtStop(isPiped bool) string {
	isSavedAfterSignal := func(f *fileHistory) bool {
		wasClosedAtSignal := !f.isOpen
		isWrittenSince := f.afterLook >= rewritten
		mayBeCutOff := isPiped && f.afterLook == rewritten // a file that was replaced by a rename is whole
		return wasClosedAtSignal && isWrittenSince && !mayBeCutOff
	}
	programHasSaved := h.hasFile(isSavedAfterSignal)
	isExcused := func(f *fileHistory) bool {
		if isSavedAfterSignal(f) || h.hasOutlastedASave(f) {
			return true
		}
		// A program that has saved its state at the signal is trusted with its logs and its deletions. A log is normally known as one
		// only after a period, so a stop in the first period would otherwise lose all work.
		mayBeLog := f.isOpen && !f.isWrittenAnew()
		return programHasSaved && (mayBeLog || !f.exists())
	}
	return h.halfWritten(isExcused)
}

// hasOutlastedASave reports whether a file has stayed open for appending while the program wrote and closed another one. It is a log then.
func (h *history) hasOutlastedASave(log *fileHistory) bool {
	isSavedSinceOpening := func(f *fileHistory) bool {
		lastRewrite := f.restlessUntil - restTime
		return f.wasFinished && lastRewrite > log.openSince
	}
	return log.isAppended && h.hasFile(isSavedSinceOpening)
}

func (h *history) hasFile(matches func(*fileHistory) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(h.files)), matches)
}

// emptiedPattern returns a pattern whose files have lost all their content, or "". A program may clean up at SIGTERM, and that must not
// replace a good checkpoint.
func emptiedPattern(patterns []string, before, after map[string]files.Stamp) string {
	for _, pattern := range patterns {
		_, sizeBefore := measure(pattern, before)
		_, sizeAfter := measure(pattern, after)
		if sizeBefore > 0 && sizeAfter == 0 {
			return pattern
		}
	}
	return ""
}

// measure returns the number and the size of the files that a pattern covers.
func measure(pattern string, stamps map[string]files.Stamp) (count int, size int64) {
	for name, stamp := range stamps {
		if workspace.Covers([]string{pattern}, name) {
			count++
			size += stamp.Size
		}
	}
	return count, size
}
