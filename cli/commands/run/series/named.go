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

// This file finds the files that the command of some rows names, and that no job sends. A word that names one by chance only makes a row run
// again.

// lookupCache avoids a system call for each cell of a long list.
type lookupCache struct {
	inFolder map[string]bool // the folded names in Rows.Folder; nil if it cannot be listed
	listed   bool
	indexes  map[string]*glob.Index // by the folder in which patterns start
	long     map[string]argFiles    // the patterns with a long list of files
}

// longestName is more than any system allows for a path.
const longestName = 32 << 10

// rowPaths returns the words that may name files of one row.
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

// pathOf returns where a task finds a name, or "" if that is no place for an input on this machine.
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

// isDevice reports whether a path describes the machine, although it may look like a file.
func isDevice(path string) bool {
	under := func(dir string) bool { return strings.HasPrefix(path, dir) }
	isInDev := under("/dev/") && !under("/dev/shm/")
	return isInDev || under("/proc/") || under("/sys/")
}

// isKnownAbsent reports whether the listing of the folder shows that a name stands for nothing.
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

// resetLookupCache forgets what the folder had. Call it before each pass over the rows.
func (r *Rows) resetLookupCache() {
	r.named = lookupCache{indexes: map[string]*glob.Index{}, long: map[string]argFiles{}}
}

// argFiles are the files that one word stands for, also as a pattern of a shell. Those that the line writes are not among them.
type argFiles struct {
	found  []syncer.File // the file of that very name, and then the matches
	sorted []syncer.File
}

// resolveArgs returns the files of those words that stand for some. The caller must not change the lists.
func (r *Rows) resolveArgs(f *syncer.Folder, args []string) (all []argFiles) {
	for _, arg := range args {
		if w := r.resolveArg(f, arg); len(w.found) > 0 {
			all = append(all, w)
		}
	}
	return all
}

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

// mergeArgFiles makes one list of the files of so many words. It drops a file only if that repeats one of the last few. Records depend on that.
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

// isInput reports whether a path leads to a file that the line does not write.
func (r *Rows) isInput(f *syncer.Folder, path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && !r.writesTo(info) && !f.Written.Has(path)
}

// expandGlob returns the sorted names that a shell would put in the place of a pattern. A word that is no pattern matches nothing.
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

// NoteWritablePaths tells a folder which files the command may write in a job for some items.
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
