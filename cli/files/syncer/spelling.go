package syncer

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// spellings tells whether two paths name one file. They may differ by a link to a folder, by case, or by the Unicode form of é. It goes by
// the listings of folders and not by inodes: FUSE and some shares give each spelling an inode of its own, and two hard links are two files
// here, because a result replaces only one of them.
type spellings struct {
	root   string              // where relative paths start
	dirs   map[string]realDir  // by the folder as a path spells it
	merged map[difference]bool // whether a folder takes such names for one
}

// realDir is a folder without links in its path.
type realDir struct{ path, folded string }

// place is equal for all spellings of a path. Paths with one place may still be different files.
type place struct{ dir, name string }

// difference is how two names in a folder differ.
type difference struct {
	dir            string
	inCase, inForm bool
}

func newSpellings(root string) *spellings {
	return &spellings{root: root, dirs: map[string]realDir{}, merged: map[difference]bool{}}
}

// SameFile reports whether two absolute paths lead to one existing file or folder.
func SameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	if errA != nil || errB != nil {
		return false
	}
	return os.SameFile(infoA, infoB) || newSpellings("").same(a, b)
}

// Fold returns a name as a disk that ignores case and Unicode forms sees it.
func Fold(name string) string { return strings.ToLower(norm.NFC.String(name)) }

// WithoutLinks follows the links in as much of a path as exists.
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

func (s *spellings) split(path string) (realDir, string) {
	spelled, name := filepath.Split(path)
	dir, known := s.dirs[spelled]
	if !known {
		dir.path = WithoutLinks(pathIn(s.root, spelled))
		dir.folded = Fold(dir.path)
		s.dirs[spelled] = dir
	}
	return dir, name
}

func (s *spellings) placeOf(path string) place {
	dir, name := s.split(path)
	return place{dir.folded, Fold(name)}
}

// same reports whether a file that is written to one path would be at the other one too. While there is no such file, it cannot know
// whether the disk ignores case, and assumes that it does not.
func (s *spellings) same(a, b string) bool {
	if a == b {
		return true
	}
	if s.placeOf(a) != s.placeOf(b) {
		return false
	}
	dirA, nameA := s.split(a)
	dirB, nameB := s.split(b)
	return s.sameRealPath(filepath.Join(dirA.path, nameA), filepath.Join(dirB.path, nameB))
}

func (s *spellings) sameRealPath(a, b string) bool {
	dir := filepath.Dir(a)
	isTop := dir == a // of a drive, whose letter has no case
	if a == b || isTop {
		return true
	}
	return s.sameRealPath(dir, filepath.Dir(b)) && s.sameName(dir, filepath.Base(a), filepath.Base(b))
}

// sameName reports whether a folder answers to two names, but does not list both.
func (s *spellings) sameName(dir, a, b string) bool {
	if a == b {
		return true
	}
	if !exists(filepath.Join(dir, a)) || !exists(filepath.Join(dir, b)) {
		return false
	}
	kind := difference{dir: dir, inCase: norm.NFC.String(a) != norm.NFC.String(b), inForm: !strings.EqualFold(a, b)}
	merged, known := s.merged[kind]
	if !known {
		list, err := os.ReadDir(dir)
		lists := func(name string) bool {
			return slices.ContainsFunc(list, func(e fs.DirEntry) bool { return e.Name() == name })
		}
		merged = err == nil && !(lists(a) && lists(b))
		s.merged[kind] = merged
	}
	return merged
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// byFile holds values for files, and finds them under any spelling of their paths.
type byFile[T any] struct {
	paths  *spellings
	values map[place][]valueAt[T]
}

type valueAt[T any] struct {
	path  string
	value T
}

func newByFile[T any](paths *spellings) byFile[T] {
	return byFile[T]{paths: paths, values: map[place][]valueAt[T]{}}
}

func (m byFile[T]) add(path string, value T) {
	at := m.paths.placeOf(path)
	m.values[at] = append(m.values[at], valueAt[T]{path, value})
}

func (m byFile[T]) find(path string) (values []T) {
	for _, v := range m.values[m.paths.placeOf(path)] {
		if m.paths.same(v.path, path) {
			values = append(values, v.value)
		}
	}
	return values
}
