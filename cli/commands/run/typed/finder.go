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

// Finder looks for the results of items in a folder. It reads each subfolder once, however many items have results there.
type Finder struct {
	// ItemAsSpelled is for a caller that tracks renamed items itself. Only the rest of a result's name may then have another spelling of ü.
	ItemAsSpelled bool
	// HasMade, if set, reports whether the file at a path is known to come from an item rather than from a rival whose name fits better.
	HasMade func(item, rival, path string) bool

	dir       string
	stage     *task.StageSpec
	patterns  []string // from resultsOfOneItem
	items     []string
	pathOf    func(item string) string
	listed    map[string][]listedName
	outranked map[string]bool  // the items for which Find has left out the results of others
	fits      map[string]claim // see bestFits; nil until it is needed
	spelled   map[string]bool  // the results that some item spells as they are stored; nil until it is needed
}

// claim is an item with its fitOf a result.
type claim struct {
	item string
	fit  int
}

// listedName is an entry of a folder. Its key is the decomposed name, which is the same for both spellings of ü.
type listedName struct{ key, name string }

// NewFinder returns a Finder for the patterns that ResultsOfItem has returned, and for all items of a list. pathOf returns where an item
// is, if it is a file.
func NewFinder(dir string, st *task.StageSpec, patterns, items []string, pathOf func(item string) string) *Finder {
	return &Finder{dir: dir, stage: st, patterns: patterns, items: items, pathOf: pathOf, listed: map[string][]listedName{}, outranked: map[string]bool{}}
}

