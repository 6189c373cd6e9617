package transfer

import (
	"errors"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
)

// commit renames the finished draft to its destination through replaced.Replace, and prints where the backup of the old file is.
// With --sync, the Gate does the rename, and the summary names the backups. The caller holds r.mu.
func (r *Results) commit(a *incoming) error {
	isLastBuild := r.Step.hasAdded(a.Name) && r.History.ReceiptAt(a.path).Sum != ""
	editsInPlace := a.isResult && a.role != roleNone && !isLastBuild
	change := replaced.Replacement{Root: a.folder.Root, Name: a.name, Draft: a.draft, IsDisposable: r.disposablePredicate(a), IsOriginal: editsInPlace}
	isSynced := r.Gate != nil && a.into == r.Into
	var kept replaced.Kept
	var err error
	switch {
	case isSynced:
		kept, err = r.Gate.Replace(change)
	case a.mayBeIncomplete: // even with --keep-replaced 0, because the earlier file may be the only complete version
		change.Keeper = r.keeperIn(a.into)
		kept, err = replaced.Replace(change)
	default:
		kept, err = r.replace(a.into, change)
	}
	if _, isNotKept := errors.AsType[*replaced.KeepError](err); isNotKept {
		return &nameError{err, false}
	}
	if err != nil {
		return renameError(r.NameOf(a.ResultView), err)
	}
	if kept.IsFirstOriginal {
		r.Call.Report.Warn("lanjobs: note: the originals are kept in %s. To keep none, add --keep-replaced 0", task.ShowFile(kept.Store))
	}
	switch name := r.NameOf(a.ResultView); {
	case isSynced: // its summary names the files
	case a.mayBeIncomplete && kept.Path != "":
		r.Call.Report.Note("lanjobs: the new %s may be incomplete; the earlier file is kept as %s", task.ShowFile(name), task.ShowFile(kept.Path))
	default:
		r.printBackup(name, kept)
	}
	return nil
}

// disposablePredicate returns the replaced.Replacement.IsDisposable for a download. The old file needs no backup if it is an earlier
// report, or a target that was sent to its BuildStep, and if it is unchanged since lanjobs delivered it.
func (r *Results) disposablePredicate(a *incoming) func(replaced.Version) bool {
	isReport := a.isReport && a.role != roleSource
	if a.mayBeIncomplete || !isReport && !a.isTarget {
		return nil
	}
	return func(old replaced.Version) bool {
		isSuperseded := isReport && r.History.ReceiptAt(a.path).IsReport || a.isTarget && r.Sources.hasSent(a.Name, old.Sum)
		return isSuperseded && r.History.HasReceipt(a.path, old.Sum)
	}
}

// replace calls replaced.Replace for a file in or below the folder into, and obeys --keep-replaced.
func (r *Results) replace(into string, change replaced.Replacement) (replaced.Kept, error) {
	change.Keeper = r.keeperIn(into)
	change.KeepsNone = r.Expiry.keepsNone()
	return replaced.Replace(change)
}

// keeperIn returns the backup store of the folder into, which tags backups for this command's Expiry.
func (r *Results) keeperIn(into string) replaced.Keeper {
	return replaced.Folder{Dir: into, Clock: r.Call.Clock}.KeeperFor(r.Expiry.owner())
}

// maxPrintedBackups is how many backups a command names individually.
const maxPrintedBackups = 5

// printBackup counts the backup of the replaced file name, if one was made, and prints where it is. After maxPrintedBackups, it names only
// their folder, once.
func (r *Results) printBackup(name string, kept replaced.Kept) {
	if kept.Path == "" {
		return
	}
	r.kept++
	switch {
	case r.kept <= maxPrintedBackups:
		r.Call.Report.Note("lanjobs: a new file replaces %s; the earlier one is kept as %s", task.ShowFile(name), task.ShowFile(kept.Path))
	case r.kept == maxPrintedBackups+1:
		r.Call.Report.Note("lanjobs: further replaced files are kept in %s", task.ShowFile(kept.Store))
	}
}
