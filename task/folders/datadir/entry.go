package datadir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"

	"lanjobs/task/system/fileop"
)

// Entry describes the files or folders that lanjobs keeps under one pattern of names.
type Entry struct {
	pattern    string         // a regular expression for the whole name
	name       *regexp.Regexp // use matches, which compiles it
	compile    sync.Once
	shape      shape
	holds      []*Entry // the content of a folder
	content    test     // recognises a file; nil if its name must do
	siblings   []string // what lanjobs has made in the same folder before it writes this entry
	isReplaced bool     // a node overwrites or deletes it without reading it
}

type shape int

const (
	aFile   shape = iota
	aFolder       // holds only the listed entries
	aTree         // a file, or a folder with any content
)

func file(name string) *Entry { return &Entry{pattern: name} }

// matches reports whether a name is that of the entry. Most commands never ask, and must not pay for the pattern at their start.
func (e *Entry) matches(name string) bool {
	e.compile.Do(func() { e.name = regexp.MustCompile(`^(?:` + e.pattern + `)$`) })
	return e.name.MatchString(name)
}

func tree(name string) *Entry {
	e := file(name)
	e.shape = aTree
	return e
}

func folder(name string, holds ...*Entry) *Entry {
	e := file(name)
	e.shape = aFolder
	e.holds = holds
	return e
}

func (e *Entry) with(content test) *Entry {
	e.content = content
	return e
}

func (e *Entry) beside(siblings ...string) *Entry {
	e.siblings = siblings
	return e
}

func eachBeside(siblings []string, entries ...*Entry) []*Entry {
	for _, e := range entries {
		e.beside(siblings...)
	}
	return entries
}

func (e *Entry) replaced() *Entry {
	e.isReplaced = true
	return e
}

// find returns the entry for a name in the folder e, or nil.
func (e *Entry) find(name string) *Entry {
	i := slices.IndexFunc(e.holds, func(held *Entry) bool { return held.matches(name) })
	if i < 0 {
		return nil
	}
	return e.holds[i]
}

// Has reports whether lanjobs uses a name in the folder e.
func (e *Entry) Has(name string) bool { return e.find(name) != nil }

// Remove is like os.RemoveAll for the folder e at a path, but leaves foreign files and the folders that hold them. It follows no link.
func (e *Entry) Remove(path string) error {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case e.hasOtherShape(info.Mode()):
		return nil
	case e.shape != aFolder || !info.IsDir():
		return fileop.RemoveAll(path)
	}
	found, err := os.ReadDir(path)
	errs := []error{err}
	for _, f := range found {
		if held := e.find(f.Name()); held != nil {
			errs = append(errs, held.Remove(filepath.Join(path, f.Name())))
		}
	}
	if left, _ := os.ReadDir(path); len(left) == 0 {
		errs = append(errs, fileop.Remove(path))
	}
	return errors.Join(errs...)
}

// hasOtherShape reports whether a file stands where lanjobs has a folder, or the other way round.
func (e *Entry) hasOtherShape(mode fs.FileMode) bool {
	isFileForFolder := e.shape == aFolder && mode.IsRegular()
	isFolderForFile := e.shape == aFile && mode.IsDir()
	return isFileForFolder || isFolderForFile
}
