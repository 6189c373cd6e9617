package glob

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
)

// maxVisited bounds the directory entries that all patterns of a job file together may read.
const maxVisited = 2_000_000

var errVisited = fmt.Errorf("this pattern and those before it search more than %d files", maxVisited)

// Matches are the files that a pattern matches, and what it leaves out. The lists are unsorted and may contain duplicates.
type Matches struct {
	Files   []string
	LeftOut []task.Omission
	// EmptyFolders has those that lie in a folder that is taken whole, or that a final ** reaches.
	EmptyFolders []string
	// Links has the symbolic links that a wildcard has matched, wherever they lead.
	Links []string
}

// globber finds the files that match a pattern. *, ? and [a-z] match within one name, and ** matches zero or more directories. As
// in a shell, wildcards do not match a leading dot, because file managers leave such files in shared folders. All wildcards follow
// symbolic links, but ** follows none that would form a cycle.
type globber struct {
	Matches
	fsys    fs.FS
	visited *int
	search  *Search                  // nil for Find
	index   *Index                   // nil for Find
	deepEnd bool                     // ** is the pattern's last part or the one before, so a folder that matches is searched too
	above   map[string][]fs.FileInfo // the results of withParents, by folder
	whole   bool                     // see FindWhole
	inputs  bool                     // the files are to be sent, so ** skips the folders that lanjobs get has made
	folders bool                     // the pattern matches folders instead of files
	probing bool                     // this is a probe: it ends at the first match
	probes  int                      // the number of folders that were probed
}

// Find returns the regular files that match a pattern, including symbolic links to such files. visited counts the directory entries
// that were read.
func Find(fsys fs.FS, pattern string, visited *int) (Matches, error) {
	return find(&globber{fsys: fsys, visited: visited}, pattern)
}

// FindWhole is like Find, but a folder that matches stands for all files in and below it, also the hidden ones. It leaves out only those of
// lanjobs itself.
func FindWhole(fsys fs.FS, pattern string, visited *int) (Matches, error) {
	found, err := Find(fsys, pattern, visited)
	if err != nil || len(found.Files) > 0 {
		return found, err
	}
	return find(&globber{fsys: fsys, visited: visited, whole: true}, pattern+"/**")
}

// isHidden reports whether wildcards skip a name.
func (g *globber) isHidden(name string) bool {
	if g.whole {
		return IsOwn(name)
	}
	return name[0] == '.'
}

// Search is for a caller that works on each file alone, so that a folder that cannot be read need not stop it.
type Search struct {
	Skip func(dir string) bool // if set, it names the folders that ** does not enter
}

// Find is like Index.Find, but leaves out what it cannot read, as task.OmitClosed.
func (s Search) Find(fsys fs.FS, pattern string, visited *int) (Matches, error) {
	return find(&globber{fsys: fsys, visited: visited, search: &s, inputs: true}, pattern)
}

func find(g *globber, pattern string) (Matches, error) {
	if err := Check(pattern); err != nil {
		return Matches{}, err
	}
	g.folders = g.inputs && TakesFolders(pattern)
	if g.folders {
		pattern = strings.TrimSuffix(pattern, "/")
	}
	// Collapse **/** to **, which matches the same files faster.
	parts := slices.CompactFunc(strings.Split(pattern, "/"), func(a, b string) bool { return a == "**" && b == "**" })
	g.deepEnd = slices.Contains(parts[max(len(parts)-2, 0):], "**")
	g.above = map[string][]fs.FileInfo{}
	err := g.match(".", parts)
	return g.Matches, explainDenied(err)
}

// TakesFolders reports whether a pattern ends with a slash. As in a shell, Index.Find and Search.Find then return folders instead of files.
// Their names have no final slash.
func TakesFolders(pattern string) bool { return strings.HasSuffix(pattern, "/") }

func explainDenied(err error) error {
	if denied, is := errors.AsType[*fs.PathError](err); is && errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("reaches %s, which cannot be read: permission denied", task.ShowFile(denied.Path))
	}
	return err
}

// Files returns the regular files that Index.Find finds, without the list of what is left out.
func Files(fsys fs.FS, pattern string, visited *int) ([]string, error) {
	found, err := find(&globber{fsys: fsys, visited: visited, inputs: true}, pattern)
	return found.Files, err
}

