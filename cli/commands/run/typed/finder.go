package typed

import (
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"lanjobs/cli/files/transfer"
	"lanjobs/task"
	"lanjobs/task/folders/share"
	"lanjobs/task/spec/glob"
)

// Finder finds the existing result files of a list's items in a folder. It caches directory listings, so that many items can share one
// read.
type Finder struct {
	// ItemAsSpelled requires the part of a result's name that comes from the item to have the item's own Unicode normalization (NFC or NFD).
	// It is for callers that track renamed items themselves.
	ItemAsSpelled bool
	// HasMade is optional. It reports whether the file at path is known to come from item, although rival's name matches it better.
	HasMade func(item, rival, path string) bool

	dir                string
	stage              *task.StageSpec
	patterns           []string // from perItemPatterns
	items              []string
	pathOf             func(item string) string
	dirCache           map[string][]dirEntry // by subfolder, sorted by key
	outranked          map[string]bool       // the items that have lost a matching file to a better-matching item
	bestMatchCache     map[string]itemMatch  // nil until bestMatches is called
	exactSpellingCache map[string]bool       // nil until exactlySpelledResults is called
}

// itemMatch is an item whose pattern matches a result, with its matchScore.
type itemMatch struct {
	item  string
	score int
}

// dirEntry is a name in a folder. key is its NFD form, which is the same for all Unicode normalizations of the name.
type dirEntry struct{ key, name string }

// NewFinder returns a Finder that looks in dir for patterns from ResultsOfItem. items is the whole list, and pathOf returns the path of an
// item that is a file.
func NewFinder(dir string, st *task.StageSpec, patterns, items []string, pathOf func(item string) string) *Finder {
	return &Finder{dir: dir, stage: st, patterns: patterns, items: items, pathOf: pathOf, dirCache: map[string][]dirEntry{}, outranked: map[string]bool{}}
}

// Find returns the files that each pattern matches for item, and the wildcard-free results that are missing. A result that is a folder
// yields the files in it. A file that matches another item better is left out, and item is then marked in f.outranked.
func (f *Finder) Find(item string) (found [][]string, missing []string) {
	for _, pattern := range f.patterns {
		var names []string
		alternatives := glob.Alternatives(pattern)
		for _, alternative := range alternatives {
			filled := fillPattern(f.stage, alternative, item)
			matched := f.filesOfItem(filled, alternative, item)
			kept := f.withoutResultsOfOthers(matched, filled, alternative, item)
			if len(kept) < len(matched) {
				f.outranked[item] = true
			}
			names = append(names, kept...)
			name, whole := literalPrefix(filled)
			isMissing := whole && len(names) == 0 && len(alternatives) == 1
			if isMissing && f.folderAt(filled) == "" {
				missing = append(missing, name)
			}
		}
		found = append(found, names)
	}
	return found, missing
}

// Folders returns the results of an item that exist as folders.
func (f *Finder) Folders(item string) (folders []string) {
	for _, pattern := range f.patterns {
		for _, alternative := range glob.Alternatives(pattern) {
			if dir := f.folderAt(fillPattern(f.stage, alternative, item)); dir != "" {
				folders = append(folders, dir)
			}
		}
	}
	return folders
}

// HasPartialFolder reports whether a result folder of item may have been delivered only in part. found comes from Find.
func (f *Finder) HasPartialFolder(history *transfer.History, item string, found [][]string) bool {
	mayBePartial := func(dir string) bool { return !history.HasWholeFolder(f.dir, dir, slices.Concat(found...)) }
	return slices.ContainsFunc(f.Folders(item), mayBePartial)
}

// folderAt returns the name of the existing folder that a wildcard-free pattern names, or "".
func (f *Finder) folderAt(pattern string) string {
	name, whole := literalPrefix(pattern)
	if !whole || name == "." {
		return ""
	}
	name = share.Spelling(f.dir, name)
	if info, err := os.Stat(filepath.Join(f.dir, name)); err != nil || !info.IsDir() {
		return ""
	}
	return name
}

// withoutResultsOfOthers drops the names that match another item better, unless HasMade says that item made them. With {.}-*, scan-2-1.png
// belongs to scan-2.pdf, although it also matches the pattern of scan.pdf. filled is pattern with item filled in.
func (f *Finder) withoutResultsOfOthers(names []string, filled, pattern, item string) []string {
	score := matchScore(filled, pattern)
	if score == exactScore {
		return names
	}
	return slices.DeleteFunc(names, func(name string) bool {
		best, isClaimed := f.bestMatches()[name]
		if !isClaimed || best.score <= score {
			return false
		}
		return f.HasMade == nil || !f.HasMade(item, best.item, filepath.Join(f.dir, name))
	})
}

// exactScore is the matchScore of a pattern without wildcards.
const exactScore = math.MaxInt

