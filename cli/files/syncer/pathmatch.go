package syncer

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// pathMatcher tells whether two paths name one file. They may differ by a symlink to a folder, by case, or by Unicode normalization. It goes by
// directory listings and not by inodes: FUSE and some shares give each spelling an inode of its own, and two hard links are two files here, because a
// result replaces only one of them.
type pathMatcher struct {
	root   string              // where relative paths start
	dirs   map[string]realDir  // by the folder as a path spells it
	merged map[difference]bool // caches whether a folder treats names with such a difference as one file
}

// realDir is a folder without links in its path.
type realDir struct{ path, folded string }

// foldedPath is a map key that is equal for all spellings of a path. Paths with the same key may still be different files.
type foldedPath struct{ dir, name string }

// difference is how two names in a folder differ.
type difference struct {
	dir            string
	inCase, inForm bool
}

func newPathMatcher(root string) *pathMatcher {
	return &pathMatcher{root: root, dirs: map[string]realDir{}, merged: map[difference]bool{}}
}

// SameFile reports whether two absolute paths lead to one existing file or folder.
func SameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	if errA != nil || errB != nil {
		return false
	}
	return os.SameFile(infoA, infoB) || newPathMatcher("").same(a, b)
}

// Fold returns name in lower case and in Unicode NFC, as a case-insensitive file system compares it.
func Fold(name string) string { return strings.ToLower(norm.NFC.String(name)) }

// WithoutLinks resolves the symlinks in the longest part of path that exists, and appends the rest.
func WithoutLinks(path string) string {
	real, err := filepath.EvalSymlinks(path)
	if err == nil {
		return real
	}
	parent := filepath.Dir(path)
	if parent == path {
		return path
	}
	return filepath.Join(WithoutLinks(parent), filepath.Base(path))
}

// split returns the folder of path, with symlinks resolved, and the base name. It caches the folder.
func (pm *pathMatcher) split(path string) (realDir, string) {
	spelled, name := filepath.Split(path)
	dir, known := pm.dirs[spelled]
	if !known {
		dir.path = WithoutLinks(pathIn(pm.root, spelled))
		dir.folded = Fold(dir.path)
		pm.dirs[spelled] = dir
	}
	return dir, name
}

// keyOf returns the foldedPath of path.
func (pm *pathMatcher) keyOf(path string) foldedPath {
	dir, name := pm.split(path)
	return foldedPath{dir.folded, Fold(name)}
}

// same reports whether the paths a and b name the same file. While that file does not exist, it cannot know whether the disk ignores case, and
// assumes that it does not.
func (pm *pathMatcher) same(a, b string) bool {
	if a == b {
		return true
	}
	if pm.keyOf(a) != pm.keyOf(b) {
		return false
	}
	dirA, nameA := pm.split(a)
	dirB, nameB := pm.split(b)
	return pm.sameRealPath(filepath.Join(dirA.path, nameA), filepath.Join(dirB.path, nameB))
}

// sameRealPath is same for two paths that have no symlinks and an equal foldedPath. It compares them element by element.
func (pm *pathMatcher) sameRealPath(a, b string) bool {
	dir := filepath.Dir(a)
	isTop := dir == a // of a drive, whose letter has no case
	if a == b || isTop {
		return true
	}
	return pm.sameRealPath(dir, filepath.Dir(b)) && pm.sameName(dir, filepath.Base(a), filepath.Base(b))
}

// sameName reports whether a and b name the same entry of dir: they are equal, or both can be found although the listing does not have both.
func (pm *pathMatcher) sameName(dir, a, b string) bool {
	if a == b {
		return true
	}
	if !exists(filepath.Join(dir, a)) || !exists(filepath.Join(dir, b)) {
		return false
	}
	kind := difference{dir: dir, inCase: norm.NFC.String(a) != norm.NFC.String(b), inForm: !strings.EqualFold(a, b)}
	merged, known := pm.merged[kind]
	if !known {
		list, err := os.ReadDir(dir)
		lists := func(name string) bool {
			return slices.ContainsFunc(list, func(e fs.DirEntry) bool { return e.Name() == name })
		}
		merged = err == nil && !(lists(a) && lists(b))
		pm.merged[kind] = merged
	}
	return merged
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// pathMap is a multimap from files to values, which finds a file under any spelling of its path.
type pathMap[T any] struct {
	paths  *pathMatcher
	values map[foldedPath][]valueAt[T]
}

type valueAt[T any] struct {
	path  string
	value T
}

func newPathMap[T any](paths *pathMatcher) pathMap[T] {
	return pathMap[T]{paths: paths, values: map[foldedPath][]valueAt[T]{}}
}

func (m pathMap[T]) add(path string, value T) {
	at := m.paths.keyOf(path)
	m.values[at] = append(m.values[at], valueAt[T]{path, value})
}

// find returns all values that were added for the file at path, under any spelling.
func (m pathMap[T]) find(path string) (values []T) {
	for _, v := range m.values[m.paths.keyOf(path)] {
		if m.paths.same(v.path, path) {
			values = append(values, v.value)
		}
	}
	return values
}
