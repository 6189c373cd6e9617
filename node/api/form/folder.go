package form

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// folder is an fs.FS of the posted files. Their names exist only in memory, so no name can reach the disk.
type folder struct {
	entries map[string]*entry // files and folders, by path
	size    *folderSize
}

// folderSize is what the limits of a form count.
type folderSize struct{ files, nameBytes int }

// entry is a posted file, or a folder on the way to one. It implements fs.FileInfo.
type entry struct {
	path     string
	mode     fs.FileMode
	children []*entry
	staged   transport.StagedFile

	mustBeUsed bool // the form is refused unless the job uses the file
	used       bool // the job reads or sends the file
}

func newFolder() folder {
	return folder{map[string]*entry{".": {path: ".", mode: fs.ModeDir | 0o755}}, &folderSize{}}
}

func cleanName(name string) string { return strings.TrimPrefix(name, "./") }

// add adds a file and the folders above it.
func (d folder) add(e *entry) error {
	e.path = cleanName(e.path)
	if why := task.BadFileName(e.path); why != "" {
		return invalid(fmt.Sprintf("the name of the posted file %.200q %s.", e.path, why), "Name it as the job file does. With curl: "+paste.Command("-F 'file=@../a.py;filename=lib/a.py'"))
	}
	d.size.files++
	if d.size.files > task.MaxFiles {
		return task.NewProblem(task.ErrTooLarge, fmt.Sprintf("the form has more than %d files, the limit for a job.", task.MaxFiles), "")
	}
	if old := d.entries[e.path]; old != nil && !old.IsDir() {
		return invalid("the form has the file "+task.ShowFile(e.path)+" twice.", "curl leaves out the folder of a file unless you name it: -F 'file=@lib/a.py;filename=lib/a.py'")
	}
	return d.insert(e)
}

func (d folder) insert(e *entry) error {
	d.size.nameBytes += len(e.path)
	if d.size.nameBytes > task.MaxSpecBytes {
		return task.NewProblem(task.ErrTooLarge, fmt.Sprintf("the names of the posted files have more than %d MiB, the limit for a job.", task.MaxSpecBytes>>20), "")
	}
	parent := d.entries[path.Dir(e.path)]
	switch {
	case d.entries[e.path] != nil:
		return invalid("the form has both a file and a folder named "+task.ShowFile(e.path)+".", "")
	case parent == nil || !parent.IsDir():
		parent = &entry{path: path.Dir(e.path), mode: fs.ModeDir | 0o755}
		if err := d.insert(parent); err != nil {
			return err
		}
	}
	d.entries[e.path], parent.children = e, append(parent.children, e)
	return nil
}

func (d folder) find(op, name string) (*entry, error) {
	if e := d.entries[name]; e != nil {
		return e, nil
	}
	return nil, &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist}
}

// Stat implements fs.StatFS.
func (d folder) Stat(name string) (fs.FileInfo, error) {
	e, err := d.find("stat", name)
	if err != nil {
		return nil, err
	}
	return e, nil
}

// Open implements fs.FS.
func (d folder) Open(name string) (fs.File, error) {
	e, err := d.find("open", name)
	if err != nil {
		return nil, err
	}
	e.used = true
	return e.open()
}

func (e *entry) open() (fs.File, error) {
	if e.Size() == 0 {
		return &openFile{ReadCloser: io.NopCloser(bytes.NewReader(nil)), entry: e, unread: e.children}, nil
	}
	file, err := e.staged.Open()
	if err != nil {
		return nil, err
	}
	return &openFile{ReadCloser: file, entry: e}, nil
}

func (e *entry) Name() string       { return path.Base(e.path) }
func (e *entry) Mode() fs.FileMode  { return e.mode }
func (e *entry) ModTime() time.Time { return time.Time{} }
func (e *entry) IsDir() bool        { return e.mode.IsDir() }
func (e *entry) Sys() any           { return nil }

func (e *entry) Size() int64 {
	if e.staged == nil {
		return 0
	}
	return e.staged.Content().Size
}

// openFile is an open file or folder. It implements fs.ReadDirFile.
type openFile struct {
	io.ReadCloser
	entry  *entry
	unread []*entry
}

// ReadAt implements io.ReaderAt, for the header of a video.
func (f *openFile) ReadAt(p []byte, at int64) (int, error) {
	if file, can := f.ReadCloser.(io.ReaderAt); can {
		return file.ReadAt(p, at)
	}
	return 0, errors.ErrUnsupported
}

func (f *openFile) Stat() (fs.FileInfo, error) { return f.entry, nil }

func (f *openFile) ReadDir(n int) ([]fs.DirEntry, error) {
	switch {
	case !f.entry.IsDir():
		return nil, &fs.PathError{Op: "readdir", Path: f.entry.path, Err: errors.New("not a folder")}
	case n > 0 && len(f.unread) == 0:
		return nil, io.EOF
	case n <= 0 || n > len(f.unread):
		n = len(f.unread)
	}
	some := f.unread[:n]
	f.unread = f.unread[n:]
	return task.Map(some, func(e *entry) fs.DirEntry { return fs.FileInfoToDirEntry(e) }), nil
}

// unused returns the files that the job neither reads nor sends, by name.
func (d folder) unused(mustBeUsed bool) (files []task.File) {
	for _, e := range d.entries {
		if !e.IsDir() && !e.used && e.mustBeUsed == mustBeUsed {
			files = append(files, task.File{Name: e.path})
		}
	}
	slices.SortFunc(files, func(a, b task.File) int { return strings.Compare(a.Name, b.Name) })
	return files
}

// outside is the file system of every path that is not among the posted files.
type outside struct{}

var errOutside = errors.New("only posted files can be read, by their relative paths")

func (outside) Open(name string) (fs.File, error) {
	return nil, &fs.PathError{Op: "open", Path: name, Err: errOutside}
}
