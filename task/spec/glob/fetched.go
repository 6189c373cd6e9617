package glob

import (
	"io/fs"
	"path"
	"slices"
)

// FetchedMark is the name of an empty folder. lanjobs get puts it into each of the fetchedFolders that it creates, so that a folder of the
// user's with such a name is not taken for one.
const FetchedMark = ownStart + "fetched"

// fetchedFolders are those into which lanjobs get copies files that are no results (apitype.Aside).
var fetchedFolders = []string{"failed", "previous", "written"}

// isFetched reports whether lanjobs get has made a folder.
func (g *globber) isFetched(dir string) bool {
	if !slices.Contains(fetchedFolders, path.Base(dir)) {
		return false
	}
	_, err := fs.Stat(g.fsys, path.Join(dir, FetchedMark))
	return err == nil
}
