package transfer

import (
	"errors"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
)

// putInPlace gives a complete download the name of its arrival, and says where the earlier file is.
func (r *Results) putInPlace(a *arrival, part string) error {
	isMadeFromIt := a.isResult && a.role != noInput && !r.Step.hasAdded(a.Name)
	change := replaced.Replacement{Root: a.root, Name: a.name, Draft: part, IsDisposable: r.disposableTest(a), IsOriginal: isMadeFromIt}
	isSynced := r.Gate != nil && a.into == r.Into
	var kept replaced.Kept
	var err error
	switch {
	case isSynced:
		kept, err = r.Gate.Replace(change)
	case a.mayBeCut: // even with --keep-replaced 0, because the earlier file may be the only whole one
		change.Keeper = r.keeperIn(a.into)
		kept, err = replaced.Replace(change)
	default:
		kept, err = r.replace(a.into, change)
	}
	if _, isNotKept := errors.AsType[*replaced.KeepError](err); isNotKept {
		return &nameError{err, false}
	}
	if err != nil {
		return refusedName(a.name, err)
	}
	if kept.IsFirstOriginal {
		r.Call.Report.Warn("lanjobs: note: the originals are kept in %s. To keep none, add --keep-replaced 0", task.ShowFile(kept.Store))
	}
	switch name := r.NameOf(a.ResultView); {
	case isSynced: // its summary names the files
	case a.mayBeCut && kept.Path != "":
		r.Call.Report.Note("lanjobs: the new %s may be incomplete; the earlier file is kept as %s", task.ShowFile(name), task.ShowFile(kept.Path))
	default:
		r.sayKept(name, kept)
	}
	return nil
}

// disposableTest returns replaced.Replacement.IsDisposable for the file in the place of an arrival. It accepts an earlier report, and a target
// that its step was sent, if lanjobs has delivered that file and nobody has changed it.
func (r *Results) disposableTest(a *arrival) func(replaced.Version) bool {
	isReport := a.isReport && a.role != aSource
	if a.mayBeCut || !isReport && !a.isTarget {
		return nil
	}
	return func(old replaced.Version) bool {
		isSuperseded := isReport || r.Sources.hasSent(a.Name, old.Sum)
		return isSuperseded && r.History.HasReceipt(a.path, old.Sum)
	}
}

// replace calls replaced.Replace for a file in or below the folder into, and obeys --keep-replaced.
func (r *Results) replace(into string, change replaced.Replacement) (replaced.Kept, error) {
	change.Keeper = r.keeperIn(into)
	change.KeepsNone = r.Expiry.keepsNone()
	return replaced.Replace(change)
}

func (r *Results) keeperIn(into string) replaced.Keeper {
	return replaced.Folder{Dir: into, Clock: r.Call.Clock}.KeeperFor(r.Expiry.owner())
}

// shownKept is how many of the kept files a command names.
const shownKept = 5

// sayKept says where a replaced file is, if it was kept.
func (r *Results) sayKept(name string, kept replaced.Kept) {
	if kept.Path == "" {
		return
	}
	r.kept++
	switch {
	case r.kept <= shownKept:
		r.Call.Report.Note("lanjobs: a new file replaces %s; the earlier one is kept as %s", task.ShowFile(name), task.ShowFile(kept.Path))
	case r.kept == shownKept+1:
		r.Call.Report.Note("lanjobs: further replaced files are kept in %s", task.ShowFile(kept.Store))
	}
}
