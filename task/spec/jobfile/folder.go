package jobfile

import (
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/folders/share"
	"lanjobs/task/spec/glob"
)

// jobFolder finds the files that a job can name: those in the folder of its job file, those of its parameters, and absolute paths.
// It returns errors and leaves the messages to its callers.
type jobFolder struct {
	dir       string // "" if it is unknown
	disk      source
	sent      sentTree
	ignored   glob.Ignored  // may be nil
	hasParams bool          // a pattern may contain the escaped value of a parameter
	hasCells  bool          // each pattern contains an escaped item
	packages  *packageFiles // nil until the files of the key files are searched
	// sendsEmpty says that the matches of a folder that has files include its empty subfolders.
	sendsEmpty bool
}

// readable reports whether the folder is known and may be read.
func (j *jobFolder) readable() bool { return j.disk.open != nil && j.dir != "" }

// files opens the folder.
func (j *jobFolder) files() fs.FS { return j.disk.open(j.dir) }

// find returns what a pattern without lists matches. If folders is true, the pattern may name a folder, which stands for its files.
// Otherwise it is one of shards.files.
func (j *jobFolder) find(base, p string, folders bool) (glob.Matches, error) {
	if !folders && glob.TakesFolders(p) {
		return j.disk.findItems(j.disk.index.Find, base, p)
	}
	dir := path.Clean(p)
	if j.hasCells || j.hasParams && task.InParamsDir(dir) {
		dir = unescapePattern(dir)
	}
	if folders && p != "" && j.disk.open != nil && base != "" && fs.ValidPath(dir) && !slices.Contains(strings.Split(p, "/"), "..") {
		fsys := j.disk.open(base)
		dir = j.disk.index.Spelling(fsys, dir)
		info, err := fs.Stat(fsys, dir)
		if errors.Is(err, fs.ErrNotExist) && dir == p && isPlainName(p) {
			return glob.Matches{}, nil // a search would only ask the disk again, for each part of the path
		}
		if err == nil && info.IsDir() {
			var ask glob.Ignored
			if j.ignored != nil {
				ask = func(dir string) ([]string, bool, error) {
					if to, is := j.sent.linked(dir); is {
						return j.ignored(to.path())
					}
					return j.ignored(filepath.Join(base, dir))
				}
			}
			found, packages, err := glob.Folder(fsys, dir, ask, &j.disk.visited)
			j.packages.add(found.Files, packages)
			if j.sendsEmpty && len(found.Files) > 0 {
				found.Files = append(found.Files, found.EmptyFolders...)
			}
			return found, err
		}
	}
	found, err := j.disk.find(base, p)
	j.packages.add(found.Files, glob.Packages{})
	return found, err
}

// isPlainName reports whether a pattern without lists can match only the path that it spells.
func isPlainName(pattern string) bool {
	return !strings.ContainsAny(pattern, `*?[\`) && !share.HasSpellings(pattern)
}

// mayMatchLater reports whether a pattern has a wildcard and its folder exists. If not, the name is mistyped or a disk is not mounted.
func (j *jobFolder) mayMatchLater(base, pattern string) bool {
	return strings.ContainsAny(pattern, "*?[{") && slices.ContainsFunc(glob.Alternatives(pattern), func(one string) bool {
		fsys, rest, _, err := j.disk.root(base, withoutFinalSlash(one))
		if err == nil {
			_, err = fs.Stat(fsys, glob.Spelling(fsys, glob.Dir(rest)))
		}
		return err == nil
	})
}

// sentTree returns the job's files from outside its folder. From the first call on, they appear as a part of that folder.
func (j *jobFolder) sentTree() *sentTree {
	if j.sent.open == nil {
		j.sent.open, j.sent.own = j.disk.open, j.disk.open(j.dir)
		j.disk.open = func(dir string) fs.FS {
			if dir == j.dir {
				return &j.sent
			}
			return j.sent.open(dir)
		}
	}
	return &j.sent
}

// isTaken reports whether a path belongs to another parameter, or to a file beside the job file, which a parameter's file would hide.
func (j *jobFolder) isTaken(name string) bool {
	_, missing := fs.Stat(j.sentTree().own, name)
	return missing == nil || j.sent.overlaps(name)
}
