package syncer

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/task/folders/replaced"
	"lanjobs/task/spec/glob"
)

// Pattern says where a line looks for sources.
type Pattern struct {
	Dir   string
	Below string // a glob for the paths in Dir
}

// patternIndex has the globs of some patterns by their folders. A list of files may give thousands.
type patternIndex map[string][]string

func indexPatterns(all []Pattern) patternIndex {
	index := patternIndex{}
	for _, p := range all {
		index[p.Dir] = append(index[p.Dir], p.Below)
	}
	return index
}

func (index patternIndex) matches(path string) bool {
	for inner, dir := path, filepath.Dir(path); dir != inner; inner, dir = dir, filepath.Dir(dir) {
		name := strings.TrimPrefix(filepath.ToSlash(path[len(dir):]), "/")
		if slices.ContainsFunc(index[dir], func(below string) bool { return glob.Match(below, name) }) {
			return true
		}
	}
	return false
}

// Replaced is .lanjobs-replaced of a folder, as one line sees it. Other lines, workdirs and lanjobs get may keep files there too.
//
// Lines that differ only in their sources have the same key and share a record, such as those for the videos of two cameras. So the owner
// of a kept file names the key and the sources. If only the sources differ, the line may also have been edited, or its library moved. The
// record tells these cases apart: it follows a library that moves.
type Replaced struct {
	cfg   *Config
	store *store
	paths *locator
	kept  replaced.Folder
}

// Replaced returns the files whose places results have taken.
func (f *Folder) Replaced() Replaced {
	return Replaced{cfg: &f.Config, store: f.store, paths: f.paths, kept: replaced.Folder{Dir: f.Dir, Clock: f.Clock}}
}

// Expire deletes the replaced files that have been kept for KeepFor, and says so.
func (f *Folder) Expire() {
	if f.KeepFor == nil {
		return
	}
	own := f.Replaced()
	deleted, err := own.Expire(*f.KeepFor)
	own.kept.SayExpired(deleted, err, f.Say)
}

// Path returns where the files are kept.
func (r Replaced) Path() string { return r.kept.Path() }

// Count returns how much is kept, by anybody.
func (r Replaced) Count() replaced.Amount { return r.kept.Count() }

// CountOwn returns how much of that this line may let expire.
func (r Replaced) CountOwn() replaced.Amount { return r.kept.CountOwn(r.ownTest()) }

// Keep moves a file out of the way, and returns its new path.
func (r Replaced) Keep(path string) (string, error) {
	return r.kept.Keep(path, replaced.Owner(Digest(r.cfg.Key)+"-"+r.sourcesID()))
}

// keepForUser moves a file out of the way, and returns its new path, where it never expires. It is for a file that nothing replaces, and
// that may be the only copy of its data.
func (r Replaced) keepForUser(path string) (string, error) { return r.kept.Keep(path, replaced.User) }

// Expire deletes the files that this line has kept for at least some time, and returns how much that was.
func (r Replaced) Expire(after time.Duration) (replaced.Amount, error) {
	return r.kept.Expire(after, r.ownTest())
}

// sourcesID stands for the patterns of the line. It stays the same if sources and results move together.
func (r Replaced) sourcesID() string {
	var all []string
	for _, p := range r.cfg.Sources {
		all = append(all, r.paths.prefixOf(p.Dir)+p.Below)
	}
	return Digest(fmt.Sprintf("%q", sortedSet(all)))
}

// ownTest returns a function that reports whether this line has kept a file.
func (r Replaced) ownTest() func(replaced.File) bool {
	keyIDs := []string{Digest(r.cfg.Key)}
	if r.cfg.FormerKey != "" {
		keyIDs = append(keyIDs, Digest(r.cfg.FormerKey))
	}
	ownSources := r.sourcesID()
	soleExtensions := sync.OnceValue(r.extensionsIfSoleLine) // most runs need neither
	isOwnResult := sync.OnceValue(r.ownResults)
	return func(file replaced.File) bool {
		key, sources, _ := strings.Cut(string(file.Owner), "-")
		switch {
		case file.Owner == replaced.Unknown: // a kind of file that the line does not make comes from one whose record has been deleted
			return soleExtensions()[path.Ext(file.Name)]
		case !slices.Contains(keyIDs, key):
			return false
		}
		return sources == ownSources || isOwnResult()[file.Name]
	}
}

// eachResult calls visit for the results in the line's record, and in its former one. isOwn says whether the line looks for their source.
func (r Replaced) eachResult(visit func(result string, isOwn bool)) error {
	records := []*record{r.store.record}
	if r.store.formerRecord != "" {
		former, err := readRecord(r.store.formerRecord)
		if err != nil {
			return err
		}
		records = append(records, former)
	}
	sources := indexPatterns(r.cfg.Sources)
	for _, one := range records {
		for _, e := range one.entries {
			if !e.isSource() {
				continue
			}
			isOwn := sources.matches(r.paths.abs(e.path))
			for _, result := range e.made() {
				visit(result.path, isOwn)
			}
		}
	}
	return nil
}

// ownResults returns the results that only the sources of this line have had.
func (r Replaced) ownResults() map[string]bool {
	own := map[string]bool{}
	_ = r.eachResult(func(result string, isOwn bool) { // after an error, there are none
		wasOwn, isListed := own[result]
		own[result] = isOwn && (wasOwn || !isListed)
	})
	return own
}

// extensionsIfSoleLine returns the extensions of the line's results, or none if another line may use the folder.
func (r Replaced) extensionsIfSoleLine() map[string]bool {
	if r.store.mayHaveOtherRecords() {
		return nil
	}
	extensions := map[string]bool{}
	hasOtherSources := false
	err := r.eachResult(func(result string, isOwn bool) {
		extensions[path.Ext(result)] = true
		hasOtherSources = hasOtherSources || !isOwn
	})
	if err != nil || hasOtherSources {
		return nil
	}
	return extensions
}

// isKept reports whether a path leads to or into .lanjobs-replaced. A list from find has such paths, although nobody means them.
func isKept(path string) bool { return replaced.Contains(filepath.ToSlash(path)) }
