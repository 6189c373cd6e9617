package jobfile

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/names"
)

// sentTree is an fs.FS of the job file's folder, with the files that come from elsewhere: those of parameters, and those that the job takes
// over from an earlier one.
type sentTree struct {
	open  func(dir string) fs.FS // nil until the tree has such a file
	own   fs.FS                  // the folder of the job file
	links map[string]link        // the files and folders of parameters, by their paths in the tree
	kept  map[string]task.File   // the files of the earlier job
	dirs  map[string]map[string]bool
	taken []string // the paths that parameters have
}

// link is a path in a folder that sentTree.open can open.
type link struct{ root, name string }

func (to link) path() string { return strings.TrimRight(to.root, `/\`) + "/" + to.name }

func (t *sentTree) link(at, root, name string) {
	if t.links == nil {
		t.links = map[string]link{}
	}
	t.links[at], t.taken = link{root, name}, append(t.taken, at)
	t.addFolders(at)
}

func (t *sentTree) keep(f task.File) {
	if t.kept == nil {
		t.kept = map[string]task.File{}
	}
	t.kept[f.Name] = f
	t.addFolders(f.Name)
}

// addFolders records the folders above a path. A wildcard in the job file's folder must not match the files of parameters, so the top does
// not list theirs.
func (t *sentTree) addFolders(name string) {
	if t.dirs == nil {
		t.dirs = map[string]map[string]bool{}
	}
	for ; name != "." && (path.Dir(name) != "." || !task.InParamsDir(name)); name = path.Dir(name) {
		if t.dirs[path.Dir(name)] == nil {
			t.dirs[path.Dir(name)] = map[string]bool{}
		}
		t.dirs[path.Dir(name)][name] = true
	}
}

// overlaps reports whether a path is that of a parameter, or above or below one.
func (t *sentTree) overlaps(name string) bool {
	return slices.ContainsFunc(t.taken, func(other string) bool { return names.IsWithin(name, other) || names.IsBelow(other, name) })
}

// linked returns where a path leads, if it is in a file or folder of a parameter.
func (t *sentTree) linked(name string) (link, bool) {
	for above := name; above != "." && above != "/"; above = path.Dir(above) {
		if to, is := t.links[above]; is {
			return link{to.root, path.Join(to.name, name[len(above):])}, true
		}
	}
	return link{}, false
}

// onDisk returns the file system that has a path, and the path in it. It returns nil if only the tree knows the path.
func (t *sentTree) onDisk(name string) (fs.FS, string) {
	if to, is := t.linked(name); is {
		return t.open(to.root), to.name
	}
	_, isKept := t.kept[name]
	if !isKept && t.dirs[name] == nil {
		return t.own, name
	}
	if !task.InParamsDir(name) {
		if _, err := fs.Stat(t.own, name); err == nil { // a posted file replaces that of the earlier job
			return t.own, name
		}
	}
	return nil, ""
}

// keptFile returns the file of the earlier job that a path stands for.
func (t *sentTree) keptFile(name string) (task.File, bool) {
	f, is := t.kept[name]
	if !is {
		return task.File{}, false
	}
	fsys, _ := t.onDisk(name)
	return f, fsys == nil
}

// Stat implements fs.StatFS.
func (t *sentTree) Stat(name string) (fs.FileInfo, error) {
	if fsys, there := t.onDisk(name); fsys != nil {
		return fs.Stat(fsys, there)
	}
	if f, is := t.kept[name]; is {
		return keptInfo{name, fs.FileMode(f.Perm()), f.Size + int64(len(f.Data))}, nil
	}
	return keptInfo{name: name, mode: fs.ModeDir | 0o755}, nil
}

// Lstat implements fs.ReadLinkFS.
func (t *sentTree) Lstat(name string) (fs.FileInfo, error) {
	if fsys, there := t.onDisk(name); fsys != nil {
		return fs.Lstat(fsys, there)
	}
	return t.Stat(name)
}

// ReadLink implements fs.ReadLinkFS.
func (t *sentTree) ReadLink(name string) (string, error) {
	if fsys, there := t.onDisk(name); fsys != nil {
		return fs.ReadLink(fsys, there)
	}
	return "", fs.ErrInvalid
}

// ReadDir implements fs.ReadDirFS.
func (t *sentTree) ReadDir(name string) (list []fs.DirEntry, err error) {
	if fsys, there := t.onDisk(name); fsys != nil {
		if list, err = fs.ReadDir(fsys, there); err != nil {
			return nil, err
		}
	}
	entries := map[string]fs.DirEntry{}
	for _, e := range list {
		entries[e.Name()] = e
	}
	for inner := range t.dirs[name] {
		if info, err := t.Stat(inner); err == nil && entries[path.Base(inner)] == nil {
			entries[path.Base(inner)] = fs.FileInfoToDirEntry(info)
		}
	}
	return task.Map(slices.Sorted(maps.Keys(entries)), func(name string) fs.DirEntry { return entries[name] }), nil
}

var errOnlyStored = errors.New("is in the cluster, where it cannot be read as a list; send it again")

// Open implements fs.FS.
func (t *sentTree) Open(name string) (fs.File, error) {
	if fsys, there := t.onDisk(name); fsys != nil {
		return fsys.Open(there)
	}
	info, _ := t.Stat(name) // it fails only on a disk
	if t.kept[name].Size > 0 {
		return nil, errOnlyStored
	}
	return openKept{io.NopCloser(bytes.NewReader(t.kept[name].Data)), info}, nil
}

// keptInfo implements fs.FileInfo for what is not on a disk.
type keptInfo struct {
	name string
	mode fs.FileMode
	size int64
}

func (i keptInfo) Name() string       { return path.Base(i.name) }
func (i keptInfo) Size() int64        { return i.size }
func (i keptInfo) Mode() fs.FileMode  { return i.mode }
func (i keptInfo) ModTime() time.Time { return time.Time{} }
func (i keptInfo) IsDir() bool        { return i.mode.IsDir() }
func (i keptInfo) Sys() any           { return nil }

type openKept struct {
	io.ReadCloser
	info fs.FileInfo
}

func (f openKept) Stat() (fs.FileInfo, error) { return f.info, nil }

// origins returns Spec.Origins.
func (t *sentTree) origins() map[string]string {
	if t.open == nil {
		return nil
	}
	out := map[string]string{}
	for name := range t.kept {
		if _, is := t.keptFile(name); is {
			out[name] = ""
		}
	}
	for at, to := range t.links {
		out[at] = to.path()
	}
	return out
}
