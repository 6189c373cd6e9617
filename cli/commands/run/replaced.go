package run

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
)

// This file has --keep-replaced for a line without --sync, and what a schedule tells about its replaced files.

// keepFor returns the time of --keep-replaced, or nil if the line has none that is valid.
func (e *Executor) keepFor() *time.Duration {
	keepFor, _ := e.request.KeepFor() // warnOfBadKeepTime reports the error
	return keepFor
}

// warnOfBadKeepTime is for a line without --sync. Releases before 0.10.0 have run it with any text, so it must not fail.
func (e *Executor) warnOfBadKeepTime() {
	if _, err := request.ParseKeepFor(e.request.Results.KeepReplaced); err != nil {
		e.call.Report.Warn("lanjobs: warning: no replaced file expires, because %v", err)
	}
}

// ErrKeepsAll means that each run of a stored schedule keeps the results that it replaces, and that none of them expires.
var ErrKeepsAll = errors.New("each run keeps the results that it replaces in " + replaced.DirName + ", and none of them expires")

// checkKeepTime makes the author of a schedule that replaces its results at each run say how long they are kept. A stored schedule still
// runs, and keeps all. With --sync, only a change replaces a result, so a note is enough.
func (e *Executor) checkKeepTime(ctx context.Context) error {
	r := e.request
	switch {
	case r.Results.KeepReplaced != "":
	case r.Results.Force && !e.syncs(ctx) && request.IsLauncher(e.call):
		return ErrKeepsAll
	case r.Results.Force && !e.syncs(ctx):
		return e.call.Usage("with --force, each run of this schedule keeps the results that it replaces in %s. "+
			"Say for how long: add --keep-replaced 30d, or --keep-replaced 0 to keep none.", replaced.DirName)
	case r.Results.Force || r.SyncsRows(): // the files of a watched folder are mostly new
		e.call.Report.Note("lanjobs: note: if a run replaces a result, that file stays in %s until you delete it. "+
			"With --keep-replaced 30d, such files expire after 30 days.", replaced.DirName)
	}
	return nil
}

// checkReplaced is transfer.Results.CheckReplaced for a line with --sync.
func (e *Executor) checkReplaced(ctx context.Context, f *syncer.Folder, sum syncer.Summary) {
	kept := replaced.Folder{Dir: f.Dir}.Weigh(sum.Replaced)
	if sum.Made > 0 {
		transfer.WarnOfReplaced(e.call, kept, f.Dir)
	}
	e.launcher.noteReplaced(ctx, kept)
}

// noteReplacedWithoutWork is for a scheduled run whose list is empty. It succeeds, which would otherwise close the alert.
func (e *Executor) noteReplacedWithoutWork(ctx context.Context) {
	if e.launcher != nil {
		e.launcher.noteReplaced(ctx, replaced.Folder{Dir: e.request.ResultDir()}.Measure())
	}
}

// noteReplaced stores what the folder of a scheduled line keeps, for schedule show and for the alert.
func (l *launcher) noteReplaced(ctx context.Context, kept task.ReplacedFiles) {
	if l == nil || kept.Files == 0 {
		return
	}
	if text, err := json.Marshal(kept); err == nil {
		_, _ = l.task.StatePut(ctx, task.ReplacedKey, text, nil) // the next run stores it again
	}
}
