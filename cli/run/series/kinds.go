package series

import (
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"lanjobs/task/glob"
)

// openPart matches what differs between the results of one pattern: a variable, a wildcard, a class or a list.
const openPart = `\$\{[^}]*\}|\*\*/|[*?]|\[[^]]*\]|\{[^}]*\}`

// kindOf returns folder.Line.KindOf. Results are of one kind if the same patterns match them. Behind a wildcard, they also need the same extension.
func (s *Series) kindOf() func(result string) string {
	patterns, _ := s.ownPatterns(s.Files)
	return kindsIn(s.Into, patterns)
}

func kindsIn(dir string, patterns []string) func(result string) string {
	shapes := make([]*regexp.Regexp, len(patterns))
	for i, pattern := range patterns {
		shapes[i] = shapeOf(pattern)
	}
	return func(result string) (kind string) {
		name, _ := filepath.Rel(dir, result) // a result on another drive matches no pattern
		name = filepath.ToSlash(name)
		for i, shape := range shapes {
			if !shape.MatchString(name) {
				continue
			}
			kind += "/" + strconv.Itoa(i)
			if glob.HasWildcard(path.Base(patterns[i])) {
				kind += path.Ext(name)
			}
		}
		return kind
	}
}

// shapeOf returns an expression that matches the results of a pattern for all items.
func shapeOf(pattern string) *regexp.Regexp {
	fixed := regexp.MustCompile(openPart).Split(path.Clean(strings.ToValidUTF8(pattern, "?")), -1)
	for i, text := range fixed {
		fixed[i] = regexp.QuoteMeta(strings.ReplaceAll(text, `\`, ""))
	}
	return regexp.MustCompile("(?s)^" + strings.Join(fixed, ".*") + "$")
}
