package syncer

import (
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
)

// locator translates between absolute paths and those of the record, and finds a path in a list under any spelling.
type locator struct {
	*spellings                             // its root is the folder of the results
	prefixes   map[string]string           // the results of prefixOf, by folder
	indexes    map[listKey]byFile[content] // the results of indexOf
}

func newLocator(dir string) *locator {
	return &locator{spellings: newSpellings(dir), prefixes: map[string]string{}, indexes: map[listKey]byFile[content]{}}
}

// rel returns a path as the record has it. So sources and results can move together.
func (l *locator) rel(path string) string {
	dir, name := filepath.Split(path)
	return l.prefixOf(dir) + name
}

// prefixOf returns how the record's paths of the files in a folder begin.
func (l *locator) prefixOf(dir string) string {
	prefix, known := l.prefixes[dir]
	if known {
		return prefix
	}
	rel, err := filepath.Rel(l.root, dir)
	if err != nil { // it is on another drive
		rel = dir
	}
	prefix = strings.TrimSuffix(filepath.ToSlash(rel), "/") + "/"
	prefix = strings.TrimPrefix(prefix, "./")
	l.prefixes[dir] = prefix
	return prefix
}

func (l *locator) abs(path string) string { return pathIn(l.root, path) }

func pathIn(dir, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(dir, path)
}

func (l *locator) itemPaths(line *Line) map[string]bool {
	paths := make(map[string]bool, len(line.Items))
	for _, item := range line.Items {
		paths[l.rel(item.Path)] = true
	}
	return paths
}

func (l *locator) expectedResults(line *Line, item Item) (paths []string, complete bool) {
	paths, complete = line.Results(item.Name)
	return task.Map(paths, l.rel), complete
}

// listKey identifies a list of contents. Such lists never change, and the key keeps their memory from being used again.
type listKey struct {
	first *content
	len   int
}

// minIndexed is the length from which at builds an index. An item may have thousands of results, and each is looked up.
const minIndexed = 16

// at returns the contents in all that were at path. Pass an entry's own list, not a new copy for each call.
func (l *locator) at(path string, all []content) (there []content) {
	if len(all) >= minIndexed {
		return l.indexOf(all).find(path)
	}
	for _, c := range all {
		if l.same(c.path, path) {
			there = append(there, c)
		}
	}
	return there
}

func (l *locator) indexOf(all []content) byFile[content] {
	key := listKey{&all[0], len(all)}
	index, known := l.indexes[key]
	if known {
		return index
	}
	if len(l.indexes) == maxIndexes {
		clear(l.indexes)
	}
	index = newByFile[content](l.spellings)
	for _, c := range all {
		index.add(c.path, c)
	}
	l.indexes[key] = index
	return index
}

// maxIndexes bounds the memory of a large library. The results of one item are looked at together, so few indexes are in use at a time.
const maxIndexes = 64

// madeAt returns what an entry has made at a path.
func (l *locator) madeAt(path string, e *entry) []content {
	return slices.Concat(l.at(path, e.results), l.at(path, e.former))
}
