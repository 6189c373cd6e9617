package jobfile

import (
	"cmp"
	"path"
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/itemlist"
)

// setLiteralFiles sets the LiteralFiles of a stage that is sent files, and has a result that is named after its item.
func setLiteralFiles(spec *task.Spec, st *task.StageSpec, top, s *scope) {
	getsFiles := len(spec.Files)+len(st.Files)+len(s.ownPatterns) > 0
	if getsFiles && slices.ContainsFunc(st.RequiredResults(), glob.IsNamedAfterItem) {
		st.LiteralFiles = literalFiles(spec, top, s)
	}
}

// literalFiles returns task.StageSpec.LiteralFiles for a stage.
func literalFiles(spec *task.Spec, top, stage *scope) (patterns []string) {
	for _, p := range spec.Params {
		if p.Type == task.ParamFile && p.Value != "" {
			patterns = append(patterns, glob.Escape(p.Value))
		}
	}
	for _, s := range []*scope{top, stage} {
		for _, key := range []string{"files", "setup_files"} {
			written, _ := s.values[key].([]string)
			for i, pattern := range written {
				if key == "files" && slices.Contains(s.ownPatterns, i) {
					pattern = newOwnPattern(pattern, "", cmp.Or(s.table, &itemlist.List{})).template
				}
				patterns = append(patterns, task.Map(glob.Alternatives(pattern), asLiteral)...)
			}
		}
	}
	slices.Sort(patterns)
	return slices.Compact(patterns)
}

// asLiteral returns a pattern in which wildcards match only themselves. A file may have brackets in its name.
func asLiteral(pattern string) string { return glob.Escape(path.Clean(unescapePattern(pattern))) }
