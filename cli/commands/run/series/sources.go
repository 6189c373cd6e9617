package series

import (
	"path"
	"path/filepath"
	"strings"

	"lanjobs/cli/files/syncer"
	"lanjobs/task/spec/glob"
)

// Sources returns the distinct patterns by which the invocation finds its sources, for syncer.Config.Sources. A name without wildcards is widened to
// a pattern (see splitPattern).
func (s *Series) Sources() (all []syncer.Pattern) {
	seen := map[syncer.Pattern]bool{}
	add := func(pattern string) {
		p := splitPattern(pattern)
		if !seen[p] {
			all = append(all, syncer.Pattern{Dir: s.sourceDir(p.Dir), Below: p.Below})
		}
		seen[p] = true
	}
	for _, pattern := range s.Patterns {
		for _, one := range glob.Alternatives(pattern) {
			add(one)
		}
	}
	if len(s.Patterns) == 0 { // they come as a list
		for _, name := range s.Files {
			add(glob.Escape(filepath.ToSlash(name)))
		}
	}
	return all
}

// splitPattern splits a pattern into its base folder and the glob below it. A name without wildcards comes from a shell or from find, which list
// other files in each run. So it is widened to all files with its extension below its first folder.
func splitPattern(pattern string) syncer.Pattern {
	dir := glob.Dir(pattern)
	parts := strings.Split(pattern, "/")
	for i, part := range parts {
		if glob.HasWildcard(part) {
			return syncer.Pattern{Dir: dir, Below: strings.Join(parts[i:], "/")}
		}
	}
	if filepath.IsLocal(dir) {
		dir, _, _ = strings.Cut(dir, "/")
	}
	if dir == "." {
		return syncer.Pattern{Dir: dir, Below: "*" + path.Ext(pattern)}
	}
	return syncer.Pattern{Dir: dir, Below: "**/*" + path.Ext(pattern)}
}
