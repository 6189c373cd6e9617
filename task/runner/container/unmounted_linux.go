package container

import (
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
	return listUnmounted(append([]string{os.Getenv("HOME"), "/home", "/mnt", "/media", "/srv"}, c.JobFolders...), mounted)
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

// firstNewFile returns a regular file in the entries that the folders have gained, or "".
func (u unmountedFolders) firstNewFile() string {
	for _, dir := range slices.Backward(slices.Sorted(maps.Keys(u))) {
		for _, name := range namesIn(dir) {
			_, isOld := slices.BinarySearch(u[dir], name)
			if isOld || slices.Contains(systemFolders, filepath.Join(dir, name)) {
				continue
			}
			if file := firstFile(dir, name); file != "" {
				return file
			}
		}
	}
	return ""
}

// firstFile returns a regular file at or below an entry of dir, or "". It skips names with a leading dot, which hold caches and settings.
// It follows no link, and enters no share that the task has mounted itself.
func firstFile(dir, name string) string {
	path := filepath.Join(dir, name)
	info, err := os.Lstat(path)
	switch {
	case err != nil, strings.HasPrefix(name, "."):
	case info.Mode().IsRegular():
		return path
	case info.IsDir() && deviceOf(path) == deviceOf(dir):
		for _, entry := range namesIn(path) {
			if file := firstFile(path, entry); file != "" {
				return file
			}
		}
	}
	return ""
}

func deviceOf(dir string) uint64 {
	var stat syscall.Stat_t
	_ = syscall.Stat(dir, &stat) // such a folder cannot be listed either
	return uint64(stat.Dev)
}
