package workspace

import (
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
)

// This file finds the results that are folders.

// FolderPatterns returns those patterns that may name a folder, with their variables expanded. They have no wildcard, and their last part
// has a name: with an empty variable, out/${NAME} must not mean all of out.
func FolderPatterns(patterns []string, vars []task.KV) (out []string) {
	for _, pattern := range patterns {
		_, last := path.Split(expand(strings.TrimSuffix(pattern, "/"), vars))
		if !glob.HasWildcard(pattern) && !slices.Contains([]string{"", ".", ".."}, last) {
			out = append(out, Patterns([]string{pattern}, vars)...)
		}
	}
	return out
}

// mayBeFolder reports whether a pattern of the results may name a folder for the current item.
func (w *Workspace) mayBeFolder(pattern string) bool {
	return slices.Contains(w.Folders, pattern) && len(FolderPatterns([]string{pattern}, w.item)) > 0
}

// findWithFolder returns what a pattern of the results matches in the task's directory. A pattern that names a folder matches all files in
// it.
func (w *Workspace) findWithFolder(pattern string) (glob.Matches, error) {
	if !w.mayBeFolder(pattern) {
		return w.find(pattern)
	}
	found, err := glob.FindWhole(w, w.forItem(pattern), new(int))
	return w.withoutEarlier(found), err
}

// findResults returns what a pattern of the results matches. room is how many more results the task may have.
//
// An optional pattern may name a folder by chance, as core does beside the sources in core/. So such a folder counts only if the task has
// written in it, and if all of it can be saved. Otherwise it is left out, which fails no task.
func (w *Workspace) findResults(pattern string, room int) (glob.Matches, error) {
	whole, wholeErr := w.findWithFolder(pattern)
	if !slices.Contains(w.Optional, pattern) || !w.mayBeFolder(pattern) || w.isOneOfList(pattern) {
		return whole, wholeErr
	}
	made, _ := w.cutUntouched(whole.Files)
	if wholeErr == nil {
		_, wholeErr = w.describeAll(made)
	}
	if _, err := folderEntries(whole.EmptyFolders); err != nil {
		wholeErr = err
	}
	if wholeErr == nil && len(made) > 0 && len(made) <= room {
		return whole, nil
	}
	why := task.OmitUnfitFolder
	if wholeErr == nil && len(made) == 0 {
		why = task.OmitUntouchedFolder
	}
	found, err := w.find(pattern)
	for i := range found.LeftOut {
		if found.LeftOut[i].Why == task.OmitFolder {
			found.LeftOut[i].Why = why
		}
	}
	return found, err
}

// folderEntries returns the entries for the empty folders of a task, sorted and without duplicates.
func folderEntries(names []string) (entries []task.File, err error) {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > task.MaxResults {
		return nil, invalid("the task has left %d empty folders, but at most %d are allowed; %s", len(names), task.MaxResults, task.WayPastTaskLimit)
	}
	for _, name := range names {
		if bad := task.BadFileName(name); bad != "" {
			return nil, invalid("the name of the folder %s %s", task.ShowFile(name), bad)
		}
		entries = append(entries, task.FolderEntry(name, 0o755))
	}
	return entries, nil
}

// isOneOfList reports whether an optional pattern is an alternative of a required list in braces.
func (w *Workspace) isOneOfList(pattern string) bool {
	return slices.ContainsFunc(w.OneOf, func(list []string) bool { return slices.Contains(list, pattern) })
}

// isFolder reports whether a pattern without wildcards names a folder that exists.
func (w *Workspace) isFolder(pattern string) bool {
	stamp, err := w.stampAt(glob.Dir(pattern + "/*"))
	return err == nil && stamp.Mode.IsDir()
}
