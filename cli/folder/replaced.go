package folder

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/task/glob"
	"lanjobs/task/replaced"
)

// ReplacedDir is the folder that keeps the files whose place a result has taken. It is apart from RecordDir, which people delete to start
// afresh.
const ReplacedDir = replaced.DirName

// Amount counts files.
type Amount = replaced.Amount

// Pattern says where a line looks for sources.
type Pattern struct {
	Dir   string
	Below string // a glob for the paths in Dir
}

func (p Pattern) matches(path string) bool {
	name, err := filepath.Rel(p.Dir, path)
	return err == nil && filepath.IsLocal(name) && glob.Match(p.Below, filepath.ToSlash(name))
}

// Replaced is the ReplacedDir of a folder, as one line sees it. Other lines, workdirs and lanjobs get may keep files there too.
//
// Lines that differ only in their sources have the same key and share a record, such as those for the videos of two cameras. So the owner
// of a kept file names the key and the sources. If only the sources differ, the line may also have been edited, or its library moved. The
// record tells these cases apart: it follows a library that moves.
type Replaced struct {
	folder *Folder
	store  replaced.Folder
}

// Replaced returns the files whose places results have taken.
func (f *Folder) Replaced() Replaced {
	return Replaced{folder: f, store: replaced.Folder{Dir: f.Dir, Clock: f.Clock}}
}

// Path returns where the files are kept.
func (r Replaced) Path() string { return r.store.Path() }

// Count returns how much is kept, by anybody.
func (r Replaced) Count() Amount { return r.store.Count() }

// CountOwn returns how much of that this line may let expire.
func (r Replaced) CountOwn() Amount { return r.store.CountOwn(r.ownTest()) }

// Keep moves a file out of the way, and returns its new path.
func (r Replaced) Keep(path string) (string, error) {
	return r.store.Keep(path, replaced.Owner(Digest(r.folder.Key)+"-"+r.sourcesID()))
}

// Expire deletes the files that this line has kept for at least some time, and returns how much that was.
func (r Replaced) Expire(after time.Duration) (Amount, error) {
	return r.store.Expire(after, r.ownTest())
}

// sourcesID stands for the patterns of the line. It stays the same if sources and results move together.
func (r Replaced) sourcesID() string {
	var all []string
	for _, p := range r.folder.Sources {
		all = append(all, r.folder.prefixOf(p.Dir)+p.Below)
	}
	return Digest(fmt.Sprintf("%q", sortedSet(all)))
}

// ownTest returns a function that reports whether this line has kept a file.
func (r Replaced) ownTest() func(replaced.File) bool {
	f := r.folder
	keyIDs := []string{Digest(f.Key)}
	if f.FormerKey != "" {
		keyIDs = append(keyIDs, Digest(f.FormerKey))
	}
	ownSources := r.sourcesID()
	use := sync.OnceValue(f.readUse) // it is rarely needed
	return func(file replaced.File) bool {
		key, sources, _ := strings.Cut(string(file.Owner), "-")
		switch {
		case file.Owner == replaced.Unknown:
			return use().mustHaveKept(file.Name)
		case !slices.Contains(keyIDs, key):
			return false
		}
		return sources == ownSources || use().isOwnResult[file.Name]
	}
}

// use is what the records say about the lines that use a folder.
type use struct {
	hasOtherKeys    bool
	hasOtherSources bool // the record has results whose sources this line does not look for
	// isOwnResult has the results of the record. It is false for one that any such source has had.
	isOwnResult map[string]bool
	extensions  map[string]bool // of these results
}

func (f *Folder) readUse() *use {
	u := &use{isOwnResult: map[string]bool{}, extensions: map[string]bool{}}
	u.add(f, f.record)
	dir := filepath.Dir(f.record.path)
	list, err := os.ReadDir(dir)
	u.hasOtherKeys = err != nil
	for _, file := range list {
		path := filepath.Join(dir, file.Name())
		isOtherRecord := strings.HasSuffix(path, recordSuffix) && path != f.record.path && path != f.formerRecord
		u.hasOtherKeys = u.hasOtherKeys || isOtherRecord
	}
	if f.formerRecord != "" {
		u.addFormer(f)
	}
	return u
}

// addFormer adds what the line has not taken over from its former record.
func (u *use) addFormer(f *Folder) {
	former, err := readRecord(f.formerRecord)
	if err != nil {
		u.hasOtherKeys = true
		return
	}
	u.add(f, former)
}

func (u *use) add(f *Folder, r *record) {
	for _, e := range r.entries {
		source := f.abs(e.path)
		isOwn := slices.ContainsFunc(f.Sources, func(p Pattern) bool { return p.matches(source) })
		for _, result := range e.made() {
			wasOwn, isListed := u.isOwnResult[result.path]
			u.isOwnResult[result.path] = isOwn && (wasOwn || !isListed)
			u.extensions[path.Ext(result.path)] = true
			u.hasOtherSources = u.hasOtherSources || !isOwn
		}
	}
}

// mustHaveKept reports whether no other line can have kept a file without a known owner. A kind of file that this line does not make shows
// that there was another one, whose record has been deleted.
func (u *use) mustHaveKept(name string) bool {
	return !u.hasOtherKeys && !u.hasOtherSources && u.extensions[path.Ext(name)]
}

// isKept reports whether a path leads to or into a ReplacedDir. A list from find has such paths, although nobody means them.
func isKept(path string) bool { return replaced.Contains(filepath.ToSlash(path)) }
