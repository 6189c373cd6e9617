package workspace

import (
	"errors"
	"maps"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/system/fileop"
	"lanjobs/task/text/names"
)

// This file keeps the symbolic links of a checkpoint. Each relative one is also saved as a copy, for a machine that cannot make links.

// keepsLinks is false on Windows, where most users may not make any.
const keepsLinks = runtime.GOOS != "windows"

// noteLink remembers a covered name if it is a relative link within the directory.
func (w *Workspace) noteLink(found *coveredFiles, name string) {
	if !keepsLinks {
		return
	}
	text, err := os.Readlink(filepath.Join(w.Dir, name))
	link := task.CheckpointLink{Name: name, Text: text}
	if err == nil && link.IsValid() && !w.climbsOutOfLink(link) {
		found.links[name] = link
	}
}

// climbsOutOfLink reports whether a link's ".." leaves a folder that is a link itself. It would lead elsewhere from a copy of that folder.
func (w *Workspace) climbsOutOfLink(link task.CheckpointLink) bool {
	for dir := path.Dir(link.Name); dir != "." && !names.IsBelow(link.Target(), dir); dir = path.Dir(dir) {
		if _, err := os.Readlink(filepath.Join(w.Dir, dir)); err == nil {
			return true
		}
	}
	return false
}

// heldLinks returns the required links, and those that can replace their copies, because the checkpoint has all of a copy under the
// target's name too.
func (found *coveredFiles) heldLinks() (links []task.CheckpointLink) {
	held := maps.Clone(found.links)
	for _, name := range found.names() {
		for above := name; above != "."; above = path.Dir(above) {
			link, isLink := held[above]
			if isLink && !found.has(link.Target()+name[len(above):]) {
				delete(held, above)
			}
		}
	}
	maps.Copy(held, found.required)
	isInAnother := func(name string) bool {
		for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
			if _, isLink := held[dir]; isLink {
				return true
			}
		}
		return false
	}
	for _, name := range slices.Sorted(maps.Keys(held)) {
		if !isInAnother(name) {
			links = append(links, held[name])
		}
	}
	return links
}

// restoreLink puts a link in the place of its copy. The copy stays on a file system without links. A link that has
// no copy is an error there, because the task could resume with a wrong result.
func (w *Workspace) restoreLink(link task.CheckpointLink) error {
	root, err := os.OpenRoot(w.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	unfinished := link.Name + files.Unfinished
	err = errors.ErrUnsupported
	if keepsLinks {
		err = root.Symlink(w.textOf(link), unfinished)
	}
	if err != nil && w.Has(link.Name) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(fileop.RemoveAllIn(root, link.Name), fileop.RenameIn(root, unfinished, link.Name), w.Owner.Give(filepath.Join(w.Dir, link.Name)))
}
