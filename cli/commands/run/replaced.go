package run

import (
	"context"
	"errors"
	"time"

	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
)

// This file handles --keep-replaced outside --sync, and reports how many replaced files a schedule has accumulated.

// keepFor returns the duration of --keep-replaced, or nil if the flag is missing or invalid.
func (e *Executor) keepFor() *time.Duration {
	keepFor, _ := e.request.KeepFor() // warnOfBadKeepTime reports the error
	return keepFor
}

// warnOfBadKeepTime warns of an invalid --keep-replaced without --sync. It must not be an error, because releases before 0.10.0 accepted
// any text there.
func (e *Executor) warnOfBadKeepTime() {
	if _, err := request.ParseKeepFor(e.request.Results.KeepReplaced); err != nil {
		e.call.Report.Warn("lanjobs: warning: no replaced file expires, because %v", err)
	}
}

// ErrKeepsAll means that each run of a stored schedule keeps the results that it replaces, and that none of them expires.
var ErrKeepsAll = errors.New("each run keeps the results that it replaces in " + replaced.DirName + ", and none of them expires")

// checkKeepTime requires --keep-replaced for a new schedule with --force, which would otherwise fill the disk. For a stored schedule
// without it, it returns ErrKeepsAll. With --sync it prints at most a note, because results are then replaced only after a change.
func (e *Executor) checkKeepTime(ctx context.Context) error {
	r := e.request
	switch {
	case r.Results.KeepReplaced != "":
	case r.Results.Force && !e.usesSync(ctx) && request.IsLauncher(e.call):
		return ErrKeepsAll
	case r.Results.Force && !e.usesSync(ctx):
		return e.call.Usage("with --force, each run of this schedule keeps the results that it replaces in %s. "+
			"Say for how long: add --keep-replaced 30d, or --keep-replaced 0 to keep none.", replaced.DirName)
	case r.Results.Force || r.SyncsRows(): // the files of a watched folder are mostly new
		e.call.Report.Note("lanjobs: note: if a run replaces a result, that file stays in %s until you delete it. "+
			"With --keep-replaced 30d, such files expire after 30 days.", replaced.DirName)
	}
	return nil
}

// checkReplaced warns if a --sync run has made results and the replaced files take much space. In a scheduled run, it also stores their
// size. It mirrors transfer.Results.CheckReplaced.
func (e *Executor) checkReplaced(ctx context.Context, f *syncer.Folder, sum syncer.Summary) {
	kept := replaced.Folder{Dir: f.Dir}.Weigh(sum.Replaced)
	if sum.Made > 0 {
		transfer.WarnOfReplaced(e.call, kept, f.Dir)
	}
	e.launcher.storeReplaced(ctx, kept)
}

// measureAndStoreReplaced stores the size of the replaced files in a scheduled run whose list is empty. Such a run succeeds, and without
// the size it would clear the alert about them.
func (e *Executor) measureAndStoreReplaced(ctx context.Context) {
	if e.launcher != nil {
		e.launcher.storeReplaced(ctx, replaced.Folder{Dir: e.request.ResultDir()}.Measure())
	}
}

// storeReplaced stores the count and size of the schedule's replaced files, if there are any, for schedule show and the alert.
func (l *launcher) storeReplaced(ctx context.Context, kept task.ReplacedFiles) {
	if l != nil && kept.Files > 0 {
		_ = l.storeJSON(ctx, task.ReplacedKey, kept) // the next run stores it again
	}
}
