// Package glob finds the files that match the patterns of a job file.
package glob

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// maxVisited bounds the directory entries that all patterns of a job file together may read.
const maxVisited = 2_000_000

var errVisited = fmt.Errorf("this pattern and those before it search more than %d files", maxVisited)

// globber finds the files that match a pattern. *, ? and [a-z] match within one name, and ** matches zero or more directories. As
// in a shell, wildcards do not match a leading dot, because file managers leave such files in shared folders. ** does not follow
// symbolic links, which could form cycles.
type globber struct {
	fsys    fs.FS
	visited *int
	found   []string
}

// Files returns the regular files that match a pattern, including symbolic links to such files. The result is unsorted and may
// contain duplicates. visited counts the directory entries that were read.
func Files(fsys fs.FS, pattern string, visited *int) ([]string, error) {
	if err := Check(pattern); err != nil {
		return nil, err
	}
	// Collapse **/** to **, which matches the same files faster.
	parts := slices.CompactFunc(strings.Split(pattern, "/"), func(a, b string) bool { return a == "**" && b == "**" })
	g := &globber{fsys: fsys, visited: visited}
	err := g.match(".", parts)
	return g.found, err
}

func (g *globber) match(dir string, parts []string) error {
	name, rest := parts[0], parts[1:]
	if name == "**" {
		return g.deep(dir, rest)
	}
	if !strings.ContainsAny(name, `*?[\`) {
		return g.step(path.Join(dir, name), rest, nil)
	}
	list, err := g.read(dir)
	if err != nil {
		return err
	}
	for _, e := range list {
		if ok, _ := path.Match(name, e.Name()); !ok || e.Name()[0] == '.' && name[0] != '.' {
			continue
		}
		if err := g.step(path.Join(dir, e.Name()), rest, e); err != nil {
			return err
		}
	}
	return nil
}

// step records a file, or descends into a directory, whose path matches the pattern so far. The optional e avoids a call of Stat.
func (g *globber) step(name string, rest []string, e fs.DirEntry) error {
	if e != nil && e.Type().IsRegular() {
		if len(rest) == 0 {
			g.found = append(g.found, name)
		}
		return nil
	}
	info, err := fs.Stat(g.fsys, name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil // a missing file or broken link is not a match
	case err != nil:
		return err
	case len(rest) == 0 && info.Mode().IsRegular():
		g.found = append(g.found, name)
	case len(rest) > 0 && info.IsDir():
		return g.match(name, rest)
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
	for _, e := range list {
		if e.IsDir() && e.Name()[0] != '.' {
			if err := g.deep(path.Join(dir, e.Name()), rest); err != nil {
				return err
			}
		}
	}
	return nil
}

func (g *globber) read(dir string) ([]fs.DirEntry, error) {
	list, err := fs.ReadDir(g.fsys, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if *g.visited += 1 + len(list); *g.visited > maxVisited {
		return nil, errVisited
	}
	return list, err
}

// Check returns an error if a pattern is malformed.
func Check(pattern string) error {
	for part := range strings.SplitSeq(pattern, "/") {
		if _, err := path.Match(part, ""); err != nil {
			return errors.New("is not a valid pattern: it has [ without ]")
		}
	}
	return nil
}

// Escape returns a pattern that matches only this name.
func Escape(name string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(name)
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
