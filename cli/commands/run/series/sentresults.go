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

// This file recognizes the results of a line among the files that it sends, so that they do not count as its inputs.

// mayBeResult reports whether a sent file has the folder and the ending of a result, as out/a.txt has for out/*.txt. This test is cheap, and
// saves most lines from listing the results of all their items.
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

// isFolderOfResult reports whether an input is an empty folder that an earlier result may have left. A task must not find it in its way.
func (s *Series) isFolderOfResult(f task.File) bool {
	return f.IsFolder() && slices.ContainsFunc(s.Stage().Results, func(pattern string) bool { return transfer.MatchesForAnyItem(pattern, f.Name) })
}

// resultPathsIfSent returns the set of the paths of all items' results. It returns nil if no file that the job sends to all shards may be one.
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
