package series

import (
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"lanjobs/cli/files/syncer"
	"lanjobs/task/spec/glob"
)

// variablePart matches the parts of a result pattern that differ between results: a variable, a wildcard, a character class or a brace list.
const variablePart = `\$\{[^}]*\}|\*\*/|[*?]|\[[^]]*\]|\{[^}]*\}`

// addKinds sets inv.KindOf and inv.Redirected, which the syncer uses to tell marker files from results that are empty by accident.
func (s *Series) addKinds(inv *syncer.Invocation) {
	patterns, _ := s.itemPatterns(s.Files)
	inv.KindOf = kindClassifier(s.Into, patterns)
	script := s.Stage().Run + strings.Join(s.Stage().Command, " ")
	inv.Redirected = redirectedKinds(script, s.Into, inv.KindOf)
}

// kindClassifier returns a function that maps the path of a result in dir to its kind. Two results have the same kind if the same patterns match them
// and, where the pattern's file name has a wildcard, they have the same extension.
func kindClassifier(dir string, patterns []string) func(result string) string {
	shapes := make([]*regexp.Regexp, len(patterns))
	for i, pattern := range patterns {
		shapes[i] = patternRegexp(pattern)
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

// patternRegexp compiles a result pattern to a regexp that matches the results of any item.
func patternRegexp(pattern string) *regexp.Regexp {
	fixed := regexp.MustCompile(variablePart).Split(path.Clean(strings.ToValidUTF8(pattern, "?")), -1)
	for i, text := range fixed {
		fixed[i] = regexp.QuoteMeta(strings.ReplaceAll(text, `\`, ""))
	}
	return regexp.MustCompile("(?s)^" + strings.Join(fixed, ".*") + "$")
}

const (
	shellValue  = `\$\{[^}]*\}|\$\([^)]*\)|\$\w+`
	redirection = `([^\s;&|(>]*)[ \t]*>>?[ \t]*([^\s;&|()<>]+)` // the word before it, and its file
)

// redirectedKinds returns the kinds of the results into which a script redirects output. ": > FILE" has no output, and only leaves a marker.
// It does not ask shell.OutlineOf: its answer decides which empty results a manifest takes as done, also for scripts of cmd and PowerShell.
func redirectedKinds(script, dir string, kindOf func(result string) string) (kinds []string) {
	script = regexp.MustCompile(shellValue).ReplaceAllString(script, "x")
	script = strings.NewReplacer(`"`, "", "'", "", "&>", ">").Replace(script)
	for _, found := range regexp.MustCompile(redirection).FindAllStringSubmatch(script, -1) {
		before, file := found[1], found[2]
		hasOutput := before != "" && before != ":"
		if !hasOutput || path.IsAbs(file) {
			continue
		}
		if kind := kindOf(filepath.Join(dir, file)); kind != "" {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}
