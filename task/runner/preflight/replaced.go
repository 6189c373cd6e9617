package preflight

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"syscall"

	"lanjobs/task"
	"lanjobs/task/text/clip"
)

// replacedDir is the folder in a workdir that keeps what the files of jobs have replaced. A user may have edited a script there since the
// submit, and the job has only the older text.
const replacedDir = ".lanjobs-replaced"

// maxKeptName leaves room for a checksum or a suffix within the 255 bytes of a file name.
const maxKeptName = 200

// keepReplaced copies the file that f would replace into replacedDir. The copy is named after its content, so each version is kept once.
// suffix is that of the attempt's temporary files.
//
// It does not move the file, because another machine may put f in its place at any moment, or run it.
func keepReplaced(root *os.Root, f task.File, suffix string) error {
	info, err := root.Lstat(f.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() || info.Size() == 0 { // a link that is replaced leaves its target as it is
		return nil
	}
	if err := makeReplacedDir(root); err != nil {
		return err
	}
	name := clip.ValidBytes(path.Base(f.Name), maxKeptName)
	draft := path.Join(replacedDir, name+suffix)
	old, err := root.OpenFile(f.Name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrPermission) { // it belongs to another user, and can only be moved
		return root.Rename(f.Name, path.Join(replacedDir, rand.Text()+"-"+name))
	}
	if err != nil {
		return err
	}
	defer old.Close()
	defer func() { _ = root.Remove(draft) }() // it is gone after the rename
	sum, err := copyTo(root, draft, old, info.Mode().Perm())
	if err != nil {
		return err
	}
	if sum == sha256.Sum256(f.Data) { // another machine was faster
		return nil
	}
	kept := path.Join(replacedDir, fmt.Sprintf("%x-%s", sum[:8], name))
	err = root.Rename(draft, kept)
	if _, missing := root.Lstat(kept); missing == nil { // another user may have kept it, and may not let this one replace it
		return nil
	}
	return err
}

// makeReplacedDir gives a new replacedDir the mode of the workdir, so that it serves all users whose tasks work there.
func makeReplacedDir(root *os.Root) error {
	workdir, err := root.Stat(".")
	if err != nil {
		return err
	}
	err = root.Mkdir(replacedDir, workdir.Mode().Perm())
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	dir, err := root.Open(replacedDir)
	if err != nil {
		return err
	}
	defer dir.Close()
	_ = dir.Chmod(workdir.Mode()) // restores what the umask has removed; some file systems refuse it
	return nil
}

// copyTo writes a new file through to the disk, and returns its checksum.
func copyTo(root *os.Root, name string, from io.Reader, mode fs.FileMode) (sum [sha256.Size]byte, err error) {
	_ = root.Remove(name) // a crash of this attempt may have left it
	to, err := root.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if err != nil {
		return sum, err
	}
	hash := sha256.New()
	_, err = io.Copy(io.MultiWriter(to, hash), from)
	return [sha256.Size]byte(hash.Sum(nil)), errors.Join(err, unlessRefused(to.Sync()), to.Close())
}
