package folderitem

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/names"
)

// IsArchive reports whether an input file is the archive of a folder item.
func IsArchive(f task.File) bool { return f.IsFolder() && f.Size > 0 }

// blockSize is the unit of a tar archive. Two empty blocks end it.
const blockSize = 512

// header returns the header of an entry. A folder or link gets the date of the newest file, so that equal trees give equal archives.
func (e entry) header(newest int64) *tar.Header {
	h := &tar.Header{Format: tar.FormatPAX, Typeflag: tar.TypeReg, Name: e.name, Mode: int64(e.mode.Perm()), Size: e.size, Linkname: e.target}
	h.ModTime = time.Unix(0, cmp.Or(e.modified, newest))
	switch e.mode.Type() {
	case fs.ModeDir:
		h.Typeflag = tar.TypeDir
	case fs.ModeSymlink:
		h.Typeflag = tar.TypeSymlink
	}
	return h
}

// counter counts the bytes that are written to it.
type counter int64

func (c *counter) Write(b []byte) (int, error) {
	*c += counter(len(b))
	return len(b), nil
}

// ArchiveSize returns how many bytes Pack writes. It reads no file.
func (t *Tree) ArchiveSize() int64 {
	size, newest := counter(2*blockSize), t.newest()
	for _, e := range t.entries {
		_ = tar.NewWriter(&size).WriteHeader(e.header(newest)) // Pack reports a header that tar cannot hold
		size += counter((e.size + blockSize - 1) / blockSize * blockSize)
	}
	return int64(size)
}

// Pack writes the archive to w, and returns its checksum. It fails unless the folder is still as it was listed when the last file has been read.
func (t *Tree) Pack(ctx context.Context, w io.Writer) (task.Sum, error) {
	hash := sha256.New()
	archive, newest := tar.NewWriter(io.MultiWriter(w, hash)), t.newest()
	for _, e := range t.entries {
		if err := archive.WriteHeader(e.header(newest)); err != nil {
			return "", err
		}
		if err := t.copyContent(ctx, archive, e); err != nil {
			return "", err
		}
	}
	if err := cmp.Or(t.checkUnchanged(), archive.Close()); err != nil {
		return "", err
	}
	return task.Sum(fmt.Sprintf("%x", hash.Sum(nil))), nil
}

// ContentSum returns a checksum of all that the archive has but the dates. Checksums are stored on disk, so the function must never change.
func (t *Tree) ContentSum(ctx context.Context) (task.Sum, error) {
	hash := sha256.New()
	for _, e := range t.entries {
		fmt.Fprintf(hash, "%s\x00%o %d %s\x00", e.name, uint32(e.mode), e.size, e.target)
		if err := t.copyContent(ctx, hash, e); err != nil {
			return "", err
		}
	}
	if err := t.checkUnchanged(); err != nil {
		return "", err
	}
	return task.Sum(fmt.Sprintf("%x", hash.Sum(nil))), nil
}

// copyContent writes the content of an entry to w, if it is a file.
func (t *Tree) copyContent(ctx context.Context, w io.Writer, e entry) error {
	if !e.mode.IsRegular() {
		return nil
	}
	file, err := t.fsys.Open(path.Join(t.dir, e.name))
	if err != nil {
		return unreadable(e.name, err)
	}
	defer file.Close()
	_, err = io.CopyN(w, interruptible{ctx, file}, e.size)
	if _, isOfDisk := errors.AsType[*fs.PathError](err); isOfDisk {
		return unreadable(e.name, err)
	}
	if err == io.EOF {
		return ErrChanged
	}
	return err
}

// interruptible is a reader that fails once its context has ended.
type interruptible struct {
	ctx context.Context
	io.Reader
}

func (r interruptible) Read(b []byte) (int, error) {
	if r.ctx.Err() != nil {
		return 0, context.Cause(r.ctx)
	}
	return r.Reader.Read(b)
}

// Destination is the folder that gets the content of an archive. Its functions get names that are relative to Root.
type Destination struct {
	Root   *os.Root
	Skips  func(name string) bool  // reports whether an entry is not wanted
	Placed func(name string) error // is called for each new entry
}

// EntryError says which entry of an archive this machine cannot hold.
type EntryError struct {
	Name string
	Err  error
}

func (e *EntryError) Error() string { return task.ShowFile(e.Name) + ": " + e.Err.Error() }

// Unpack restores an archive. What the folder has already stays, because those inputs were sent by name or saved by the task. Each entry
// must lie in a real folder, so nothing is written through a link.
func Unpack(ctx context.Context, archive io.Reader, to Destination) error {
	exists := map[string]bool{}
	isFolder := map[string]bool{}
	err := fs.WalkDir(to.Root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		exists[name] = true
		isFolder[name] = err == nil && e.IsDir()
		return err
	})
	if err != nil {
		return err
	}
	var folders []*tar.Header
	for r := tar.NewReader(interruptible{ctx, archive}); ; {
		h, err := r.Next()
		switch {
		case err == io.EOF:
			return to.finishFolders(folders)
		case err != nil:
			return err
		case exists[h.Name], to.Skips(h.Name):
		case !fs.ValidPath(h.Name) || !isFolder[path.Dir(h.Name)]:
			return &EntryError{h.Name, errors.New("it does not lie in a folder of the item")}
		default:
			if err := to.create(h, r); err != nil {
				return &EntryError{h.Name, err}
			}
			isFolder[h.Name] = h.Typeflag == tar.TypeDir
		}
		if isFolder[h.Name] && h.Typeflag == tar.TypeDir {
			folders = append(folders, h)
		}
	}
}

// create makes one entry. It fails if the name is taken, as by one that differs only in case on a Mac.
func (to Destination) create(h *tar.Header, content io.Reader) error {
	err := names.Storable(runtime.GOOS, h.Name)
	switch {
	case err != nil:
	case h.Typeflag == tar.TypeDir:
		err = to.Root.Mkdir(h.Name, 0o700)
	case h.Typeflag == tar.TypeSymlink:
		err = to.Root.Symlink(filepath.FromSlash(h.Linkname), h.Name)
	default:
		err = to.createFile(h, content)
	}
	if err != nil {
		return cmp.Or(errors.Unwrap(err), err) // the caller adds the name
	}
	return to.Placed(h.Name)
}

func (to Destination) createFile(h *tar.Header, content io.Reader) error {
	file, err := to.Root.OpenFile(h.Name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return cmp.Or(err, file.Chmod(fs.FileMode(h.Mode).Perm()), file.Close(), to.Root.Chtimes(h.Name, time.Time{}, h.ModTime))
}

// finishFolders gives the filled folders their modes and dates. The task must be able to write into each.
func (to Destination) finishFolders(folders []*tar.Header) error {
	for _, h := range folders {
		if err := cmp.Or(to.Root.Chmod(h.Name, fs.FileMode(h.Mode).Perm()|0o700), to.Root.Chtimes(h.Name, time.Time{}, h.ModTime)); err != nil {
			return err
		}
	}
	return nil
}
