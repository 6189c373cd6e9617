package series

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/spec/glob"
)

// A command over rows may read files that are not sent, but that its arguments name. This file resolves those arguments to files, so that they count
// as inputs. An argument that names a file by chance only causes a needless rerun.

// lookupCache caches directory listings and glob matches, so that a long list does not cost a system call for each cell.
type lookupCache struct {
	inFolder map[string]bool // the folded names in Rows.Folder; nil if it cannot be listed
	listed   bool
	indexes  map[string]*glob.Index // by the folder in which patterns start
	long     map[string]argFiles    // by glob, for those with many matches
}

// longestName is more than any system allows for a path.
const longestName = 32 << 10

// rowPaths returns the arguments that may be paths after a row's cells are filled in. It returns nil if the tasks do not run in a local folder and no
// argument can be absolute.
func (r *Rows) rowPaths(st *task.StageSpec, row string) []string {
	mayBeAbsolute := func(name string) bool {
		return filepath.IsAbs(name) || strings.HasPrefix(name, "$") && strings.ContainsAny(row, `/\`)
	}
	if r.Folder == "" && !slices.ContainsFunc(r.OwnNames, mayBeAbsolute) {
		return nil
	}
	vars := task.Lookup(st.ItemVars(row, "/"+string(filepath.Separator)))
	return task.Map(r.OwnNames, func(name string) string {
		name, _ = task.ExpandVars(name, longestName, vars) // one that is too long becomes empty
		return name
	})
}

// pathOf returns the local path of the file that a task would open under name. It returns "" for a device, and for a relative name if the tasks do
// not run in a local folder.
func (r *Rows) pathOf(name string) string {
	switch {
	case name == "", isDevice(name):
		return ""
	case filepath.IsAbs(name):
		return filepath.Clean(name)
	case r.Folder == "", os.IsPathSeparator(name[0]):
		return ""
	}
	return filepath.Join(r.Folder, name)
}

// isDevice reports whether a path is in /dev, /proc or /sys, where files are no inputs. /dev/shm holds ordinary files.
func isDevice(path string) bool {
	under := func(dir string) bool { return strings.HasPrefix(path, dir) }
	isInDev := under("/dev/") && !under("/dev/shm/")
	return isInDev || under("/proc/") || under("/sys/")
}

// isKnownAbsent reports whether the first element of a relative name is missing from the cached listing of the tasks' folder. false means that the
// file may exist.
func (r *Rows) isKnownAbsent(name string) bool {
	if !r.named.listed {
		r.named.listed = true
		if list, err := os.ReadDir(r.Folder); err == nil {
			r.named.inFolder = map[string]bool{"": true, ".": true, "..": true}
			for _, file := range list {
				r.named.inFolder[syncer.Fold(file.Name())] = true
			}
		}
	}
	top, _, _ := strings.Cut(filepath.ToSlash(name), "/")
	return r.named.inFolder != nil && !filepath.IsAbs(name) && !r.named.inFolder[syncer.Fold(top)]
}

// resetLookupCache drops the cached listings and glob matches. Call it before each pass over the rows.
func (r *Rows) resetLookupCache() {
	r.named = lookupCache{indexes: map[string]*glob.Index{}, long: map[string]argFiles{}}
}

// argFiles holds the input files that one argument names, literally or as a shell glob. Files that the command writes are left out.
type argFiles struct {
	found  []syncer.File // the literal match, and then the glob's matches
	sorted []syncer.File
}

// resolveArgs returns the files of each argument that names any. The lists are shared, so the caller must not change them.
func (r *Rows) resolveArgs(f *syncer.Folder, args []string) (all []argFiles) {
	for _, arg := range args {
		if w := r.resolveArg(f, arg); len(w.found) > 0 {
			all = append(all, w)
		}
	}
	return all
}

// resolveArg returns the input files that an argument names, literally or as a glob.
func (r *Rows) resolveArg(f *syncer.Folder, arg string) argFiles {
	w, isKnown := r.named.long[arg]
	if isKnown {
		return w
	}
	namesNothing := !isPattern(arg) && r.isKnownAbsent(arg)
	if namesNothing || r.pathOf(arg) == "" {
		return w
	}
	var names []string
	if !r.isKnownAbsent(arg) {
		names = []string{arg}
	}
	if isPattern(arg) {
		names = append(names, r.expandGlob(arg)...)
	}
	for _, name := range names {
		file := syncer.File{Name: name, Path: r.pathOf(name)}
		matchesItself := len(w.found) > 0 && w.found[0].Path == file.Path
		if !matchesItself && r.isInput(f, file.Path) {
			w.found = append(w.found, file)
		}
	}
	w.sorted = w.found
	if !slices.IsSortedFunc(w.found, byName) {
		w.sorted = slices.SortedFunc(slices.Values(w.found), byName)
	}
	if len(names) >= longList {
		r.named.long[arg] = w
	}
	return w
}

// mergeArgFiles concatenates the files of all arguments, and sorts them by name. args is the number of arguments. A duplicate is dropped only if it
// is among the last args files; stored checksums depend on exactly this rule.
func mergeArgFiles(all []argFiles, args int) (files []syncer.File) {
	for _, w := range all {
		for _, file := range w.found {
			isListed := slices.ContainsFunc(files[max(len(files)-args, 0):], func(last syncer.File) bool { return last.Path == file.Path })
			if !isListed {
				files = append(files, file)
			}
		}
	}
	slices.SortFunc(files, byName) // the columns may be in any order
	return files
}

// isInput reports whether path is a regular file that neither the command nor this run's redirected output writes.
func (r *Rows) isInput(f *syncer.Folder, path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && !r.writesTo(info) && !f.Written.Has(path)
}

// expandGlob returns the sorted names that a shell would expand pattern to, without the state files of lanjobs.
func (r *Rows) expandGlob(pattern string) []string {
	top, below := r.Folder, filepath.Clean(pattern)
	if !filepath.IsLocal(pattern) {
		whole := r.pathOf(pattern)
		top = filepath.VolumeName(whole) + string(filepath.Separator)
		below = strings.TrimPrefix(whole, top)
	}
	if r.named.indexes[top] == nil {
		r.named.indexes[top] = &glob.Index{}
	}
	names := r.named.indexes[top].Glob(os.DirFS(top), filepath.ToSlash(below))
	if !filepath.IsLocal(pattern) {
		names = task.Map(names, func(name string) string { return filepath.Join(top, name) })
	}
	names = slices.DeleteFunc(names, isStateFile)
	slices.Sort(names)
	return names
}

// NoteWritablePaths tells f which paths the command's arguments name for the given rows, so that a file which appears there during the job counts as
// the command's output. Call it before each submit. It does nothing if the items are files.
func (s *Series) NoteWritablePaths(f *syncer.Folder, items []string) {
	r := s.Rows
	if r == nil {
		return
	}
	note := func(names []string) {
		f.Written.MayWrite(slices.DeleteFunc(task.Map(names, r.pathOf), func(path string) bool { return path == "" }))
	}
	note(r.Names)
	for _, row := range items {
		note(r.rowPaths(s.Stage(), row))
	}
}
