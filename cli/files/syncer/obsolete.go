package syncer

import (
	"context"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/text/names"
	"lanjobs/task/text/wording"
)

// An item may make fewer results than last time, as when a document has lost pages. This file keeps the obsolete results from passing for up to date.
// They move to .lanjobs-replaced in three cases:
//
//   - The task has made only files that it made last time too.
//   - They are in a result folder that only this task fills, and the new folder has a name that it had last time.
//   - They are in the way of a new result, as when a file has become a folder.
//
// Otherwise the names may carry a date or a version, and the user may collect such results, so they stay, and the run lists them.

// historyTag is the change tag (Touched) of an old result from before the item's last run. Such a file was already dealt with, and stays.
const historyTag = -1

// asHistory returns a copy of former in which each result has historyTag, so that lastResults ignores it.
func asHistory(former []snapshot) []snapshot {
	return task.Map(former, func(c snapshot) snapshot {
		c.Touched = historyTag
		return c
	})
}

// lastResults returns the results of the entry's most recent run, without the source itself and without results that were expected but never arrived.
func (e *entry) lastResults() []snapshot {
	isOnlyExpected := func(c snapshot) bool { return c.Touched == 0 } // by a run that was interrupted
	last := slices.Concat(slices.DeleteFunc(slices.Clone(e.results), isOnlyExpected), e.oldResults)
	return slices.DeleteFunc(last, func(c snapshot) bool { return c.Touched == historyTag || c.path == e.path })
}

// obsoleteResult is a file that an item has made in its last run, but not in this one.
type obsoleteResult struct {
	*file
	name       string // its path in the manifest
	top        string // the folders below it go if the file leaves them empty; "" keeps all
	mayMove    bool
	isInTheWay bool // of a new result
	isVersion  bool // all new results have other names
}

// ownFolders returns the manifest paths of the folders that Result.Folder names.
func (d *Delivery) ownFolders(results []Result) []string {
	folders := sortedSet(task.Map(results, func(r Result) string { return r.Folder }))
	return task.Map(slices.DeleteFunc(folders, func(dir string) bool { return dir == "" }), d.run.paths.rel)
}

// findObsolete returns the existing files that an entry's earlier runs have made and that are not among the new results, and says for each whether
// it may be moved away. Outside ownFolders, it looks only at the last run. Files that all tasks get are left out.
func (d *Delivery) findObsolete(ctx context.Context, item string, e *entry, results []snapshot, ownFolders []string) (all []obsoleteResult) {
	run := d.run
	ownFolderOf := func(c snapshot) string {
		i := slices.IndexFunc(ownFolders, func(dir string) bool { return names.IsBelow(c.path, dir) })
		if i < 0 {
			return ""
		}
		return ownFolders[i]
	}
	isSource := func(c snapshot) bool { return c.path == e.path }
	results = slices.DeleteFunc(slices.Clone(results), isSource)
	last := e.lastResults()
	inOwnFolders := slices.DeleteFunc(e.allResults(), func(c snapshot) bool { return isSource(c) || ownFolderOf(c) == "" })
	earlier := slices.Concat(last, inOwnFolders, d.fetchedByHand(ownFolders))
	if len(earlier) == 0 {
		return nil
	}

	oldNames := 0
	isRenewed := map[string]bool{}           // by own folder
	isRetry := run.manifest.reopened[e.path] // two attempts of one task are never a collection
	lastTree, newTree := newFileTree(last), newFileTree(results)
	for _, c := range results {
		hasOldName := len(run.paths.findIn(c.path, last)) > 0
		if hasOldName {
			oldNames++
		}
		if hasOldName || isRetry || lastTree.clashesWith(c.path) {
			isRenewed[ownFolderOf(c)] = true
		}
	}
	isVersion := len(results) > 0 && oldNames == 0
	isFewerOfTheSame := len(results) > 0 && oldNames == len(results)

	seen := map[string]bool{}
	for _, old := range earlier {
		isInput := run.inv.IsShared != nil && run.inv.IsShared(run.paths.abs(old.path))
		if seen[old.path] || isInput || len(run.paths.findIn(old.path, results)) > 0 {
			continue
		}
		seen[old.path] = true
		there, err := run.scanner.fileAt(old.path)
		if err != nil || isDir(there.path) {
			continue
		}
		s := obsoleteResult{file: there, name: old.path, isVersion: isVersion, isInTheWay: newTree.clashesWith(old.path)}
		isSurplus := isFewerOfTheSame && !run.cfg.keepsNone()
		if folder := ownFolderOf(old); folder != "" {
			s.top, isSurplus = run.paths.abs(folder), isRenewed[folder]
		}
		for dir := path.Dir(old.path); s.isInTheWay && dir != path.Dir(dir); dir = path.Dir(dir) {
			if newTree.files[dir] { // that folder must go too
				s.top = filepath.Dir(run.paths.abs(dir))
			}
		}
		s.mayMove = (isSurplus || s.isInTheWay) && d.stopped[item] == "" && d.isAsDelivered(ctx, item, there, run.paths.findIn(old.path, earlier))
		all = append(all, s)
	}
	return all
}

// fileTree has the manifest paths of some files, and of the folders above them.
type fileTree struct{ files, folders map[string]bool }

func newFileTree(files []snapshot) fileTree {
	tree := fileTree{map[string]bool{}, map[string]bool{}}
	for _, c := range files {
		tree.files[c.path] = true
		for dir := path.Dir(c.path); !tree.folders[dir]; dir = path.Dir(dir) {
			tree.folders[dir] = true
		}
	}
	return tree
}

