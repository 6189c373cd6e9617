package share

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/moby/sys/mountinfo"

	"lanjobs/task/text/names"
)

// Watch tells whether the share or disk of a folder is missing, for a command that writes many files. A file would then land on the disk
// below, where the next mount hides it. A Watch reads the mount table again only if a mount point has changed. It is safe for concurrent use.
type Watch struct {
	points []string // those that were mounted at the start, and those of fstab

	mu      sync.Mutex
	mounted map[string]fs.FileInfo // the top folder of each file system that was found mounted, by its mount point
}

// NewWatch notes what is mounted now. If the system does not tell, the Watch finds nothing missing.
func NewWatch() *Watch {
	w := &Watch{mounted: map[string]fs.FileInfo{}}
	table, err := mountinfo.GetMounts(nil)
	if err != nil || len(table) == 0 {
		return w
	}
	text, _ := os.ReadFile(fstab) // many systems have no fstab
	w.points = plannedMounts(string(text))
	for _, m := range table {
		w.points = append(w.points, m.Mountpoint)
	}
	w.points = slices.DeleteFunc(w.points, func(point string) bool { return point == "/" })
	return w
}

// Missing returns the mount point above a folder on which nothing is mounted now, or "". The folder need not exist.
func (w *Watch) Missing(dir string) string {
	point := w.pointAbove(withoutLinks(dir))
	if point == "" {
		return ""
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	top, err := os.Stat(point)
	if err == nil && os.SameFile(top, w.mounted[point]) {
		return ""
	}
	if IsUnmounted(point) {
		return point
	}
	w.mounted[point] = top
	return ""
}

// pointAbove returns the innermost mount point that has a folder, or "".
func (w *Watch) pointAbove(dir string) (innermost string) {
	for _, point := range w.points {
		if len(point) > len(innermost) && names.IsWithin(dir, point) {
			innermost = point
		}
	}
	return innermost
}

// withoutLinks resolves the links in the part of a path that exists.
func withoutLinks(path string) string {
	target, err := filepath.EvalSymlinks(path)
	switch {
	case err == nil:
		return target
	case path == filepath.Dir(path):
		return path
	}
	return filepath.Join(withoutLinks(filepath.Dir(path)), filepath.Base(path))
}
