package container

import (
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

func readMountPoints() (mountPoints, error) {
	mounts, err := mountinfo.GetMounts(nil)
	var points mountPoints
	for _, m := range mounts {
		if m.Mountpoint != "/" {
			points = append(points, m.Mountpoint)
		}
	}
	return points, err
}

// cover reports whether a path is one of the points, or lies below one.
func (m mountPoints) cover(path string) bool {
	return slices.ContainsFunc(m, func(point string) bool { return names.IsWithin(path, point) })
}

// systemFolders get new entries from programs such as apt-get, which nobody expects to last.
var systemFolders = []string{"/tmp", "/var/tmp", "/run", "/etc", "/usr", "/usr/share", "/var", "/var/lib", "/var/cache", "/var/log"}

// unmountedFolders are those folders of a container that a user may mistake for the machine's, each with its entries before the command.
type unmountedFolders map[string][]string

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

// leftFile is a regular file that is deleted with the container.
type leftFile struct {
	fs.FileInfo
	path     string
	relative string // to the unmounted folder
}

func (f leftFile) isHidden() bool { return strings.Contains(f.relative, "/.") }

// newFiles returns the files in the entries that the folders have gained. Entries with a dot hold caches and settings, and are left out.
func (u unmountedFolders) newFiles() iter.Seq[leftFile] {
	return func(yield func(leftFile) bool) {
		for _, dir := range slices.Backward(slices.Sorted(maps.Keys(u))) {
			for _, name := range namesIn(dir) {
				_, isOld := slices.BinarySearch(u[dir], name)
				isScratch := name[0] == '.' || slices.Contains(systemFolders, filepath.Join(dir, name))
				if !isOld && !isScratch && !walkFiles(dir, name, yield) {
					return
				}
			}
		}
	}
}

// walkFiles yields the regular files at or below an entry of dir, and reports whether yield wants more. It follows no link, and enters no
// share that the task has mounted itself.
func walkFiles(dir, relative string, yield func(leftFile) bool) bool {
	path := filepath.Join(dir, relative)
	info, err := os.Lstat(path)
	switch {
	case err != nil:
	case info.Mode().IsRegular():
		return yield(leftFile{FileInfo: info, path: path, relative: relative})
	case info.IsDir() && deviceOf(path) == deviceOf(dir):
		for _, name := range namesIn(path) {
			if !walkFiles(dir, filepath.Join(relative, name), yield) {
				return false
			}
		}
	}
	return true
}

func deviceOf(dir string) uint64 {
	var stat syscall.Stat_t
	_ = syscall.Stat(dir, &stat) // such a folder cannot be listed either
	return uint64(stat.Dev)
}
