package folderitem

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/names"
)

// MaxEntries is how many files, links and subfolders one item may have. It bounds the memory for a Tree, and the time until a refusal.
const MaxEntries = 200_000

// The errors of this package continue a sentence that begins with the folder's name.
var (
	ErrChanged  = errors.New("changed while it was being read")
	ErrTooLarge = fmt.Errorf("has more than %d files and folders, which is the limit for an item. "+
		"Take its subfolders as items, or work on it where it is: use --here or a workdir instead of files and results", MaxEntries)
)

// Tree is the listing of a folder at one moment. All its names are relative to the folder.
type Tree struct {
	Special    []string // the sockets, pipes and devices, which are left out
	OldResults []string // the item's results that exist, which are left out too
	Replaced   []string // the folders with the files that results have replaced. They are left out like all of lanjobs's own files

	fsys    fs.FS
	dir     string
	results []string
	entries []entry // each folder comes before its content; the first is "."
}

// entry is a file, a symbolic link or a folder.
type entry struct {
	name     string
	mode     fs.FileMode // the type and the permissions
	size     int64       // of a file
	modified int64       // of a file. That of a folder does not count, because each temporary file changes it
	target   string      // of a link
}

// Read lists the folder dir of fsys. results is what ResultsIn has returned for it. If the folder itself is missing, the error is
// fs.ErrNotExist.
func Read(fsys fs.FS, dir string, results []string) (*Tree, error) {
	info, err := fs.Stat(fsys, dir)
	if err != nil {
		return nil, unreadable(".", err)
	}
	t := &Tree{fsys: fsys, dir: dir, results: results}
	if err := t.addFolder(".", info.Mode().Perm()); err != nil {
		return nil, err
	}
	return t, nil
}

// ReadPath is Read for a folder on this machine.
func ReadPath(dir string, results []string) (*Tree, error) { return Read(os.DirFS(dir), ".", results) }

func (t *Tree) addFolder(name string, perm fs.FileMode) error {
	list, err := fs.ReadDir(t.fsys, path.Join(t.dir, name))
	if err != nil {
		return unreadable(name, err)
	}
	t.entries = append(t.entries, entry{name: name, mode: fs.ModeDir | perm})
	before := len(t.entries)
	for _, e := range list {
		if err := t.add(path.Join(name, e.Name()), e); err != nil {
			return err
		}
	}
	isOnlyForResults := len(t.entries) == before && slices.ContainsFunc(t.results, func(result string) bool { return names.IsBelow(result, name) })
	if isOnlyForResults && name != "." { // it appears with the first result, which must not change the item
		t.entries = t.entries[:before-1]
	}
	return nil
}

func (t *Tree) add(name string, e fs.DirEntry) error {
	switch bad := task.BadFileName(name); {
	case e.Name() == replaced.DirName:
		t.Replaced = append(t.Replaced, name)
		return nil
	case glob.IsOwn(e.Name()):
		return nil
	case slices.Contains(t.results, name):
		t.OldResults = append(t.OldResults, name)
		return nil
	case bad != "":
		return fmt.Errorf("has the name %s, which %s. Rename it", names.Quote(name), bad)
	case len(t.entries) > MaxEntries:
		return ErrTooLarge
	}
	info, err := e.Info()
	if err != nil {
		return unreadable(name, err)
	}
	switch mode := info.Mode(); {
	case mode.IsDir():
		return t.addFolder(name, mode.Perm())
	case mode.IsRegular():
		t.entries = append(t.entries, entry{name: name, mode: mode.Perm(), size: info.Size(), modified: task.DateOf(info.ModTime())})
	case mode&(fs.ModeSymlink|fs.ModeIrregular) != 0: // a junction of Windows is irregular
		target, err := fs.ReadLink(t.fsys, path.Join(t.dir, name))
		if err != nil {
			return unreadable(name, err)
		}
		t.entries = append(t.entries, entry{name: name, mode: fs.ModeSymlink | 0o777, target: filepath.ToSlash(target)})
	default:
		t.Special = append(t.Special, name)
	}
	return nil
}

// unreadable describes the error of reading an entry.
func unreadable(name string, err error) error {
	if inner, is := errors.AsType[*fs.PathError](err); is {
		err = inner.Err
	}
	switch {
	case name == ".":
		return fmt.Errorf("cannot be read: %w", err)
	case errors.Is(err, fs.ErrNotExist): // it has just been listed
		return ErrChanged
	}
	return fmt.Errorf("has %s, which cannot be read: %w", task.ShowFile(name), err)
}

// Len returns the number of files, links and folders, the top included.
func (t *Tree) Len() int { return len(t.entries) }

// HasGitFile reports whether .git is a file or link. The history of such a worktree or submodule lies outside the folder.
func (t *Tree) HasGitFile() bool {
	return slices.ContainsFunc(t.entries, func(e entry) bool { return e.name == ".git" && !e.mode.IsDir() })
}

// Stamp returns a size and a date, in nanoseconds, by which the folder can be compared like a file. The size is never 0. The date is that
// of the newest file, but its fraction of a second is a hash of all entries, so that a deletion or a new name changes it too.
func (t *Tree) Stamp() (size, modified int64) {
	hash := fnv.New64a()
	for _, e := range t.entries {
		size += 1 + e.size
		fmt.Fprintf(hash, "%q %o %d %d %q\n", e.name, e.mode, e.size, e.modified, e.target)
	}
	const second = int64(time.Second)
	return size, t.newest()/second*second + int64(hash.Sum64()%uint64(second))
}

// newest returns the latest date of a file, or 0 if there is none.
func (t *Tree) newest() int64 {
	return slices.MaxFunc(t.entries, func(a, b entry) int { return cmp.Compare(a.modified, b.modified) }).modified
}

// CheckReadable tries to open each file.
func (t *Tree) CheckReadable() error {
	for _, e := range t.entries {
		if !e.mode.IsRegular() {
			continue
		}
		file, err := t.fsys.Open(path.Join(t.dir, e.name))
		if err != nil {
			return unreadable(e.name, err)
		}
		_ = file.Close() // nothing was written
	}
	return nil
}

// checkUnchanged lists the folder again, and returns ErrChanged if it differs.
func (t *Tree) checkUnchanged() error {
	now, err := Read(t.fsys, t.dir, t.results)
	if err == nil && !slices.Equal(now.entries, t.entries) {
		return ErrChanged
	}
	return err
}
