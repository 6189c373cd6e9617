package replaced

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"syscall"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/fileop"
	"lanjobs/task/text/clip"
)

// Workdir is the Keeper for the replaced files of a folder in which tasks work. They belong to the User. No link leads it out of that folder.
type Workdir struct {
	Root *os.Root
	Now  time.Time // in the time zone of this machine
}

// Version is a file with the content that it had at some time.
type Version struct {
	Name     string // with slashes
	Size     int64
	Sum      task.Sum
	Modified time.Time
	mode     fs.FileMode
}

// ErrChanged means that a file is no longer the Version that was read.
var ErrChanged = errors.New("another program keeps changing it")

// Read returns the present version of a regular file.
func (w Workdir) Read(name string) (Version, error) { return read(w.Root, name) }

func read(root *os.Root, name string) (Version, error) {
	file, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // opening a pipe would block
	if err != nil {
		return Version{}, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return Version{}, err
	}
	if !info.Mode().IsRegular() {
		return Version{}, ErrChanged
	}
	hash := sha256.New()
	size, err := io.Copy(hash, file)
	return Version{Name: name, Size: size, Sum: task.Sum(fmt.Sprintf("%x", hash.Sum(nil))), Modified: info.ModTime(), mode: info.Mode()}, err
}

// keep takes only regular files. A link that is replaced leaves its target as it is.
func (w Workdir) keep(old *oldFile) (Kept, error) {
	if !old.info.Mode().IsRegular() {
		return Kept{}, nil
	}
	kept, err := w.keepRegular(old)
	if err != nil {
		return Kept{}, &KeepError{Dir: DirName, Err: err}
	}
	return kept, nil
}

func (w Workdir) keepRegular(old *oldFile) (Kept, error) {
	v, err := old.read()
	if errors.Is(err, fs.ErrPermission) {
		return w.moveUnreadable(old.Name, old.info.Size())
	}
	if err != nil {
		return Kept{}, err
	}
	return w.keepCopy(v)
}

// keptAs describes the file that has a name in the workdir's store.
func (w Workdir) keptAs(name string) Kept {
	store := filepath.Join(w.Root.Name(), DirName)
	return Kept{Path: filepath.Join(store, name), Store: store}
}

// keepCopy copies a version, unless it is kept already. It neither moves nor links the file, because another machine may put a job's file in
// its place at any moment, or run it, and a task may be writing it.
func (w Workdir) keepCopy(v Version) (Kept, error) {
	s, err := create(w.Root)
	if err != nil {
		return Kept{}, err
	}
	defer s.close()
	kept, err := w.keepOnce(s, v)
	if err != nil {
		return Kept{}, err
	}
	return w.keptAs(kept), nil
}

// moveUnreadable moves a file of another user out of the way.
func (w Workdir) moveUnreadable(name string, size int64) (Kept, error) {
	s, err := create(w.Root)
	if err != nil {
		return Kept{}, err
	}
	defer s.close()
	put := s.claiming(func(kept string) error { return fileop.RenameIn(w.Root, name, path.Join(DirName, kept)) })
	kept, err := s.add(File{Name: name, Size: size, Owner: User}, w.Now, put, func(string) bool { return false })
	return w.keptAs(kept), err
}

// keepOnce returns the name of a copy in the store.
func (w Workdir) keepOnce(s *store, v Version) (kept string, err error) {
	if kept := s.find(v); kept != "" {
		return kept, nil
	}
	draft := draftName()
	defer func() { _ = fileop.RemoveIn(s.Root, draft) }() // it is gone after a rename
	if err := w.copyTo(s, draft, v); err != nil {
		return "", err
	}
	isNew := false
	// A link shows the whole content at once, so that a writer who keeps the same version finds it there.
	put := func(kept string) error {
		err := s.Link(draft, kept)
		if err != nil && !errors.Is(err, fs.ErrExist) { // the disk may have no links
			err = s.claiming(func(kept string) error { return fileop.RenameIn(s.Root, draft, kept) })(kept)
		}
		isNew = err == nil
		return err
	}
	kept, err = s.add(File{Name: v.Name, Size: v.Size, Owner: User}, w.Now, put, func(kept string) bool { return s.isCopyOf(kept, v) })
	if err == nil && isNew {
		_ = s.Chmod(kept, v.mode.Perm()) // some file systems refuse it
	}
	return kept, err
}

// copyTo writes a private copy of a version.
func (w Workdir) copyTo(s *store, draft string, v Version) error {
	in, err := w.Root.OpenFile(v.Name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := s.OpenFile(draft, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	hash := sha256.New()
	if err := fill(out, io.TeeReader(io.LimitReader(in, v.Size), hash), 0o600); err != nil { // a task may be appending to it
		return err
	}
	if fmt.Sprintf("%x", hash.Sum(nil)) != string(v.Sum) {
		return ErrChanged
	}
	_ = s.Chtimes(draft, time.Time{}, v.Modified) // some shares do not allow it
	return nil
}

// find returns the name of a copy of a version, or "".
func (s *store) find(v Version) string {
	for _, day := range s.days() {
		if kept := path.Join(day, v.Name); s.isCopyOf(kept, v) {
			return kept
		}
	}
	if kept := flatName(v); s.hasContent(kept, v) {
		return kept
	}
	return ""
}

// flatName returns the name under which 0.7.0 has kept a version in a workdir.
func flatName(v Version) string {
	return string(v.Sum[:16]) + "-" + clip.ValidBytes(path.Base(v.Name), 200)
}

// isCopyOf reports whether the folder of a day has a version, and no line can let it expire there.
func (s *store) isCopyOf(kept string, v Version) bool {
	return s.hasContent(kept, v) && s.has(File{Day: dayOf(kept), Name: v.Name, Size: v.Size, Owner: User}.note())
}

func dayOf(kept string) string {
	for path.Dir(kept) != "." {
		kept = path.Dir(kept)
	}
	return kept
}

func (s *store) hasContent(kept string, v Version) bool {
	info, err := s.Lstat(kept)
	if err != nil || !info.Mode().IsRegular() || info.Size() != v.Size {
		return false
	}
	there, err := read(s.Root, kept)
	return err == nil && there.Sum == v.Sum
}
