package datadir

import (
	"io/fs"
	"path"
	"slices"
	"strings"
)

// The functions of this file take a data folder, and return paths in it with forward slashes. They skip what they cannot read.

// WasUsed reports whether a data folder holds the identity of a node, or of one that has left.
func WasUsed(dir fs.FS) bool {
	if hasIdentity(dir, ".") {
		return true
	}
	found, _ := fs.ReadDir(dir, ".")
	return slices.ContainsFunc(found, func(f fs.DirEntry) bool { return top.find(f.Name()) == aside && hasIdentity(dir, f.Name()) })
}

func hasIdentity(dir fs.FS, folder string) bool {
	name := path.Join(folder, "identity.json")
	info, err := fs.Stat(dir, name)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	head, _ := readHead(dir, name)
	return identityFile.content(head)
}

// FirstForeign returns a file that has or lies under one of our names and that lanjobs has not written, or "". It follows links, as a node
// would. Empty folders, and files with other names at the top, do not count.
func FirstForeign(dir fs.FS) string { return top.firstForeignIn(dir, ".") }

func (e *Entry) firstForeignIn(dir fs.FS, folder string) string {
	found, _ := fs.ReadDir(dir, folder)
	for _, f := range found {
		name := path.Join(folder, f.Name())
		foreign := ""
		switch held := e.findAsStored(dir, folder, f.Name(), found); {
		case held != nil:
			foreign = held.firstForeign(dir, name)
		case e != top:
			foreign = firstFile(dir, name, f.IsDir())
		}
		if foreign != "" {
			return foreign
		}
	}
	return ""
}

// findAsStored returns the entry for a name in the folder e, or nil. It takes "Runner" for "runner" if the file system does. all is the
// content of the folder.
func (e *Entry) findAsStored(dir fs.FS, folder, name string, all []fs.DirEntry) *Entry {
	if held := e.find(name); held != nil {
		return held
	}
	lower := strings.ToLower(name)
	held := e.find(lower)
	if held == nil || slices.ContainsFunc(all, func(f fs.DirEntry) bool { return f.Name() == lower }) {
		return nil
	}
	if _, err := fs.Stat(dir, path.Join(folder, lower)); err != nil {
		return nil
	}
	return held
}

// firstForeign judges what stands under the name of e.
func (e *Entry) firstForeign(dir fs.FS, name string) string {
	info, err := fs.Stat(dir, name)
	if err != nil || !info.IsDir() && !info.Mode().IsRegular() {
		return "" // a link to nowhere, a socket or /dev/null has no content to lose
	}
	lacks := func(sibling string) bool {
		_, err := fs.Stat(dir, path.Join(path.Dir(name), sibling))
		return err != nil
	}
	switch {
	case e.hasOtherShape(info.Mode()) || slices.ContainsFunc(e.siblings, lacks):
		return firstFile(dir, name, info.IsDir())
	case e.shape == aFolder:
		return e.firstForeignIn(dir, name)
	case e.shape == aFile && !e.content.accepts(dir, name):
		return name
	}
	return ""
}

// firstFile returns a file or link at or below a path, or "".
func firstFile(dir fs.FS, name string, isFolder bool) string {
	if litter.matches(path.Base(name)) {
		return ""
	}
	if !isFolder {
		return name
	}
	found, _ := fs.ReadDir(dir, name)
	for _, f := range found {
		if file := firstFile(dir, path.Join(name, f.Name()), f.IsDir()); file != "" {
			return file
		}
	}
	return ""
}

// Unlisted returns the files and folders whose names lanjobs does not use, at the top and in our folders. It follows no link.
func Unlisted(dir fs.FS) []string { return top.unlistedIn(dir, ".") }

func (e *Entry) unlistedIn(dir fs.FS, folder string) (names []string) {
	found, _ := fs.ReadDir(dir, folder)
	for _, f := range found {
		name := path.Join(folder, f.Name())
		switch held := e.findAsStored(dir, folder, f.Name(), found); {
		case held == nil:
			names = append(names, name)
		case held.shape == aFolder && f.IsDir():
			names = append(names, held.unlistedIn(dir, name)...)
		}
	}
	return names
}

// InTheWay returns the foreign files that a node would overwrite or delete.
func InTheWay(dir fs.FS) (names []string) {
	for _, folder := range []string{".", "runner", "runner/bin"} {
		found, _ := fs.ReadDir(dir, folder)
		for _, f := range found {
			name := path.Join(folder, f.Name())
			held := Lookup(folder).findAsStored(dir, folder, f.Name(), found)
			if held == nil || !held.isReplaced || !f.Type().IsRegular() {
				continue
			}
			if held.shape == aFolder || !held.content.accepts(dir, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// Lookup returns the entry for a path in a data folder, or nil if lanjobs does not use that path.
func Lookup(name string) *Entry {
	if name == "." {
		return top
	}
	parent := Lookup(path.Dir(name))
	if parent == nil || parent.shape == aTree {
		return parent
	}
	return parent.find(path.Base(name))
}
