package series

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/folder"
	"lanjobs/task"
)

// This file finds the files that the command of some rows names, and that no job sends. A word that names one by chance only makes a row run
// again.

// namedFiles spares a long list a system call for each of its cells.
type namedFiles struct {
	inFolder map[string]bool // the folded names in Rows.Folder; nil if it cannot be listed
	listed   bool
}

// longestName is more than any system allows for a path.
const longestName = 32 << 10

// ownNames returns the words that may name files of one row.
func (r *Rows) ownNames(st *task.StageSpec, row string) []string {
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
	return under("/proc/") || under("/sys/") || under("/dev/") && !under("/dev/shm/")
}

// isSurelyAbsent reports whether the listing of the folder shows that a name stands for nothing.
func (r *Rows) isSurelyAbsent(name string) bool {
	if !r.named.listed {
		r.named.listed = true
		if list, err := os.ReadDir(r.Folder); err == nil {
			r.named.inFolder = map[string]bool{"": true, ".": true, "..": true}
			for _, file := range list {
				r.named.inFolder[folder.Fold(file.Name())] = true
			}
		}
	}
	top, _, _ := strings.Cut(filepath.ToSlash(name), "/")
	return r.named.inFolder != nil && !filepath.IsAbs(name) && !r.named.inFolder[folder.Fold(top)]
}

// inputsAmong returns the files that some words stand for, also as patterns of a shell. It leaves out those that the line writes.
func (r *Rows) inputsAmong(f *folder.Folder, names []string) (files []folder.Item) {
	add := func(name, path string) {
		info, err := os.Stat(path)
		isFile := err == nil && info.Mode().IsRegular()
		isListed := slices.ContainsFunc(files[max(len(files)-len(names), 0):], func(file folder.Item) bool { return file.Path == path })
		if isFile && !isListed && !r.takesOutput(info) && !f.IsWritten(path) {
			files = append(files, folder.Item{Name: name, Path: path})
		}
	}
	for _, name := range names {
		isPattern := name != "*" && strings.ContainsAny(name, "*?") // a lone * may be a product
		if !isPattern && r.isSurelyAbsent(name) {
			continue
		}
		path := r.pathOf(name)
		if path == "" {
			continue
		}
		add(name, path)
		if isPattern {
			for _, match := range r.matches(name) {
				add(match, r.pathOf(match))
			}
		}
	}
	slices.SortFunc(files, func(a, b folder.Item) int { return strings.Compare(a.Name, b.Name) }) // the columns may be in any order
	return files
}

// matches returns the names that a shell would put in the place of a pattern. A word that is no pattern matches nothing.
func (r *Rows) matches(pattern string) []string {
	var names []string
	if filepath.IsLocal(pattern) {
		names, _ = fs.Glob(os.DirFS(r.Folder), filepath.ToSlash(filepath.Clean(pattern)))
	} else {
		names, _ = filepath.Glob(r.pathOf(pattern))
	}
	return slices.DeleteFunc(names, isRecord)
}

func (r *Rows) takesOutput(file fs.FileInfo) bool {
	return slices.ContainsFunc(r.Outputs, func(out fs.FileInfo) bool { return os.SameFile(out, file) })
}

// BeforeJob tells a folder which files the command may write in a job for some items.
func (s *Series) BeforeJob(f *folder.Folder, items []string) {
	r := s.Rows
	if r == nil {
		return
	}
	note := func(names []string) {
		f.MayWrite(slices.DeleteFunc(task.Map(names, r.pathOf), func(path string) bool { return path == "" }))
	}
	note(r.Names)
	for _, row := range items {
		note(r.ownNames(s.Stage(), row))
	}
}

// ChangedInputs returns the named files of all rows that have changed since the run began.
func (s *Series) ChangedInputs() (names []string) {
	if s.Rows == nil {
		return nil
	}
	for name, before := range s.Rows.stamps {
		if now, _ := folder.StampOf(s.Rows.pathOf(name)); !now.Same(before) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
