package series

import (
	"context"
	"path/filepath"
	"slices"
	"sync"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
)

// A placeholder in --files, such as '{//}', may also match what the invocation itself writes. Each run would then make its own results stale. This
// file keeps such files from counting as inputs, although the tasks still get them. For the results of other items, see siblings.go.

// inputFilter removes files from the lists of Series.itemFileLists. A list with a single file is kept whole, because the user has asked for exactly
// that file.
type inputFilter struct {
	series   *Series
	excludes func(syncer.File) bool
	isResult func(syncer.File) bool
	long     map[*syncer.File][]syncer.File // caches filterList for long lists, by the address of the first element
}

// newInputFilter returns a filter that removes the invocation's own results, reports and state files.
func (s *Series) newInputFilter(ctx context.Context, f *syncer.Folder) *inputFilter {
	named := sync.OnceValue(s.predictedResults)
	isResult := func(file syncer.File) bool {
		if !s.mayBeResult(task.File{Name: file.Name}) {
			return false
		}
		return f.IsOwnResult(file.Path) || s.Rows == nil && named()[file.Path] // a row is refused if its result would replace a file of the user's
	}
	isReport := func(file syncer.File) bool {
		if !s.mayBeReport(file.Name) {
			return false
		}
		if s.isExpectedReport(file.Name) {
			return true
		}
		sum, _ := f.Inputs.SharedSum(ctx, file.Path) // the plan reports an input that cannot be read
		return s.History.HasReceipt(file.Path, sum)
	}
	excludes := func(file syncer.File) bool { return isStateFile(file.Name) || isResult(file) || isReport(file) }
	return &inputFilter{series: s, excludes: excludes, isResult: isResult, long: map[*syncer.File][]syncer.File{}}
}

// filterLists filters each list, and drops the lists that become empty. hadOwn reports whether any file was removed.
func (x *inputFilter) filterLists(lists [][]syncer.File) (inputs [][]syncer.File, hadOwn bool) {
	for _, files := range lists {
		rest := x.filterList(files)
		hadOwn = hadOwn || len(rest) < len(files)
		if len(rest) > 0 {
			inputs = append(inputs, rest)
		}
	}
	return inputs, hadOwn
}

// filterList returns files without the excluded ones, and does not change files. A list of one file is kept whole, and goes to noteNamedInput.
func (x *inputFilter) filterList(files []syncer.File) []syncer.File {
	if len(files) == 1 {
		x.series.noteNamedInput(files[0])
		return files
	}
	rest, isKnown := x.long[&files[0]]
	if isKnown {
		return rest
	}
	rest = slices.DeleteFunc(slices.Clone(files), x.excludes)
	if isLong(files) {
		x.long[&files[0]] = rest
	}
	return rest
}

// noteNamedInput adds the only match of a --files pattern to s.namedInputs if a result may replace it, so that the delivery can detect a second pass.
func (s *Series) noteNamedInput(file syncer.File) {
	if !s.mayBeResult(task.File{Name: file.Name}) {
		return
	}
	if s.namedInputs == nil {
		s.namedInputs = map[string]bool{}
	}
	s.namedInputs[file.Path] = true
}

// predictedResults maps each known result path to whether it is certain before any task runs, so some values are false. A wildcard or a result folder
// may also match inputs, so among their matches only the item's own source is certain.
func (s *Series) predictedResults() map[string]bool {
	patterns, _ := s.itemPatterns(s.Files)
	hasWildcard := slices.ContainsFunc(patterns, transfer.HasOwnWildcard)
	named, results := map[string]bool{}, s.results()
	finder, _ := s.finder()
	for _, item := range s.Files {
		isExact := !hasWildcard && len(finder.Folders(item)) == 0
		for _, path := range s.resultPathsOf(item, results) {
			named[path] = named[path] || isExact || path == s.PathOf(item)
		}
		if s.isOptionallyInPlace(item) {
			named[s.PathOf(item)] = true
		}
	}
	return named
}

// isOptionallyInPlace reports whether an item is one of its own optional results.
func (s *Series) isOptionallyInPlace(item string) bool {
	st := s.Stage()
	namesIt := func(pattern string) bool {
		filled, _ := task.ExpandVars(pattern, task.MaxFileName, task.Lookup(st.ItemVars(item, "/"))) // no item has a longer name
		return filepath.Join(s.Into, filled) == s.PathOf(item)
	}
	return slices.ContainsFunc(st.OptionalResults, namesIt)
}
