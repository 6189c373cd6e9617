package series

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
	"lanjobs/task/spec/glob"
)

// This file recognizes an invocation's own results among the files that it sends, so that they do not count as inputs.

// mayBeResult is a cheap prefilter: it reports whether a sent file is in the result folder and ends like a result pattern, as out/a.txt does for
// out/*.txt. It saves most invocations from listing the results of all items.
func (s *Series) mayBeResult(f task.File) bool {
	endsAlike := func(pattern string) bool {
		lastSpecial := strings.LastIndexAny(pattern, `*?]}\/`)
		ending := norm.NFD.String(pattern[lastSpecial+1:])
		name := norm.NFD.String(f.Name)
		isInNamedFolder := !transfer.HasOwnWildcard(pattern) && strings.Contains(name, ending+"/")
		return isInNamedFolder || strings.HasSuffix(name, ending)
	}
	path := syncer.Fold(s.PathOf(f.Name))
	isInResultDir := strings.HasPrefix(path, syncer.Fold(s.ResultDir()))
	return isInResultDir && slices.ContainsFunc(s.Stage().Results, endsAlike)
}

// isFolderOfResult reports whether f is an empty folder that matches a result pattern. An earlier run has probably made it, and sending it could make
// the task fail.
func (s *Series) isFolderOfResult(f task.File) bool {
	return f.IsFolder() && slices.ContainsFunc(s.Stage().Results, func(pattern string) bool { return transfer.MatchesForAnyItem(pattern, f.Name) })
}

// resultPathsIfSent returns the set of the result paths of all items. It skips that work, and returns nil, if none of the job's shared files may be a
// result.
func (s *Series) resultPathsIfSent(spec *task.Spec) map[string]bool {
	lastStage := &spec.Stages[len(spec.Stages)-1]
	sent := slices.Concat(spec.Files, lastStage.Files)
	if !slices.ContainsFunc(sent, s.mayBeResult) {
		return nil
	}
	expected := map[string]bool{}
	results := s.results()
	for _, item := range s.Files {
		for _, path := range s.resultPathsOf(item, results) {
			expected[path] = true
		}
	}
	return expected
}

// resultPathsOf returns the paths of an item's results. If none is known and a pattern of the results matches the item itself, the command
// is taken to change the item in place, so the item is its own result.
func (s *Series) resultPathsOf(item string, results func(item string) ([]string, bool)) []string {
	paths, _ := results(item)
	matchesItem := func(pattern string) bool { return glob.Match(pattern, item) }
	if len(paths) == 0 && slices.ContainsFunc(s.Stage().Results, matchesItem) {
		return []string{s.PathOf(item)}
	}
	return paths
}
