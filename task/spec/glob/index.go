package glob

import (
	"cmp"
	"index/suffixarray"
	"io/fs"
	"path"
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

	texts  *suffixarray.Index // of all keys, each followed by a slash; nil until it is needed
	starts []int              // where each key begins in it
}

// keyedEntry has the name of an entry in the form that is the same for all its spellings and cases.
type keyedEntry struct {
	key   string
	entry fs.DirEntry
}

func keyOf(text string) string { return strings.ToLower(norm.NFD.String(text)) }

// Find is like the function Find, but ** skips the folders such as failed that lanjobs get has made.
// Each call must have the same file system. A nil Index remembers nothing.
func (x *Index) Find(fsys fs.FS, pattern string, visited *int) (Matches, error) {
	return find(&globber{fsys: fsys, visited: visited, index: x, inputs: true}, pattern)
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
	texts := plainTexts(part)
	for _, e := range x.folders[dir].narrowed(texts) {
		lacksText := slices.ContainsFunc(texts[1:], func(text string) bool { return !strings.Contains(e.key, text) })
		if !lacksText {
			found = append(found, e.entry)
		}
	}
	return found
}

// narrowed returns, in their order, a short list with all entries whose keys begin with texts[0] and contain the other texts.
func (f *indexedFolder) narrowed(texts []string) []keyedEntry {
	order := func(e keyedEntry, start string) int {
		return strings.Compare(e.key[:min(len(e.key), len(start))], start)
	}
	first, _ := slices.BinarySearchFunc(f.byKey, texts[0], order)
	count, _ := slices.BinarySearchFunc(f.byKey[first:], texts[0], func(e keyedEntry, start string) int { return cmp.Or(order(e, start), -1) })
	longest := slices.MaxFunc(append(texts[1:], ""), func(a, b string) int { return cmp.Compare(len(a), len(b)) })
	if count < minIndexed || longest == "" {
		return f.byKey[first : first+count]
	}
	hits := f.index().Lookup([]byte(longest), count)
	if len(hits) == count { // that text is no rarer than the start
		return f.byKey[first : first+count]
	}
	var places []int
	for _, offset := range hits {
		next, _ := slices.BinarySearch(f.starts, offset+1)
		if place := next - 1; place >= first && place < first+count {
			places = append(places, place)
		}
	}
	slices.Sort(places)
	var entries []keyedEntry
	for _, place := range slices.Compact(places) {
		entries = append(entries, f.byKey[place])
	}
	return entries
}

func (f *indexedFolder) index() *suffixarray.Index {
	if f.texts != nil {
		return f.texts
	}
	var all []byte
	for _, e := range f.byKey {
		f.starts = append(f.starts, len(all))
		all = append(append(all, e.key...), '/')
	}
	f.texts = suffixarray.New(all)
	return f.texts
}

// Glob returns the matches of fs.Glob for a clean pattern, in any order. Unlike Find, it has no **, and also matches folders and hidden names.
func (x *Index) Glob(fsys fs.FS, pattern string) (names []string) {
	above, part := path.Dir(pattern), path.Base(pattern)
	dirs := []string{above}
	if strings.ContainsAny(above, `*?[\`) {
		dirs = x.Glob(fsys, above)
	}
	for _, dir := range dirs {
		list, _ := x.readDir(fsys, dir) // what is no folder has no matches
		for _, e := range x.candidates(dir, part, list) {
			if matches, _ := path.Match(part, e.Name()); matches { // a word that is no pattern matches nothing
				names = append(names, path.Join(dir, e.Name()))
			}
		}
	}
	return names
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