// matchScore returns how many characters the item contributes to filled, which is pattern with that item filled in. The higher the score,
// the more specific the match. A pattern without wildcards gets exactScore.
func matchScore(filled, pattern string) int {
	if _, whole := literalPrefix(filled); whole {
		return exactScore
	}
	bare, _ := task.ExpandVars(pattern, 4*task.MaxFileName, func(string) (string, bool) { return "", true })
	length := func(text string) int {
		return utf8.RuneCountInString(norm.NFC.String(strings.ReplaceAll(text, `\`, "")))
	}
	return length(filled) - length(bare)
}

// bestMatches maps each result file to the matching item with the highest matchScore. It ignores items that may themselves be results, or
// a.small.txt would take a.small.log from a.txt.
func (f *Finder) bestMatches() map[string]itemMatch {
	if f.bestMatchCache != nil {
		return f.bestMatchCache
	}
	type match struct {
		source, name string
		itemMatch
	}
	var matches []match
	isResult := map[string]bool{}
	for _, pattern := range f.patterns {
		for _, alternative := range glob.Alternatives(pattern) {
			for _, item := range f.items {
				filled, source := fillPattern(f.stage, alternative, item), f.pathOf(item)
				score := matchScore(filled, alternative)
				for _, name := range f.filesOfItem(filled, alternative, item) {
					result := filepath.Join(f.dir, name)
					isResult[result] = isResult[result] || result != source
					matches = append(matches, match{source, name, itemMatch{item, score}})
				}
			}
		}
	}
	f.bestMatchCache = map[string]itemMatch{}
	for _, m := range matches {
		best, isClaimed := f.bestMatchCache[m.name]
		isBetter := !isClaimed || m.score > best.score // a score is negative if path.Clean has removed ./ from the pattern
		if isBetter && !isResult[m.source] {
			f.bestMatchCache[m.name] = m.itemMatch
		}
	}
	return f.bestMatchCache
}

// filesOfItem returns the files that match filled, which is pattern with item filled in. Two items may differ only in Unicode
// normalization, and then neither gets the other's results.
func (f *Finder) filesOfItem(filled, pattern, item string) []string {
	return slices.DeleteFunc(f.matchingFiles(filled), func(name string) bool {
		if !share.HasSpellings(filled+name) || matchesAsSpelled(filled, name) {
			return false
		}
		return f.ItemAsSpelled && f.spellsItemDifferently(name, pattern, item) || f.exactlySpelledResults()[name]
	})
}

// spellsItemDifferently reports whether name contains the item's part of pattern in another Unicode normalization than the item has.
func (f *Finder) spellsItemDifferently(name, pattern, item string) bool {
	inserted := task.VarsIn(pattern)
	return slices.ContainsFunc(f.stage.ItemVars(item, "/"), func(part task.KV) bool {
		return slices.Contains(inserted, part.Name) && share.HasSpellings(part.Value) && !strings.Contains(name, path.Clean(part.Value))
	})
}

// matchesAsSpelled reports whether pattern matches name without any Unicode normalization.
func matchesAsSpelled(pattern, name string) bool {
	folder, whole := literalPrefix(pattern)
	isInFolder := whole && strings.HasPrefix(name, folder+"/")
	return name == pattern || isInFolder || glob.MatchAsSpelled(pattern, name)
}

// exactlySpelledResults returns the set of result files that some item's pattern matches without Unicode normalization.
func (f *Finder) exactlySpelledResults() map[string]bool {
	if f.exactSpellingCache != nil {
		return f.exactSpellingCache
	}
	f.exactSpellingCache = map[string]bool{}
	for _, pattern := range f.patterns {
		for _, alternative := range glob.Alternatives(pattern) {
			for _, item := range f.items {
				filled := fillPattern(f.stage, alternative, item)
				for _, name := range f.matchingFiles(filled) {
					f.exactSpellingCache[name] = f.exactSpellingCache[name] || matchesAsSpelled(filled, name)
				}
			}
		}
	}
	return f.exactSpellingCache
}

// matchingFiles returns the regular files that pattern matches, relative to f.dir. A pattern that names a folder yields the files in it.
// Unreadable files count as missing.
func (f *Finder) matchingFiles(pattern string) (names []string) {
	start, whole := literalPrefix(pattern)
	dir, prefix := path.Split(start)
	switch {
	case f.folderAt(pattern) != "":
		inside, _ := glob.FindWhole(os.DirFS(f.dir), pattern, new(0))
		names = inside.Files
	case whole:
		names = []string{share.Spelling(f.dir, start)}
	case prefix == "" || strings.Count(pattern, "/") > strings.Count(dir, "/"):
		names, _ = glob.Files(os.DirFS(f.dir), pattern, new(0))
	default:
		names = slices.DeleteFunc(f.startingWith(dir, prefix), func(name string) bool {
			isPlainName := norm.NFD.String(name) == norm.NFD.String(pattern)
			return !isPlainName && !glob.Match(pattern, name)
		})
	}
	return slices.DeleteFunc(names, func(name string) bool {
		info, err := os.Stat(filepath.Join(f.dir, name))
		return err != nil || !info.Mode().IsRegular()
	})
}

// startingWith returns the paths in the subfolder dir whose names begin with prefix, in any Unicode normalization. dir is empty or ends
// with a slash.
func (f *Finder) startingWith(dir, prefix string) (names []string) {
	dir = share.Spelling(f.dir, dir)
	list, known := f.dirCache[dir]
	if !known {
		entries, _ := os.ReadDir(filepath.Join(f.dir, dir))
		list = task.Map(entries, func(e os.DirEntry) dirEntry { return dirEntry{norm.NFD.String(e.Name()), e.Name()} })
		slices.SortStableFunc(list, func(a, b dirEntry) int { return strings.Compare(a.key, b.key) })
		f.dirCache[dir] = list
	}
	prefix = norm.NFD.String(prefix)
	i, _ := slices.BinarySearchFunc(list, prefix, func(e dirEntry, key string) int { return strings.Compare(e.key, key) })
	for ; i < len(list) && strings.HasPrefix(list[i].key, prefix); i++ {
		names = append(names, dir+list[i].name)
	}
	return names
}

// literalPrefix returns the unescaped text before a pattern's first wildcard. whole is true if there is no wildcard.
func literalPrefix(pattern string) (start string, whole bool) {
	var fixed []byte
	for i := 0; i < len(pattern); i++ {
		if strings.IndexByte("*?[", pattern[i]) >= 0 {
			return string(fixed), false
		}
		if pattern[i] == '\\' && i+1 < len(pattern) {
			i++
		}
		fixed = append(fixed, pattern[i])
	}
	return string(fixed), true
}
