package series

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/commands/run/typed"
	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/names"
)

// ResultDir returns the deepest folder that contains all results, which also holds the manifest. For rows without results, it is the current folder.
func (s *Series) ResultDir() string {
	if s.Collection != nil {
		return s.Collection.Dir()
	}
	if s.Rows != nil && len(s.Stage().Results) == 0 {
		return s.Rows.Dir
	}
	return filepath.Join(s.Into, s.resultDirName())
}

// resultDirName returns the deepest folder that all result patterns have in common, relative to s.Into.
func (s *Series) resultDirName() string {
	common := ""
	for _, pattern := range s.Stage().Results {
		dir := glob.Dir(pattern[:strings.IndexAny(pattern+"$", "${")])
		common = cmp.Or(common, dir)
		for common != path.Dir(common) && !names.IsWithin(dir, common) {
			common = path.Dir(common)
		}
	}
	return common
}

// itemPatterns returns the result patterns that can be attributed to a single item. They come from the required results, or from all results if none
// is required. files supplies a sample item. all is false if some results cannot be predicted.
func (s *Series) itemPatterns(files []string) (patterns []string, all bool) {
	st := s.Stage()
	sample := jobfile.StandIn
	if len(files) > 0 {
		sample = files[0]
	}
	required := st.RequiredResults()
	if len(required) == 0 {
		required = st.Results
	}
	all = true
	for _, pattern := range required {
		var own []string
		if s.Rows != nil {
			own = s.Rows.ResultsOf(pattern)
		} else {
			own = typed.ResultsOfItem(st, sample, pattern)
		}
		patterns, all = append(patterns, own...), all && len(own) > 0
	}
	slices.Sort(patterns)
	return slices.Compact(patterns), all
}

// PerJob returns the maximum number of items in one job, chosen so that its results stay below task.MaxFiles.
func (s *Series) PerJob() int {
	if s.mayHaveManyResults() {
		return task.MaxFiles / resultsPerWildcard
	}
	patterns, _ := s.itemPatterns(s.Files)
	return task.MaxFiles / max(len(patterns), 10)
}

// resultsPerWildcard is how many results an item is assumed to have if mayHaveManyResults is true.
const resultsPerWildcard = 100

// mayHaveManyResults reports whether a result has a wildcard, or may be a folder.
func (s *Series) mayHaveManyResults() bool {
	patterns, all := s.itemPatterns(s.Files)
	hasWildcard := strings.ContainsAny(strings.Join(patterns, ""), "*?[")
	return !all || hasWildcard || slices.ContainsFunc(patterns, looksLikeFolder)
}

// looksLikeFolder guesses whether a result pattern names a folder: it has no extension, and does not end with the item's own name.
func looksLikeFolder(pattern string) bool {
	endsWithItem := strings.HasSuffix(pattern, "${LANJOBS_ITEM}") || strings.HasSuffix(pattern, "${LANJOBS_ITEM_NAME}")
	return path.Ext(pattern) == "" && !endsWithItem
}

// results returns the callback for syncer.Invocation.Results, which lists the expected result paths of an item and reports whether all of them exist.
func (s *Series) results() func(item string) ([]string, bool) {
	finder, all := s.finder()
	return func(item string) ([]string, bool) {
		found, missing := finder.Find(item)
		lacksResult := slices.ContainsFunc(found, func(names []string) bool { return len(names) == 0 })
		complete := all && !lacksResult && !finder.HasPartialFolder(s.History, item, found)
		names := s.withoutUnrelated(slices.Concat(found...), finder.Folders(item))
		return task.Map(append(missing, names...), func(name string) string { return filepath.Join(s.Into, name) }), complete
	}
}

// withoutUnrelated removes from names the files that only happen to be inside one of the result folders, so that they do not block the item. These
// are hidden files, such as .gitkeep, that lanjobs has not delivered. For a single command, they are all undelivered files, because any may be an
// input.
func (s *Series) withoutUnrelated(names, folders []string) []string {
	return slices.DeleteFunc(names, func(name string) bool {
		isUnrelatedIn := func(dir string) bool {
			below, isInside := strings.CutPrefix(name, dir+"/")
			return isInside && (s.IsSingle() || strings.Contains("/"+below, "/."))
		}
		return slices.ContainsFunc(folders, isUnrelatedIn) && !s.History.HasDelivered(filepath.Join(s.Into, name))
	})
}

// finder returns a Finder that locates an item's existing results. all is as in itemPatterns.
func (s *Series) finder() (finder *typed.Finder, all bool) {
	patterns, all := s.itemPatterns(s.Files)
	finder = typed.NewFinder(s.Into, s.Stage(), patterns, s.Files, s.PathOf)
	finder.ItemAsSpelled = true
	return finder, all
}
