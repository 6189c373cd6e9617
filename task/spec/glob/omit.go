package glob

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"lanjobs/task"
)

// A probe looks whether something that a pattern skips holds a match. The limits keep a large skipped folder from slowing down a submit.
// Beyond them, a folder is reported without a look.
const (
	maxProbes      = 100  // folders for each pattern
	maxProbeVisits = 1000 // directory entries for each folder
)

// errFound ends a probe at its first match.
var errFound = errors.New("the probe has found a file")

func (g *globber) omit(name string, why task.OmitReason) {
	g.LeftOut = append(g.LeftOut, task.Omission{Name: name, Why: why})
}

// omitIfMatching reports a skipped file or folder as left out if search finds a file in it.
func (g *globber) omitIfMatching(name string, isDir bool, why task.OmitReason, search func(probe *globber) error) {
	if g.probing || isLitter(path.Base(name)) {
		return
	}
	if isDir {
		g.probes++
	}
	err := errVisited
	if !isDir || g.probes <= maxProbes {
		err = search(&globber{fsys: g.fsys, visited: new(maxVisited - maxProbeVisits), probing: true, folders: g.folders, above: g.above})
	}
	if err == errFound || err == errVisited {
		g.omit(name, why)
	}
}

// Litter is what systems and tools leave in folders under hidden names. Nobody misses it in a job.
var (
	litterNames = []string{".DS_Store", ".AppleDouble", ".TemporaryItems", ".Trash", ".Trashes", ".fseventsd", ".localized", ".directory",
		".hg", ".hgignore", ".hgtags", ".hgsigs", ".hgsub", ".hgsubstate", ".hgeol", ".hg_archival.txt", ".svn", ".svnignore"}
	litterStarts = []string{"._", ".DocumentRevisions-", ".Spotlight-", ".Trash-", ".git", ownStart}
)

// ownStart begins the names of the files that lanjobs keeps in the folders of users and tasks.
const ownStart = ".lanjobs-"

// IsOwn reports whether a file or folder of this name belongs to lanjobs.
func IsOwn(name string) bool { return strings.HasPrefix(name, ownStart) }

func isLitter(name string) bool {
	begins := func(start string) bool { return strings.HasPrefix(name, start) }
	return slices.Contains(litterNames, name) || slices.ContainsFunc(litterStarts, begins)
}

// systemFolders belong to a disk, a NAS or macOS, and may be closed to ordinary users. A pattern may leave them out. Any other folder that
// cannot be read is an error, because it may hold files that the job needs.
var systemFolders = []string{"lost+found", "System Volume Information", "$RECYCLE.BIN", "$Recycle.Bin", "#recycle", "#snapshot", "@eaDir", "@Recycle",
	"@Recently-Snapshot", "@sharesnap", "@tmp", "Network Trash Folder", "Temporary Items", "Movies/TV", "Music/Music", "Photos Library.photoslibrary"}

func isSystemFolder(dir string) bool {
	return slices.ContainsFunc(systemFolders, func(name string) bool { return strings.HasSuffix("/"+dir, "/"+name) })
}

// isBroken reports whether the error of following a link means that the link leads nowhere.
func isBroken(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ELOOP) || errors.Is(err, syscall.ENOTDIR)
}

// leadsBack reports whether target is, or contains, one of the folders on the way to dir. Following a link from dir to it would be a loop.
func (g *globber) leadsBack(dir string, target fs.FileInfo) bool {
	for ; ; dir = path.Dir(dir) {
		if _, known := g.above[dir]; !known {
			g.above[dir] = withParents(g.fsys, dir)
		}
		if slices.ContainsFunc(g.above[dir], func(info fs.FileInfo) bool { return os.SameFile(info, target) }) {
			return true
		}
		if dir == "." {
			return false
		}
	}
}

// withParents returns a folder and all folders that contain it on the disk, also those outside fsys. It returns nil if fsys is no disk.
func withParents(fsys fs.FS, dir string) (all []fs.FileInfo) {
	opened, err := fsys.Open(dir)
	if err != nil {
		return nil
	}
	defer opened.Close()
	file, onDisk := opened.(*os.File)
	if !onDisk {
		return nil
	}
	name := file.Name()
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		name = resolved
	}
	for last := ""; name != last; last, name = name, filepath.Dir(name) {
		if info, err := os.Stat(name); err == nil {
			all = append(all, info)
		}
	}
	return all
}
