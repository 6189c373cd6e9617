package glob

import (
	"io/fs"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Index is for a caller that tries thousands of patterns on one file system, such as data/ID_*.fq for each row of a table. It reads each
// folder once, and tries a pattern only on the names that have its plain text. The zero value is ready for use.
type Index struct {
	folders map[string]*indexedFolder
}

type indexedFolder struct {
	list  []fs.DirEntry
	byKey []keyedEntry // sorted
}

// keyedEntry has the name of an entry in the form that is the same for all its spellings and cases.
type keyedEntry struct {
	key   string
	entry fs.DirEntry
}

func keyOf(text string) string { return strings.ToLower(norm.NFD.String(text)) }

// Find is like the function Find. Each call must have the same file system. A nil Index remembers nothing.
func (x *Index) Find(fsys fs.FS, pattern string, visited *int) (Matches, error) {
	return find(&globber{fsys: fsys, visited: visited, index: x}, pattern)
}

// readDir is fs.ReadDir with a cache.
func (x *Index) readDir(fsys fs.FS, dir string) ([]fs.DirEntry, error) {
	if x == nil {
		return fs.ReadDir(fsys, dir)
	}
	if known := x.folders[dir]; known != nil {
		return known.list, nil
	}
	list, err := fs.ReadDir(fsys, dir)
	if err != nil || len(list) < minIndexed {
		return list, err
	}
	folder := &indexedFolder{list: list}
	for _, e := range list {
		folder.byKey = append(folder.byKey, keyedEntry{keyOf(e.Name()), e})
	}
	slices.SortFunc(folder.byKey, func(a, b keyedEntry) int { return strings.Compare(a.key, b.key) })
	if x.folders == nil {
		x.folders = map[string]*indexedFolder{}
	}
	x.folders[dir] = folder
	return list, nil
}

// minIndexed is the number of entries from which a folder is remembered. Each row may have a small folder of its own.
const minIndexed = 16

// candidates returns those entries of a folder's list that one part of a pattern may match.
func (x *Index) candidates(dir, part string, list []fs.DirEntry) (found []fs.DirEntry) {
	if x == nil || x.folders[dir] == nil {
		return list
	}
	entries, texts := x.folders[dir].byKey, plainTexts(part)
	first, _ := slices.BinarySearchFunc(entries, texts[0], func(e keyedEntry, key string) int { return strings.Compare(e.key, key) })
	for _, e := range entries[first:] {
		if !strings.HasPrefix(e.key, texts[0]) {
			break
		}
		lacksText := slices.ContainsFunc(texts[1:], func(text string) bool { return !strings.Contains(e.key, text) })
		if !lacksText {
			found = append(found, e.entry)
		}
	}
	return found
}

// plainTexts returns the keys of the texts between the wildcards of a part, up to its first class. The first is its start, and may be empty.
func plainTexts(part string) (texts []string) {
	var text []byte
	for i := 0; i < len(part) && part[i] != '['; i++ {
		if part[i] == '*' || part[i] == '?' {
			texts = append(texts, keyOf(string(text)))
			text = nil
			continue
		}
		if part[i] == '\\' && i+1 < len(part) {
			i++
		}
		text = append(text, part[i])
	}
	return append(texts, keyOf(string(text)))
}