// Find returns the files that each pattern matches for an item, and the names of the missing results that have no wildcard. A folder
// among the results stands for its files.
func (f *Finder) Find(item string) (found [][]string, missing []string) {
	for _, pattern := range f.patterns {
		var names []string
		alternatives := glob.Alternatives(pattern)
		for _, one := range alternatives {
			own := patternFor(f.stage, one, item)
			matched := f.ownFiles(own, one, item)
			kept := f.withoutResultsOfOthers(matched, own, one, item)
			if len(kept) < len(matched) {
				f.outranked[item] = true
			}
			names = append(names, kept...)
			name, whole := fixedStart(own)
			isMissing := whole && len(names) == 0 && len(alternatives) == 1
			if isMissing && f.folderAt(own) == "" {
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
		for _, one := range glob.Alternatives(pattern) {
			if dir := f.folderAt(patternFor(f.stage, one, item)); dir != "" {
				folders = append(folders, dir)
			}
		}
	}
	return folders
}

// HasPartialFolder reports whether one of the Folders of an item may lack a file. found is what Find has returned.
func (f *Finder) HasPartialFolder(history *transfer.History, item string, found [][]string) bool {
	mayBePartial := func(dir string) bool { return !history.HasWholeFolder(f.dir, dir, slices.Concat(found...)) }
	return slices.ContainsFunc(f.Folders(item), mayBePartial)
}

// folderAt returns the folder that a pattern names without wildcards, or "".
func (f *Finder) folderAt(pattern string) string {
	name, whole := fixedStart(pattern)
	if !whole || name == "." {
		return ""
	}
	name = share.Spelling(f.dir, name)
	if info, err := os.Stat(filepath.Join(f.dir, name)); err != nil || !info.IsDir() {
		return ""
	}
	return name
}

// withoutResultsOfOthers leaves out the files that fit another item better. With {.}-*, scan-2-1.png is a result of scan-2.pdf, although it
// also matches the pattern of scan.pdf. own is the patternFor an item.
func (f *Finder) withoutResultsOfOthers(names []string, own, pattern, item string) []string {
	fit := fitOf(own, pattern)
	if fit == exactFit {
		return names
	}
	return slices.DeleteFunc(names, func(name string) bool {
		best, isClaimed := f.bestFits()[name]
		if !isClaimed || best.fit <= fit {
			return false
		}
		return f.HasMade == nil || !f.HasMade(item, best.item, filepath.Join(f.dir, name))
	})
}

// exactFit is the fit of a name without wildcards.
const exactFit = math.MaxInt

// fitOf returns how many characters of the names that own matches come from its item. own is the patternFor that item.
func fitOf(own, pattern string) int {
	if _, whole := fixedStart(own); whole {
		return exactFit
	}
	bare, _ := task.ExpandVars(pattern, 4*task.MaxFileName, func(string) (string, bool) { return "", true })
	length := func(text string) int {
		return utf8.RuneCountInString(norm.NFC.String(strings.ReplaceAll(text, `\`, "")))
	}
	return length(own) - length(bare)
}

// bestFits returns for each result the item with the highest fitOf those that match it. It leaves out the items that may themselves be results of
// others, or a.small.txt would take a.small.log from a.txt.
func (f *Finder) bestFits() map[string]claim {
	if f.fits != nil {
		return f.fits
	}
	type match struct {
		source, name string
		claim
	}
	var matches []match
	isResult := map[string]bool{}
	for _, pattern := range f.patterns {
		for _, one := range glob.Alternatives(pattern) {
			for _, item := range f.items {
				own, source := patternFor(f.stage, one, item), f.pathOf(item)
				fit := fitOf(own, one)
				for _, name := range f.ownFiles(own, one, item) {
					result := filepath.Join(f.dir, name)
					isResult[result] = isResult[result] || result != source
					matches = append(matches, match{source, name, claim{item, fit}})
				}
			}
		}
	}
	f.fits = map[string]claim{}
	for _, m := range matches {
		best, isClaimed := f.fits[m.name]
		isBetter := !isClaimed || m.fit > best.fit // a fit may be negative, where ./ has gone from the pattern
		if isBetter && !isResult[m.source] {
			f.fits[m.name] = m.claim
		}
	}
	return f.fits
}

// ownFiles returns what own matches, which is the patternFor an item. Two items may differ only in their spelling of ü, and neither gets the
// other's results.
func (f *Finder) ownFiles(own, pattern, item string) []string {
	return slices.DeleteFunc(f.files(own), func(name string) bool {
		if !share.HasSpellings(own+name) || spells(own, name) {
			return false
		}
		return f.ItemAsSpelled && f.respells(name, pattern, item) || f.spelledResults()[name]
	})
}

// respells reports whether a name has a part of an item, which a pattern inserts, in another spelling.
func (f *Finder) respells(name, pattern, item string) bool {
	inserted := task.VarsIn(pattern)
	return slices.ContainsFunc(f.stage.ItemVars(item, "/"), func(part task.KV) bool {
		return slices.Contains(inserted, part.Name) && share.HasSpellings(part.Value) && !strings.Contains(name, path.Clean(part.Value))
	})
}

func spells(pattern, name string) bool {
	folder, whole := fixedStart(pattern)
	isInFolder := whole && strings.HasPrefix(name, folder+"/")
	return name == pattern || isInFolder || glob.MatchAsSpelled(pattern, name)
}

func (f *Finder) spelledResults() map[string]bool {
	if f.spelled != nil {
		return f.spelled
	}
	f.spelled = map[string]bool{}
	for _, pattern := range f.patterns {
		for _, one := range glob.Alternatives(pattern) {
			for _, item := range f.items {
				own := patternFor(f.stage, one, item)
				for _, name := range f.files(own) {
					f.spelled[name] = f.spelled[name] || spells(own, name)
				}
			}
		}
	}
	return f.spelled
}

// files returns what a pattern matches. What cannot be read counts as missing.
func (f *Finder) files(pattern string) (names []string) {
	start, whole := fixedStart(pattern)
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

// startingWith returns the paths in a subfolder whose names begin with a prefix, in any spelling. dir is empty, or ends with a slash.
func (f *Finder) startingWith(dir, prefix string) (names []string) {
	dir = share.Spelling(f.dir, dir)
	list, known := f.listed[dir]
	if !known {
		entries, _ := os.ReadDir(filepath.Join(f.dir, dir))
		list = task.Map(entries, func(e os.DirEntry) listedName { return listedName{norm.NFD.String(e.Name()), e.Name()} })
		slices.SortStableFunc(list, func(a, b listedName) int { return strings.Compare(a.key, b.key) })
		f.listed[dir] = list
	}
	prefix = norm.NFD.String(prefix)
	i, _ := slices.BinarySearchFunc(list, prefix, func(e listedName, key string) int { return strings.Compare(e.key, key) })
	for ; i < len(list) && strings.HasPrefix(list[i].key, prefix); i++ {
		names = append(names, dir+list[i].name)
	}
	return names
}

// fixedStart returns the text before the first wildcard of a pattern, and whether that is all of it.
func fixedStart(pattern string) (start string, whole bool) {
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
