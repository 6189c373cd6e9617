package glob

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
)

// Ignored returns what git ignores in a folder, relative to that folder. checkout is false if git has no say there.
type Ignored func(dir string) (names []string, checkout bool, err error)

// ErrNoGit is wrapped by the errors of an Ignored.
var ErrNoGit = errors.New("is in a git checkout, but git cannot say what it ignores")

// folderWalk finds the files of a folder that is sent whole.
type folderWalk struct {
	globber
	ask     Ignored
	ignored map[string][]string // as git spells them, by their composed paths

	packages Packages
	local    map[string]bool // the results of hasLocalPackages
}

// place is what a walk knows about a folder from those above it.
type place struct {
	checkout   bool   // git says what is left out
	packages   string // the PackagesDir that the folder is a part of, or ""
	incidental bool   // the folder is walked only because of that
}

// Folder returns the files in and below a folder, including those whose names begin with a dot. In a git checkout it leaves out what git
// ignores. Elsewhere it leaves out hidden folders, which hold caches and keys, except in a PackagesDir. ask may be nil.
func Folder(fsys fs.FS, dir string, ask Ignored, visited *int) (Matches, Packages, error) {
	w := &folderWalk{fsys: fsys, visited: visited, above: map[string][]fs.FileInfo{}, ask: ask, ignored: map[string][]string{}}
	w.local = map[string]bool{}
	err := w.walk(dir, true, place{packages: packagesAbove(dir)})
	return w.Matches, w.packages, explainDenied(err)
}

// walk adds the files of dir. It asks git at the top and in each further checkout, such as a submodule.
func (w *folderWalk) walk(dir string, top bool, in place) error {
	list, err := w.read(dir)
	if in.incidental && errors.Is(err, fs.ErrPermission) { // such as a .cache that a container has left
		w.omit(dir, task.OmitUnreadable)
		return nil
	}
	if err != nil {
		return err
	}
	if len(list) == 0 && !top && !in.incidental {
		w.EmptyFolders = append(w.EmptyFolders, dir)
	}
	has := func(name string) bool {
		return slices.ContainsFunc(list, func(e fs.DirEntry) bool { return e.Name() == name })
	}
	if !top && has("pyvenv.cfg") {
		w.omit(dir, task.OmitVenv)
		return nil
	}
	if w.ask != nil && (top || has(".git")) {
		var names []string
		if names, in.checkout, err = w.ask(dir); err != nil {
			return err
		}
		for _, name := range names {
			name = path.Join(dir, name)
			w.ignored[composed(name)] = append(w.ignored[composed(name)], name)
		}
	}
	for _, e := range list {
		if err := w.entry(path.Join(dir, e.Name()), e, in); err != nil {
			return err
		}
	}
	return nil
}

func (w *folderWalk) entry(name string, e fs.DirEntry, in place) error {
	kind, _ := w.kindOf(name, e) // step reports a link that cannot be followed
	base := e.Name()
	isHiddenFolder := kind.IsDir() && base[0] == '.' && !in.checkout
	switch {
	case base == ".git" || isLitter(base) && !strings.HasPrefix(base, ".git"):
	case w.isIgnored(name):
		w.omit(name, task.OmitIgnored)
	case isHiddenFolder && in.packages == "":
		w.omit(name, task.OmitHiddenFolder)
	case !kind.IsDir():
		return w.file(name, e, in)
	default:
		in.incidental = in.incidental || isHiddenFolder
		return w.subfolder(name, e, in)
	}
	return nil
}

func (w *folderWalk) file(name string, e fs.DirEntry, in place) error {
	before := len(w.Files)
	err := w.step(name, nil, e)
	if in.incidental && len(w.Files) > before {
		if why := checkIncidental(w.fsys, name); why != "" {
			w.Files = w.Files[:before]
			w.omit(name, why)
			return nil
		}
		w.packages.Incidental = append(w.packages.Incidental, name)
	}
	if in.packages == "" {
		return err
	}
	if link, isLink := linkAt(w.fsys, name, e); isLink && w.needsLink(link, in) {
		w.packages.Followed = append(w.packages.Followed, link)
	}
	return err
}

func (w *folderWalk) subfolder(name string, e fs.DirEntry, in place) error {
	if !e.IsDir() && w.isLoop(name) {
		w.omit(name, task.OmitLoop)
		return nil
	}
	if !e.IsDir() && in.packages != "" {
		link, isLink := linkAt(w.fsys, name, e)
		staysInside := isLink && strings.HasPrefix(link.Target, in.packages+"/")
		if staysInside && in.incidental && isRealFolder(w.fsys, link.Target) {
			w.packages.Unfollowed = append(w.packages.Unfollowed, link)
			return nil
		}
		if isLink && w.needsLink(link, in) {
			w.packages.Followed = append(w.packages.Followed, link)
		}
		if !staysInside { // somebody's project, as after npm link: its hidden folders may hold keys
			in.packages = ""
		}
	}
	if e.Name() == PackagesDir && in.packages == "" {
		in.packages = name
	}
	return w.unlessSystem(name, w.walk(name, false, in))
}

// isIgnored reports whether git has named a file. On a Mac, git composes the names that it reads (core.precomposeUnicode).
func (w *folderWalk) isIgnored(name string) bool {
	isThatFile := func(named string) bool { return named == name || sameFile(w.fsys, named, name) }
	return slices.ContainsFunc(w.ignored[composed(name)], isThatFile)
}

func (w *folderWalk) isLoop(link string) bool {
	target, err := fs.Stat(w.fsys, link)
	return err == nil && w.leadsBack(path.Dir(link), target)
}

// Match reports whether a pattern matches a path. Unlike Find, it lets wildcards match a leading dot.
func Match(pattern, name string) bool { return matchPath(pattern, name, anySpelling) }

// MatchAsSpelled is like Match, but takes the two spellings of ü for different characters.
func MatchAsSpelled(pattern, name string) bool {
	return matchPath(pattern, name, func(part string) namePattern { return namePattern{spelled: part} })
}

func matchPath(pattern, name string, read func(part string) namePattern) bool {
	part, rest, more := strings.Cut(pattern, "/")
	first, below, deeper := strings.Cut(name, "/")
	if part == "**" {
		if !more || matchPath(rest, name, read) {
			return true
		}
		return deeper && matchPath(pattern, below, read)
	}
	part, _ = translate(part) // a malformed pattern matches nothing
	if !read(part).matches(first) || more != deeper {
		return false
	}
	return !more || matchPath(rest, below, read)
}
