package syncer

import (
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
)

// pathResolver converts between absolute paths and manifest paths, and finds a path in a list of snapshots under any spelling.
type pathResolver struct {
	*pathMatcher                               // its root is the folder of the results
	prefixes     map[string]string             // the results of prefixOf, by folder
	indexes      map[listKey]pathMap[snapshot] // the results of indexOf
}

func newPathResolver(dir string) *pathResolver {
	return &pathResolver{pathMatcher: newPathMatcher(dir), prefixes: map[string]string{}, indexes: map[listKey]pathMap[snapshot]{}}
}

// rel converts an absolute path to a manifest path: slash-separated and relative to the result folder, so that sources and results can move together.
func (pr *pathResolver) rel(path string) string {
	dir, name := filepath.Split(path)
	return pr.prefixOf(dir) + name
}

// prefixOf returns the prefix of the manifest paths of the files in dir, with a trailing slash, or "" for the result folder itself. It caches the
// result.
func (pr *pathResolver) prefixOf(dir string) string {
	prefix, known := pr.prefixes[dir]
	if known {
		return prefix
	}
	rel, err := filepath.Rel(pr.root, dir)
	if err != nil { // it is on another drive
		rel = dir
	}
	prefix = strings.TrimSuffix(filepath.ToSlash(rel), "/") + "/"
	prefix = strings.TrimPrefix(prefix, "./")
	pr.prefixes[dir] = prefix
	return prefix
}

// abs converts a manifest path to an absolute path.
func (pr *pathResolver) abs(path string) string { return pathIn(pr.root, path) }

// pathIn resolves path against dir, unless path is absolute.
func pathIn(dir, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(dir, path)
}

// itemPaths returns the set of the manifest paths of all items.
func (pr *pathResolver) itemPaths(inv *Invocation) map[string]bool {
	paths := make(map[string]bool, len(inv.Items))
	for _, item := range inv.Items {
		paths[pr.rel(item.Path)] = true
	}
	return paths
}

// expectedResults returns the manifest paths of an item's results, as far as they are known before its task runs, and whether all of them exist.
func (pr *pathResolver) expectedResults(inv *Invocation, item Item) (paths []string, complete bool) {
	paths, complete = inv.Results(item.Name)
	return task.Map(paths, pr.rel), complete
}

// listKey identifies a slice of snapshots by its address and length. Such slices never change, and the pointer keeps their memory from being reused.
type listKey struct {
	first *snapshot
	len   int
}

// minIndexed is the length from which a list is indexed or cached. An item may have thousands of results, and each is looked up.
const minIndexed = 16

// findIn returns the snapshots in all whose path names the same file as path. Pass an entry's own slice and not a copy, because the index of a long
// slice is cached by its address.
func (pr *pathResolver) findIn(path string, all []snapshot) (there []snapshot) {
	if len(all) >= minIndexed {
		return pr.indexOf(all).find(path)
	}
	for _, c := range all {
		if pr.same(c.path, path) {
			there = append(there, c)
		}
	}
	return there
}

// indexOf returns an index by path for a non-empty slice of snapshots, from a bounded cache.
func (pr *pathResolver) indexOf(all []snapshot) pathMap[snapshot] {
	key := listKey{&all[0], len(all)}
	index, known := pr.indexes[key]
	if known {
		return index
	}
	if len(pr.indexes) == maxIndexes {
		clear(pr.indexes)
	}
	index = newPathMap[snapshot](pr.pathMatcher)
	for _, c := range all {
		index.add(c.path, c)
	}
	pr.indexes[key] = index
	return index
}

// maxIndexes bounds the memory of a large library. The results of one item are looked at together, so few indexes are in use at a time.
const maxIndexes = 64

// resultsAt returns the current and old results of e whose path names the same file as path.
func (pr *pathResolver) resultsAt(path string, e *entry) []snapshot {
	return slices.Concat(pr.findIn(path, e.results), pr.findIn(path, e.oldResults))
}
