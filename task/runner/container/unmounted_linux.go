package container

import (
	"cmp"
	"io/fs"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/moby/sys/mountinfo"

	"lanjobs/task/text/names"
)

// mountPoints lists what is mounted in a container, apart from its root.
type mountPoints []string

// cover reports whether a path is one of the points, or lies below one.
func (m mountPoints) cover(path string) bool {
	return slices.ContainsFunc(m, func(point string) bool { return names.IsWithin(path, point) })
}

// systemFolders get new entries from programs such as apt-get, which nobody expects to last.
var systemFolders = []string{"/tmp", "/var/tmp", "/run", "/etc", "/usr", "/usr/share", "/var", "/var/lib", "/var/cache", "/var/log"}

// unmountedFolders are those folders of a container that a user may mistake for the machine's, each with its entries before the command.
type unmountedFolders map[string][]string

// foldersToWatch returns nil if the command cannot leave files by mistake, or if mounts cannot be told from the container's own folders.
func foldersToWatch(c *Command) unmountedFolders {
	if c.ReadOnly || len(c.JobFolders) == 0 {
		return nil
	}
	mounts, err := mountinfo.GetMounts(nil)
	if err != nil {
		return nil
	}
	mounted := slices.Clone(c.JobFolders) // the kernel lists them without the image's links
	for _, m := range mounts {
		if m.Mountpoint != "/" {
			mounted = append(mounted, m.Mountpoint)
		}
	}
	return listUnmounted(slices.Concat([]string{os.Getenv("HOME"), "/home", "/mnt", "/media", "/srv"}, c.JobFolders, c.UserFolders), mounted)
}

// listUnmounted lists the given folders and all above them, unless they are mounted.
func listUnmounted(folders []string, mounted mountPoints) unmountedFolders {
	u := unmountedFolders{}
	for _, folder := range folders {
		dir, err := filepath.EvalSymlinks(folder)
		if err != nil || !filepath.IsAbs(dir) {
			continue
		}
		for ; dir != "/"; dir = filepath.Dir(dir) {
			if !mounted.cover(dir) && !slices.Contains(systemFolders, dir) {
				u[dir] = nil
			}
		}
		u["/"] = nil
	}
	for dir := range u {
		u[dir] = namesIn(dir)
	}
	return u
}

// namesIn returns the sorted entries of a folder. One that cannot be read has none.
func namesIn(dir string) (names []string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// leftFile is a regular file in an unmounted folder.
type leftFile struct {
	fs.FileInfo
	folder, relative string
}

// newFiles yields the files in the entries that the folders have gained.
func (u unmountedFolders) newFiles() iter.Seq[leftFile] {
	return func(yield func(leftFile) bool) {
		for _, dir := range slices.Backward(slices.Sorted(maps.Keys(u))) {
			for _, name := range namesIn(dir) {
				_, isOld := slices.BinarySearch(u[dir], name)
				isNew := !isOld && !slices.Contains(systemFolders, filepath.Join(dir, name))
				if isNew && !walkFiles(dir, name, yield) {
					return
				}
			}
		}
	}
}

// walkFiles yields the files at or below a path in a folder. It follows no link, and enters no share that the task has mounted itself.
func walkFiles(folder, relative string, yield func(leftFile) bool) bool {
	path := filepath.Join(folder, relative)
	info, err := os.Lstat(path)
	switch {
	case err != nil:
	case info.Mode().IsRegular():
		return yield(leftFile{info, folder, relative})
	case info.IsDir() && deviceOf(path) == deviceOf(folder):
		for _, entry := range namesIn(path) {
			if !walkFiles(folder, filepath.Join(relative, entry), yield) {
				return false
			}
		}
	}
	return true
}

// salvage keeps the new files that were moved there from among the originals. It returns the first copy, and a file that is lost. Names
// with a leading dot count as no loss, because they hold caches and settings. private is a folder of the node's user.
func (u unmountedFolders) salvage(o *originals, private string) (rescued, lost string) {
	for f := range u.newFiles() {
		path := filepath.Join(f.folder, f.relative)
		if source := o.sourceOf(f); source == "" {
			if !strings.Contains("/"+f.relative, "/.") {
				lost = cmp.Or(lost, path)
			}
		} else if kept, err := o.rescue(f, source, private); err != nil {
			lost = path
		} else {
			rescued = cmp.Or(rescued, kept)
		}
	}
	return rescued, lost
}

func deviceOf(dir string) uint64 {
	var stat syscall.Stat_t
	_ = syscall.Stat(dir, &stat) // such a folder cannot be listed either
	return uint64(stat.Dev)
}