func (g *globber) match(dir string, parts []string) error {
	part, rest := parts[0], parts[1:]
	if part == "**" {
		return g.deep(dir, rest)
	}
	if !strings.ContainsAny(part, `*?[\`) {
		return g.matchName(dir, part, rest)
	}
	list, err := g.read(dir)
	if err != nil {
		return err
	}
	list = g.index.candidates(dir, part, list)
	pattern := partFor(part, list)
	lower := pattern.inLowerCase()
	for _, e := range list {
		matches := pattern.matches(e.Name())
		hidden := g.isHidden(e.Name()) && part[0] != '.'
		step := func(g *globber) error { return g.step(path.Join(dir, e.Name()), rest, e) }
		switch {
		case matches && !hidden:
			if err := step(g); err != nil {
				return err
			}
		case matches:
			g.omitIfMatching(path.Join(dir, e.Name()), e.IsDir(), task.OmitHidden, step)
		case !hidden && !strings.Contains(part, "["): // who writes [A-Z] means the case
			if lower.matches(strings.ToLower(e.Name())) {
				g.omitIfMatching(path.Join(dir, e.Name()), e.IsDir(), task.OmitCase, step)
			}
		}
	}
	return nil
}

// step records a file, or descends into a directory, whose path matches the pattern so far. e is nil if the pattern names it without
// wildcards.
func (g *globber) step(name string, rest []string, e fs.DirEntry) error {
	if e != nil && e.Type()&fs.ModeSymlink != 0 {
		g.Links = append(g.Links, name)
	}
	kind, err := g.kindOf(name, e)
	switch last := len(rest) == 0; {
	case e == nil && errors.Is(err, fs.ErrNotExist):
	case isBroken(err):
		g.omit(name, task.OmitBrokenLink)
	case err != nil && last && e != nil && g.search != nil:
		g.omit(name, task.OmitClosed)
	case err != nil && (last || e == nil):
		return err
	case err != nil:
		g.omit(name, task.OmitUnreadable)
	case kind.IsDir() && !last:
		return g.unlessSystem(name, g.match(name, rest))
	case !last, g.folders && !kind.IsDir():
	case g.folders:
		return g.add(name)
	case kind.IsDir() && g.deepEnd:
	case kind.IsDir():
		g.omitIfMatching(name, true, task.OmitFolder, func(probe *globber) error { return probe.deep(name, nil) })
	case !kind.IsRegular():
		g.omit(name, task.OmitSpecial)
	default:
		return g.add(name)
	}
	return nil
}

// add records a match.
func (g *globber) add(name string) error {
	if g.probing {
		return errFound
	}
	g.Files = append(g.Files, name)
	return nil
}

// linkModes are the types of directory entries that may lead elsewhere. A junction of Windows is irregular.
const linkModes = fs.ModeSymlink | fs.ModeIrregular

// kindOf returns the type of a file, after following links. The optional e avoids a call of Stat.
func (g *globber) kindOf(name string, e fs.DirEntry) (fs.FileMode, error) {
	if e != nil && e.Type()&linkModes == 0 {
		return e.Type(), nil
	}
	info, err := fs.Stat(g.fsys, name)
	if err != nil {
		return 0, err
	}
	return info.Mode().Type(), nil
}

// unlessSystem returns the error of searching a folder, unless that is a closed folder of the system, or a Search can go on without it.
func (g *globber) unlessSystem(dir string, err error) error {
	_, unreadable := errors.AsType[*fs.PathError](err)
	switch {
	case errors.Is(err, fs.ErrPermission) && isSystemFolder(dir):
		g.omit(dir, task.OmitUnreadable)
	case unreadable && g.search != nil:
		g.omit(dir, task.OmitClosed)
	default:
		return err
	}
	return nil
}

// deep matches the rest of the pattern in a directory and in all directories below it.
func (g *globber) deep(dir string, rest []string) error {
	if len(rest) == 0 {
		rest = []string{"*"}
	}
	if err := g.match(dir, rest); err != nil {
		return err
	}
	list, err := g.read(dir)
	if err != nil {
		return err
	}
	takesAll := len(rest) == 1 && rest[0] == "*"
	if takesAll && len(list) == 0 && dir != "." {
		g.EmptyFolders = append(g.EmptyFolders, dir)
	}
	for _, e := range list {
		if !e.IsDir() && e.Type()&linkModes == 0 {
			continue
		}
		name := path.Join(dir, e.Name())
		search := func(probe *globber) error { return probe.descend(name, rest, e) }
		if g.isHidden(e.Name()) {
			g.omitIfMatching(name, true, task.OmitHidden, search)
		} else if g.inputs && g.isFetched(name) {
			g.omitIfMatching(name, true, task.OmitFetched, search)
		} else if err := g.descend(name, rest, e); err != nil {
			return err
		}
	}
	return nil
}

// descend continues ** in a folder, or behind a link if that leads to a folder.
func (g *globber) descend(name string, rest []string, e fs.DirEntry) error {
	if !e.IsDir() {
		switch target, err := fs.Stat(g.fsys, name); {
		case isBroken(err): // it may lead to a folder on a disk that is not mounted
			g.omit(name, task.OmitBrokenLink)
			return nil
		case err != nil:
			g.omit(name, task.OmitUnreadable)
			return nil
		case !target.IsDir():
			return nil
		case g.leadsBack(path.Dir(name), target):
			g.omit(name, task.OmitLoop)
			return nil
		}
	}
	if g.search != nil && g.search.Skip != nil && g.search.Skip(name) {
		return nil
	}
	return g.unlessSystem(name, g.deep(name, rest))
}

func (g *globber) read(dir string) ([]fs.DirEntry, error) {
	list, err := g.index.readDir(g.fsys, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	*g.visited += 1 + len(list)
	if *g.visited > maxVisited {
		return nil, errVisited
	}
	return list, err
}

// Check returns an error if a pattern is malformed.
func Check(pattern string) error {
	for part := range strings.SplitSeq(pattern, "/") {
		if _, err := translate(part); err != nil {
			return err
		}
	}
	return nil
}

// Escape returns a pattern that matches only this name.
func Escape(name string) string { return escaper.Replace(name) }

var escaper = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)

// Unescape returns the name that a pattern without wildcards matches.
func Unescape(pattern string) string { return unescaper.Replace(pattern) }

var unescaper = strings.NewReplacer(`\\`, `\`, `\`, "")

var escapedWildcards = strings.NewReplacer(`\\`, "", `\*`, "", `\?`, "", `\[`, "")

// HasWildcard reports whether a pattern without lists may match more than one name.
func HasWildcard(pattern string) bool {
	return strings.ContainsAny(escapedWildcards.Replace(pattern), "*?[")
}

// Dir returns the deepest folder that contains all matches of a pattern.
func Dir(pattern string) string {
	var fixed []byte
	for i := 0; i < len(pattern) && strings.IndexByte("*?[", pattern[i]) < 0; i++ {
		if pattern[i] == '\\' && i+1 < len(pattern) {
			i++
		}
		fixed = append(fixed, pattern[i])
	}
	return path.Dir(string(fixed))
}
