package workspace

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
)

// This file finds the files of checkpoint_files for the guard, which asks who writes them while the task is frozen.

// maxWalked bounds the files and links of a walk, which a loop of links could make endless. No checkpoint has as many.
const maxWalked = 2 * task.MaxResults

// CoveredNames returns the sorted names of the files that patterns cover. It reads only folders that may have some, and follows links and
// junctions. Unlike a Listing it does not judge whether they can be saved. After an error the list would be incomplete, so there is none.
func CoveredNames(dir fs.FS, patterns []string) ([]string, error) {
	w := &walk{dir: dir, files: map[string]bool{}, links: map[string]bool{}}
	for _, pattern := range patterns {
		top := glob.Dir(pattern + "/*")
		if !filepath.IsLocal(top) { // a Listing reports it
			continue
		}
		if err := w.visitUnknown(pattern, top); err != nil {
			return nil, err
		}
	}
	return slices.Sorted(maps.Keys(w.files)), nil
}

type walk struct {
	dir   fs.FS
	files map[string]bool
	links map[string]bool // to folders
}

// visitUnknown visits a name that may be a link, or may be missing.
func (w *walk) visitUnknown(pattern, name string) error {
	info, err := fs.Stat(w.dir, name)
	isMissing := errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrInvalid)
	switch {
	case err == nil && info.IsDir():
		w.links[name] = true
		return w.visitFolder(pattern, name)
	case isMissing, !Covers([]string{pattern}, name):
	case err != nil:
		return cannotSave(name, err)
	default:
		w.files[name] = true
	}
	return nil
}

func (w *walk) visitFolder(pattern, folder string) error {
	entries, err := fs.ReadDir(w.dir, folder)
	if err != nil {
		return cannotSave(folder, err)
	}
	for _, e := range entries {
		name := path.Join(folder, e.Name())
		switch {
		case len(w.files)+len(w.links) > maxWalked:
			err = errTooManyCovered
		case !isWorthAVisit(pattern, name, e.Type()):
		case e.Type().IsRegular():
			w.files[name] = true
		case e.IsDir():
			err = w.visitFolder(pattern, name)
		default:
			err = w.visitUnknown(pattern, name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
