package glob

import (
	"io/fs"
	"path"
	"slices"
	"strings"
)

// fetchedFolders are those into which lanjobs get copies files that are no results (apitype.Aside).
var fetchedFolders = []string{"failed", "previous", "written"}

// isFetched reports whether lanjobs get has made a folder: it has one of those names, and holds only folders STAGE/N. A folder of the user's
// with such a name has other contents.
func (g *globber) isFetched(dir string) bool {
	if !slices.Contains(fetchedFolders, path.Base(dir)) {
		return false
	}
	isNumber := func(name string) bool { return strings.Trim(name, "0123456789") == "" }
	isStage := func(name string) bool { return g.hasOnlyFolders(path.Join(dir, name), isNumber) }
	return g.hasOnlyFolders(dir, isStage)
}

// hasOnlyFolders reports whether a folder has subfolders whose names all fit, and nothing else but litter.
func (g *globber) hasOnlyFolders(dir string, fits func(name string) bool) bool {
	list, err := fs.ReadDir(g.fsys, dir)
	list = slices.DeleteFunc(list, func(e fs.DirEntry) bool { return isLitter(e.Name()) })
	isOther := func(e fs.DirEntry) bool { return !e.IsDir() || !fits(e.Name()) }
	return err == nil && len(list) > 0 && !slices.ContainsFunc(list, isOther)
}
