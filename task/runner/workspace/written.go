package workspace

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
)

// This file keeps what a task without results has written (task.StageSpec.KeepsWritten).

// Keeper stores the files that an ended task has written, and tells the cluster. That requires a valid lease.
type Keeper interface {
	KeepWritten(ctx context.Context, w *Workspace, files []task.File) error
}

// maxSearchedEntries is after how many files and folders, besides the given ones, the search for written files stops.
const maxSearchedEntries = 200_000

// KeepWritten passes the files that the task has made or changed to a Keeper with its new empty folders, unless there is no file. It
// counts the files. If it cannot keep
// some, it keeps the others and returns the first reason.
func (w *Workspace) KeepWritten(ctx context.Context, k Keeper, given *Inventory) (count int, _ error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	names, empty, notFound := w.findWritten(given)
	written, notRead := w.describeSome(names)
	if len(written) == 0 {
		return 0, cmp.Or(notFound, notRead)
	}
	folders, badFolder := folderEntries(empty)
	notKept := k.KeepWritten(ctx, w, w.asTheTaskLeftThem(slices.Concat(written, folders)))
	return len(written), cmp.Or(notKept, notFound, notRead, badFolder)
}

// FirstWritten returns one of the files that KeepWritten would keep, or "". Only an attempt that was taken over from 0.14.0 needs it.
func (w *Workspace) FirstWritten(given *Inventory) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	names, _, _ := w.findWritten(given) // what it misses gets no warning
	return strings.ToValidUTF8(cmp.Or(names...), "?")
}

// findWritten returns the sorted names of the written files that are neither reports nor results, and the new empty folders. Of too many
// files it takes the newest, because a task unpacks its material before it works.
func (w *Workspace) findWritten(given *Inventory) (names, empty []string, problem error) {
	savedOtherwise, _ := w.findAll(slices.Concat(w.Reports, w.Results)) // SaveReports and SaveFailed have met the same errors
	given.mu.Lock()
	defer given.mu.Unlock()
	var found []task.File
	problem = w.eachKeepable(maxSearchedEntries+given.entries(), func(name string, info fs.FileInfo) {
		_, isSaved := slices.BinarySearch(savedOtherwise, name)
		isWritten := !given.isUntouched(name, info) || w.isCheckpointed(name) // an earlier attempt has written the files of a checkpoint
		switch {
		case !isWritten || isSaved:
		case info.IsDir():
			empty = append(empty, name)
		default:
			found = append(found, task.File{Name: name, Modified: task.DateOf(info.ModTime())})
		}
	})
	if len(found) > task.MaxResults {
		problem = fmt.Errorf("a task wrote %d files, and keeps only the newest %d", len(found), task.MaxResults)
		slices.SortStableFunc(found, func(a, b task.File) int { return cmp.Compare(b.Modified, a.Modified) })
		found = found[:task.MaxResults]
	}
	slices.SortFunc(found, task.ByName)
	return task.Map(found, func(f task.File) string { return f.Name }), empty, problem
}

// eachKeepable visits the regular files and the empty folders outside venvs and caches, among the first so many entries of the directory. It follows no link,
// and takes the upper folders first. It returns the first reason for which it may have missed a file.
func (w *Workspace) eachKeepable(limit int, visit func(name string, info fs.FileInfo)) (problem error) {
	for queue := []string{"."}; len(queue) > 0; queue = queue[1:] {
		dir := queue[0]
		if limit <= 0 {
			return fmt.Errorf("the folder of a task has more than %d files", maxSearchedEntries)
		}
		entries, err := fs.ReadDir(w, dir)
		if err != nil {
			problem = cmp.Or(problem, cannotSave(dir, err))
		}
		if dir != "." && slices.ContainsFunc(entries, marksVenvOrCache) {
			continue
		}
		if err == nil && len(entries) == 0 && dir != "." {
			if info, err := fs.Stat(w, dir); err == nil {
				visit(dir, info)
			}
		}
		limit -= len(entries)
		for _, e := range entries {
			name := path.Join(dir, e.Name())
			if isCacheOrOurs(e) {
				continue
			}
			if e.IsDir() {
				queue = append(queue, name)
			} else if info, err := e.Info(); err == nil && info.Mode().IsRegular() {
				visit(name, info)
			}
		}
	}
	return problem
}

// cacheFolders are the caches and installed packages that do not mark themselves.
var cacheFolders = []string{"__pycache__", ".cache", ".npm", "node_modules"}

func isCacheOrOurs(e fs.DirEntry) bool {
	return e.IsDir() && slices.Contains(cacheFolders, e.Name()) || strings.HasPrefix(e.Name(), ".lanjobs-")
}

// marksVenvOrCache reports whether an entry shows that its folder is an environment of Python, or a cache such as Cargo's.
func marksVenvOrCache(e fs.DirEntry) bool {
	return slices.Contains([]string{"pyvenv.cfg", "conda-meta", "CACHEDIR.TAG"}, e.Name())
}