// clashesWith reports whether the tree has a folder in place of a file, or a file in place of one of its folders.
func (t fileTree) clashesWith(file string) bool {
	for dir := path.Dir(file); dir != path.Dir(dir); dir = path.Dir(dir) {
		if t.files[dir] {
			return true
		}
	}
	return t.folders[file]
}

// clearWay moves away the obsolete results of e that are in the way of its new ones. It returns the others, which wait until all has arrived.
func (d *Delivery) clearWay(e *entry, all []obsoleteResult) []obsoleteResult {
	mustGoFirst := func(s obsoleteResult) bool { return s.isInTheWay && s.mayMove }
	d.moveObsolete(e, slices.DeleteFunc(slices.Clone(all), func(s obsoleteResult) bool { return !mustGoFirst(s) }))
	return slices.DeleteFunc(all, mustGoFirst)
}

// fetchedByHand returns the files in some folders that have a receipt from a job of this manifest. If get or retry has delivered such a file,
// no entry lists it.
func (d *Delivery) fetchedByHand(folders []string) (files []snapshot) {
	run := d.run
	for _, folder := range folders {
		_ = filepath.WalkDir(run.paths.abs(folder), func(path string, _ fs.DirEntry, _ error) error { // what cannot be read stays
			receipt := run.inv.receiptAt(path)
			if _, isOurs := run.manifest.noteOf(receipt.Job); isOurs && !receipt.IsInPlace {
				files = append(files, receipt.snapshot(run.paths.rel(path)))
			}
			return nil
		})
	}
	return files
}

// isAsDelivered reports whether the file there is an unchanged result of a job. recorded holds the item's snapshots for that path.
func (d *Delivery) isAsDelivered(ctx context.Context, item string, there *file, recorded []snapshot) bool {
	return slices.ContainsFunc(recorded, func(c snapshot) bool {
		if c.wasAdopted() {
			return d.run.inv.findExternal(ctx, d.steps[item].Item, d.run.paths.abs(c.path), "") != nil
		}
		return there.matches(ctx, c)
	})
}

// moveObsolete moves those obsolete results of e that may move to .lanjobs-replaced, and notes both moved and remaining files for the report. It
// skips files that are results of another item.
func (d *Delivery) moveObsolete(e *entry, all []obsoleteResult) {
	r := d.run
	isMoved := map[string]bool{}
	for _, s := range all {
		if d.isResultOfAnother(e, s.name) {
			continue
		}
		if s.mayMove && s.isUnchanged() {
			isMoved[s.name] = r.replaced.kept.MoveAside(s.path, s.top, nil) == nil // otherwise it is named like the others that stay
		}
		switch {
		case isMoved[s.name]:
			r.movedObsolete = append(r.movedObsolete, s.name)
		case s.isVersion:
			r.maybeObsolete = append(r.maybeObsolete, s.name)
		default:
			r.leftObsolete = append(r.leftObsolete, s.name)
		}
	}
	isGone := func(c snapshot) bool { return isMoved[c.path] }
	e.results = slices.DeleteFunc(slices.Clone(e.results), isGone)
	e.oldResults = slices.DeleteFunc(slices.Clone(e.oldResults), isGone)
}

// isResultOfAnother reports whether an item other than e has a result at path, or this delivery expects a result there.
func (d *Delivery) isResultOfAnother(e *entry, path string) bool {
	hasIt := func(other *entry) bool {
		return other.path != e.path && len(d.run.paths.findIn(path, other.results)) > 0
	}
	return len(d.expectedFor.find(path)) > 0 || slices.ContainsFunc(d.run.owners.byResult.find(path), hasIt)
}

// HasMade reports whether an awaited item's entry already lists a result with this path and checksum.
func (d *Delivery) HasMade(item string, result Result) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	e, wanted := d.awaited(item)
	hasIt := func(c snapshot) bool { return c.sum == result.Sum }
	return wanted && slices.ContainsFunc(d.run.paths.resultsAt(d.run.paths.rel(result.Path), &e), hasIt)
}

// reportObsolete prints which earlier results were not made again, and whether they were moved away or have stayed.
func (r *syncRun) reportObsolete() {
	if len(r.movedObsolete) > 0 {
		r.cfg.Warn("%s", ObsoleteWarning(r.movedObsolete, r.replaced.kept))
	}
	if len(r.maybeObsolete) > 0 {
		r.cfg.Say("lanjobs: note: %s keeps %s that the command seems not to have made again: %s.", task.ShowFile(r.cfg.Dir),
			wording.Count(len(r.maybeObsolete), "earlier result"), showPaths(r.maybeObsolete))
	}
	if len(r.leftObsolete) > 0 {
		r.cfg.Warn("lanjobs: warning: %s keeps %s that the command has not made again: %s. Delete what is out of date.", task.ShowFile(r.cfg.Dir),
			wording.Count(len(r.leftObsolete), "earlier result"), showPaths(r.leftObsolete))
	}
}

// ObsoleteWarning tells the user about the files that were moved aside, with or without --sync.
func ObsoleteWarning(files []string, keptIn replaced.Folder) string {
	return fmt.Sprintf("lanjobs: warning: moved %s that the command no longer makes to %s: %s. Such files stay there until you delete them. "+
		"To collect the files of all runs in a folder, end its name in the results with a slash.",
		wording.Count(len(files), "earlier result"), keptIn.Show(), showPaths(files))
}
