package task

import "slices"

// RequiredResults returns the patterns of the key results: those before the optional ones. A pattern with a list, as *.{png,jpg}, is among
// the optional ones too, and so is each of its alternatives. One of them must match. Versions before level 6 check none of them.
func (s *StageSpec) RequiredResults() []string {
	n := len(s.Results) - len(s.OptionalResults)
	if n < 0 || !slices.Equal(s.Results[n:], s.OptionalResults) { // a program has written the spec, in any order
		return slices.DeleteFunc(slices.Clone(s.Results), func(pattern string) bool { return slices.Contains(s.OptionalResults, pattern) })
	}
	return s.Results[:n]
}

// FileStages returns the stages whose results each task of this stage gets: all that files.from lists.
func (s *StageSpec) FileStages() []string {
	if s.FilesFrom == "" {
		return nil
	}
	return slices.Concat([]string{s.FilesFrom}, s.MoreFilesFrom)
}
