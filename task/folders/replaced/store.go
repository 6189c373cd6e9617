package replaced

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"time"

	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
)

// DirName is the name of the folder that keeps the files, as DirName/DAY/PATH.
const DirName = ".lanjobs-replaced"

// Contains reports whether a path with slashes leads to or into a folder DirName.
func Contains(name string) bool { return strings.Contains("/"+name+"/", "/"+DirName+"/") }

// A machine without a battery for its clock starts in 1970, 2000 or the year of its firmware. The files that it keeps before this year go
// into the folder undated, or they would expire as soon as the clock is set.
const (
	firstTrustedYear = 2020
	undated          = "undated"
)

// parent is the folder whose files are kept. An *os.Root is one.
type parent interface {
	Stat(name string) (fs.FileInfo, error)
	Mkdir(name string, mode fs.FileMode) error
	OpenRoot(name string) (*os.Root, error)
}

// store is an open folder DirName. No link leads out of it. All its names have slashes.
type store struct {
	*os.Root
	parent parent
}

func open(p parent) (*store, error) {
	root, err := p.OpenRoot(DirName)
	return &store{Root: root, parent: p}, err
}

// create opens the folder of the kept files, and makes it if it is missing.
func create(p parent) (*store, error) {
	top, err := p.Stat(".")
	if err != nil {
		return nil, err
	}
	err = p.Mkdir(DirName, top.Mode().Perm()|0o700)
	if errors.Is(err, fs.ErrExist) {
		return open(p)
	}
	if err != nil {
		return nil, err
	}
	s, err := open(p)
	if err == nil {
		s.setMode(".", top.Mode())
	}
	return s, err
}

func (s *store) close() { _ = s.Close() } // nothing is buffered

// setMode gives a new folder the mode of its original, whatever the umask. So a private file stays private, and all users of a shared
// folder can keep files.
func (s *store) setMode(dir string, original fs.FileMode) {
	_ = s.Chmod(dir, original|0o700) // some file systems refuse it
}

// makeDir creates a folder like one of the parent's, unless it exists.
func (s *store) makeDir(dir, like string) error {
	original, err := s.parent.Stat(like)
	if err != nil {
		return err
	}
	err = s.Mkdir(dir, original.Mode().Perm()|0o700)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err == nil {
		s.setMode(dir, original.Mode())
	}
	return err
}

// makeDirs creates the folder of a day, and one of the parent's folders in it.
func (s *store) makeDirs(day, dir string) error {
	if dir != "." {
		if err := s.makeDirs(day, path.Dir(dir)); err != nil {
			return err
		}
	}
	return s.makeDir(path.Join(day, dir), dir)
}

// draftName returns a new name for a file that is not complete yet.
func draftName() string { return ".lanjobs-" + rand.Text() + ".part" }

// putFunc gives a file a name in the store. Its error is fs.ErrExist if the name is taken.
type putFunc func(kept string) error

// maxRefusals is how many folders of a day may refuse a file before the writer gives up.
const maxRefusals = 16

// add keeps a file in the first of the folders DATE, DATE.2, DATE.3 and so on that takes it, and returns its name in the store. isThere
// reports whether a name that is taken has this very file already.
func (s *store) add(f File, now time.Time, put putFunc, isThere func(kept string) bool) (string, error) {
	refusals := 0
	for n := 1; ; n++ {
		f.Day = dayName(now, n)
		err := s.addAt(f, put)
		// Another user may own the day's folder, or another command may just have removed it.
		mayFitElsewhere := errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist)
		switch {
		case err == nil:
			return f.path(), s.syncDirs(path.Dir(f.path()))
		case errors.Is(err, fs.ErrExist) && isThere(f.path()):
			return f.path(), nil
		case errors.Is(err, fs.ErrExist):
		case mayFitElsewhere && refusals < maxRefusals:
			refusals++
		default:
			return "", err
		}
	}
}

func dayName(now time.Time, n int) string {
	date := now.Format(time.DateOnly)
	if now.Year() < firstTrustedYear {
		date = undated
	}
	if n == 1 {
		return date
	}
	return fmt.Sprint(date, ".", n)
}

// addAt writes the note first, so that no other command finds the file without its owner.
func (s *store) addAt(f File, put putFunc) error {
	if s.isOccupied(f.path()) {
		return fs.ErrExist
	}
	err := s.makeDirs(f.Day, path.Dir(f.Name))
	if err == nil {
		err = s.addNote(f.note())
	}
	if err == nil {
		err = put(f.path())
	}
	if err != nil && !s.has(f.path()) {
		s.tidyAfter(f)
	}
	return err
}

func (s *store) has(name string) bool {
	_, err := s.Lstat(name)
	return err == nil
}

// isOccupied reports whether a name is taken, or something else is in place of one of its folders.
func (s *store) isOccupied(name string) bool {
	for above := path.Dir(name); above != "."; above = path.Dir(above) {
		info, err := s.Lstat(above)
		if err == nil && !info.IsDir() {
			return true
		}
	}
	return s.has(name)
}

// claiming makes a putFunc of a rename, which would replace a file that another writer has just kept. An empty file claims the name first.
func (s *store) claiming(rename putFunc) putFunc {
	return func(kept string) error {
		claim, err := s.OpenFile(kept, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		err = claim.Close()
		if err == nil {
			err = rename(kept)
		}
		if err != nil {
			s.dropClaim(kept)
		}
		return err
	}
}

// dropClaim looks before it removes, because a share may report an error for a rename that has happened.
func (s *store) dropClaim(kept string) {
	info, err := s.Lstat(kept)
	if err == nil && info.Size() == 0 {
		_ = fileop.RemoveIn(s.Root, kept) // an empty file that stays does no harm
	}
}

// remove deletes a kept file. It does not wait: a share may refuse thousands of them, and the next run tries again.
func (s *store) remove(f File) error {
	err := fileop.TryRemoveIn(s.Root, f.path())
	if err == nil {
		s.tidyAfter(f)
	}
	return err
}

// tidyAfter removes the note of a file that is gone, and the folders that only this file has needed.
func (s *store) tidyAfter(f File) {
	s.removeEmpty(f.note())
	s.removeEmpty(path.Dir(f.path()))
}

// removeEmpty removes a folder and its parents, as far as they are empty.
func (s *store) removeEmpty(dir string) {
	for ; dir != "."; dir = path.Dir(dir) {
		info, err := s.Lstat(dir)
		if err == nil && info.IsDir() {
			_ = fileop.RemoveIn(s.Root, dir) // it fails for a folder with files
		}
	}
}

// syncDirs makes the names in a folder and in its parents survive a power cut.
func (s *store) syncDirs(dir string) error {
	dirs := []string{s.Name(), s.Name() + "/.."}
	for ; dir != "."; dir = path.Dir(dir) {
		dirs = append(dirs, path.Join(s.Name(), dir))
	}
	return fsync.UserDir(dirs...)
}

// list returns the names in a folder. One that cannot be read has none.
func (s *store) list(dir string) (names []string) {
	entries, _ := fs.ReadDir(s.FS(), dir)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}
