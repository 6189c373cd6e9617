package glob

import (
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
)

// PackagesDir is the folder in which npm, pnpm and yarn install. It does not work without its hidden folders and its links.
const PackagesDir = "node_modules"

// Packages is what Folder has found in folders with the name PackagesDir.
type Packages struct {
	// Incidental has those of Matches.Files that are in a hidden folder which would be left out elsewhere.
	Incidental []string
	// Followed are the links whose files are in Matches.Files under the name of the link.
	Followed []task.Link
	// Unfollowed are the links to folders in such a hidden folder. pnpm has one for each dependency, so copies would multiply.
	Unfollowed []task.Link
}

// packagesAbove returns the outermost PackagesDir on a path, or "".
func packagesAbove(name string) string {
	parts := strings.Split(name, "/")
	return path.Join(parts[:slices.Index(parts, PackagesDir)+1]...)
}

// linkAt returns the link that a folder's entry is. It returns false for other files, and if the target is not inside fsys.
func linkAt(fsys fs.FS, name string, e fs.DirEntry) (task.Link, bool) {
	if e.Type()&fs.ModeSymlink == 0 {
		return task.Link{}, false
	}
	text, err := fs.ReadLink(fsys, name)
	if err != nil || path.IsAbs(text) || filepath.IsAbs(text) {
		return task.Link{}, false
	}
	link := task.Link{Name: name, Target: path.Join(path.Dir(name), filepath.ToSlash(text))}
	// Behind another link, .. leads to a different folder than the text says.
	return link, task.BadFileName(link.Target) == "" && sameFile(fsys, link.Name, link.Target)
}

// isRealFolder reports whether a path is a folder, and not a link to one.
func isRealFolder(fsys fs.FS, name string) bool {
	info, err := fs.Lstat(fsys, name)
	return err == nil && info.IsDir()
}
