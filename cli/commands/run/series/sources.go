package series

import (
	"path"
	"path/filepath"
	"strings"

	"lanjobs/cli/files/syncer"
	"lanjobs/task/spec/glob"
)

// Sources returns syncer.Config.Sources.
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

// splitPattern divides a pattern at its first wildcard. A plain name comes from a shell or from find, which list other files at each run.
// So it stands for all files of its kind below its first folder.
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
