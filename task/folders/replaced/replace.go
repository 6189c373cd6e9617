package replaced

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"lanjobs/task"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
)

// Replacement describes a change of one name in a folder of the user.
type Replacement struct {
	Root  *os.Root
	Name  string // in Root
	Draft string // the complete file in Root that gets the name; "" only frees the name

	Keeper    Keeper
	KeepsNone bool // --keep-replaced 0
	// IsDisposable, if set, reports whether lanjobs has written this version itself, and its successor makes it worthless.
	IsDisposable func(Version) bool
	IsOriginal   bool // the draft was made from the file that it replaces
}

// Keeper stores the files that Replace must not lose. Workdir is one, and Folder.KeeperFor returns one.
type Keeper interface {
	// keep returns the zero Kept if the keeper takes no file of this kind.
	keep(old *oldFile) (Kept, error)
}

// Kept says where a replaced file is. The zero value means that no file was kept.
type Kept struct {
	Path            string
	Store           string // the folder DirName that has it
	IsFirstOriginal bool   // the store has had no file with Replacement.IsOriginal before

	undo func() // nil if the copy stays after a failed rename
}

// KeepError means that a file has stayed in its place, because it could not be kept.
type KeepError struct {
	Dir string
	Err error
}

func (e *KeepError) Error() string {
	return fmt.Sprintf("the file that is there cannot be kept in %s: %v", task.ShowFile(e.Dir), cmp.Or(errors.Unwrap(e.Err), e.Err))
}

func (e *KeepError) Unwrap() error { return e.Err }

var errIsKept = errors.New("a file in " + DirName + " is never replaced. To work on it, move it out of that folder")

// Replace keeps the file that has a name, and then renames the draft onto it. No other code may overwrite or delete a file of the user.
// After an error, the old file still has the name, and the caller deletes the draft.
func Replace(r Replacement) (Kept, error) {
	kept, err := r.keepOld()
	if err != nil {
		return Kept{}, err
	}
	err = r.commit()
	if err != nil && kept.undo != nil {
		kept.undo()
		return Kept{}, err
	}
	return kept, err
}

func (r *Replacement) keepOld() (Kept, error) {
	info, err := r.Root.Lstat(r.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return Kept{}, nil
	}
	if err != nil {
		return Kept{}, err
	}
	if Contains(filepath.ToSlash(filepath.Join(r.Root.Name(), r.Name))) {
		return Kept{}, errIsKept
	}
	old := &oldFile{Replacement: r, info: info}
	if old.needsNoCopy() {
		return Kept{}, nil
	}
	return r.Keeper.keep(old)
}

func (r *Replacement) commit() error {
	if r.Draft != "" {
		return fileop.RenameIn(r.Root, r.Draft, r.Name)
	}
	err := fileop.RemoveIn(r.Root, r.Name)
	if errors.Is(err, fs.ErrNotExist) { // the keeper has moved it
		return nil
	}
	return err
}

// oldFile is the file that has the name of a Replacement.
type oldFile struct {
	*Replacement
	info fs.FileInfo

	version Version // zero until it was read
}

// needsNoCopy has all exceptions from the rule that a replaced file is kept.
func (f *oldFile) needsNoCopy() bool {
	switch {
	case f.info.IsDir(): // the system replaces and removes no folder that has content
		return true
	case f.KeepsNone:
		return true
	case !f.info.Mode().IsRegular():
		return false
	}
	return f.info.Size() == 0 || f.equalsDraft() || f.isDisposable()
}

func (f *oldFile) equalsDraft() bool {
	if f.Draft == "" {
		return false
	}
	info, err := f.Root.Lstat(f.Draft)
	if err != nil || info.Size() != f.info.Size() {
		return false
	}
	old, oldErr := f.read()
	draft, draftErr := read(f.Root, f.Draft)
	return oldErr == nil && draftErr == nil && old.Sum == draft.Sum
}

func (f *oldFile) isDisposable() bool {
	if f.IsDisposable == nil {
		return false
	}
	old, err := f.read()
	return err == nil && f.IsDisposable(old)
}

// read returns the version of the file. After a success, it does not read the file again.
func (f *oldFile) read() (Version, error) {
	if f.version.Sum != "" {
		return f.version, nil
	}
	version, err := read(f.Root, f.Name)
	if err == nil {
		f.version = version
	}
	return version, err
}

// WriteFile is fsync.WriteFile for a path that the user has named. It keeps the file that is there beside it. isDisposable may be nil.
func WriteFile(path string, data []byte, clock task.Clock, isDisposable func(Version) bool) (Kept, error) {
	fill := func(to io.Writer) error {
		_, err := to.Write(data)
		return err
	}
	return Write(path, fill, clock, isDisposable)
}

// Write is WriteFile for the content that fill writes.
func Write(path string, fill func(io.Writer) error, clock task.Clock, isDisposable func(Version) bool) (Kept, error) {
	dir := filepath.Dir(path)
	root, err := os.OpenRoot(dir)
	if err != nil {
		return Kept{}, err
	}
	defer root.Close()
	draft := draftName()
	defer func() { _ = fileop.RemoveIn(root, draft) }() // it is gone after the rename
	file, err := root.OpenFile(draft, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return Kept{}, err
	}
	err = fill(file)
	if err == nil {
		err = fsync.Contents(file)
	}
	if err := cmp.Or(err, file.Close()); err != nil {
		return Kept{}, err
	}
	keeper := Folder{Dir: dir, Clock: clock}.KeeperFor(User)
	kept, err := Replace(Replacement{Root: root, Name: filepath.Base(path), Draft: draft, Keeper: keeper, IsDisposable: isDisposable})
	if err != nil {
		return Kept{}, err
	}
	return kept, fsync.Dir(dir)
}
