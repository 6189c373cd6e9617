package folderitem

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/names"
)

// ResultsIn returns the results and reports of a stage that lie inside one of its items, relative to that folder. They are no part of the
// item, or each would outdate the item that it was made from, and an old one could pass for new. ResultsIn fails if the results cannot be
// told from the item's own files. A delivery that stops halfway would leave such a folder half old and half new.
func ResultsIn(st *task.StageSpec, item string) (inside []string, err error) {
	const wayOut = "or work on the folder where it is: use --here or a workdir instead of the results"
	for _, pattern := range patternsOf(st, item) {
		rest, mayOverlap := cutFolder(pattern, item)
		switch {
		case !mayOverlap, rest == "" && glob.HasWildcard(pattern): // wildcards match only files
		case rest == "":
			return nil, fmt.Errorf("would be replaced by its result %s. Write the result elsewhere, %s", names.Quote(pattern), wayOut)
		case glob.HasWildcard(rest):
			return nil, fmt.Errorf("may have files of its own that match the result %s. Name a file or subfolder without a wildcard, %s", names.Quote(pattern), wayOut)
		default:
			inside = append(inside, glob.Unescape(rest))
		}
	}
	return inside, nil
}

// patternsOf returns the patterns of a stage's results and reports for one item, without lists. An unknown variable becomes a wildcard.
func patternsOf(st *task.StageSpec, item string) (patterns []string) {
	vars := task.Lookup(st.ItemVars(item, "/"))
	for _, written := range slices.Concat(st.Results, st.Reports) {
		for _, one := range glob.Alternatives(written) {
			filled, _ := task.ExpandVars(one, 4*task.MaxFileName, func(name string) (string, bool) {
				if value, isKnown := vars(name); isKnown {
					return glob.Escape(value), true
				}
				return "*", true
			})
			patterns = append(patterns, path.Clean(filled))
		}
	}
	return patterns
}

// cutFolder returns the part of a pattern that applies inside a folder. rest is "" if the pattern matches that folder, or one above it.
func cutFolder(pattern, folder string) (rest string, mayOverlap bool) {
	for name := range strings.SplitSeq(folder, "/") {
		part, below, _ := strings.Cut(pattern, "/")
		switch {
		case pattern == "", part == "**":
			return pattern, true
		case !glob.Match(part, name):
			return "", false
		}
		pattern = below
	}
	return pattern, true
}
