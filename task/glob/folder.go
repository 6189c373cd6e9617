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
}

// Folder returns the files in and below a folder, including those whose names begin with a dot. In a git checkout it leaves out what git
// ignores. Elsewhere it leaves out hidden folders, which hold caches and keys. ask may be nil.
func Folder(fsys fs.FS, dir string, ask Ignored, visited *int) (Matches, error) {
	w := &folderWalk{globber: globber{fsys: fsys, visited: visited, above: map[string][]fs.FileInfo{}}, ask: ask, ignored: map[string][]string{}}
	err := w.walk(dir, true, false)
	return w.Matches, explainDenied(err)
}

// walk adds the files of dir. It asks git at the top and in each further checkout, such as a submodule.
func (w *folderWalk) walk(dir string, top, checkout bool) error {
	list, err := w.read(dir)
	if err != nil {
		return err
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
		if names, checkout, err = w.ask(dir); err != nil {
			return err
		}
		for _, name := range names {
			name = path.Join(dir, name)
			w.ignored[composed(name)] = append(w.ignored[composed(name)], name)
		}
	}
	for _, e := range list {
		if err := w.entry(path.Join(dir, e.Name()), e, checkout); err != nil {
			return err
		}
	}
	return nil
}

func (w *folderWalk) entry(name string, e fs.DirEntry, checkout bool) error {
	kind, _ := w.kindOf(name, e) // step reports a link that cannot be followed
	switch base := e.Name(); {
	case base == ".git" || isLitter(base) && !strings.HasPrefix(base, ".git"):
	case w.isIgnored(name):
		w.omit(name, task.OmitIgnored)
	case !kind.IsDir():
		return w.step(name, nil, e)
	case base[0] == '.' && !checkout:
		w.omit(name, task.OmitHiddenFolder)
	case !e.IsDir() && w.isLoop(name):
		w.omit(name, task.OmitLoop)
	default:
		return w.unlessSystem(name, w.walk(name, false, checkout))
	}
	return nil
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
